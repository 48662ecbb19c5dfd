/**
 * Decides whether a caller's request is served now, later or not at all: rates, jobs at once, greylist, ban and
 * back-pressure.
 *
 * A gate has no clock and draws nothing. Its decisions follow from its limits and from the requests and times that it
 * was given.
 */
import { TokenBucket, type BucketState, type TokenRate } from './token-bucket.ts';

export interface GateLimits {
  /** Null means no limit, here and below. */
  readonly perAddress: TokenRate | null;
  readonly perIdentity: TokenRate | null;
  /** A request beyond a rate may wait this long for its turn. */
  readonly waitMs: number;
  /** Jobs under way for one identity, or for one address without an identity. */
  readonly jobs: number | null;
  /** Offences beyond this rate put a caller on the greylist. A second burst of them bans it. */
  readonly offences: TokenRate | null;
  readonly greylistMs: number;
  readonly banMs: number;
  /**
   * Under pressure, the rate that is left to each untrusted caller. `none` refuses them all, and the jobs of trusted
   * callers too.
   */
  readonly underPressure: TokenRate | 'none' | null;
  /** The size of each of the three tables: addresses, identities and trusted identities. */
  readonly callersMax: number;
}

/**
 * The limits that the Pandacea protocol publishes for its agents. It publishes no rate of offences and no size of
 * tables.
 */
export const publishedLimits: GateLimits = {
  perAddress: { perSecond: 5, burst: 10 },
  perIdentity: { perSecond: 2, burst: 10 },
  waitMs: 0,
  jobs: 2,
  offences: { perSecond: 1, burst: 50 },
  greylistMs: 600_000,
  banMs: 1_800_000,
  underPressure: 'none',
  callersMax: 4_096,
};

/** The published codes, with their HTTP statuses. */
export const refusalStatuses = { RATE_LIMITED: 429, QUOTA_EXCEEDED: 409, BACKPRESSURE: 503 } as const;
export type RefusalCode = keyof typeof refusalStatuses;

const codes = {
  addressRate: 'RATE_LIMITED',
  identityRate: 'RATE_LIMITED',
  greylisted: 'RATE_LIMITED',
  banned: 'RATE_LIMITED',
  jobs: 'QUOTA_EXCEEDED',
  processor: 'BACKPRESSURE',
  memory: 'BACKPRESSURE',
} as const satisfies Record<string, RefusalCode>;

export type GateReason = keyof typeof codes;

/** What the machine is short of. */
export type Pressure = 'processor' | 'memory';

export interface GateRequest {
  /** The unit that limits apply to, such as the `addressPrefixOf` an IP address. */
  readonly address: string;
  /** Only one that the caller has proved. It bears the caller's offences in place of the address. */
  readonly identity?: string | undefined;
  /** The identity cannot be had for free, like a token or a place in a roster. Its address then counts for nothing. */
  readonly isTrusted?: boolean;
  /** The request counts as a job until its `release` is called. */
  readonly isJob?: boolean;
  /** Exceeding a rate is no offence, for example because many callers share the address. */
  readonly isForgiven?: boolean;
  readonly pressure?: Pressure | undefined;
}

export interface Admitted {
  readonly kind: 'admitted';
  /** Serve the request after this time. */
  readonly waitMs: number;
  /** Ends a job. Further calls do nothing. */
  readonly release: () => void;
}

export interface GateRefusal {
  readonly kind: 'refused';
  readonly reason: GateReason;
  readonly code: RefusalCode;
  readonly retryAfterMs: number;
}

const retryMs = { jobs: 1_000, pressure: 30_000 } as const;

/** A caller that came more than once keeps its place in a full table for this long. */
const rememberedMs = 600_000;

/** How many entries a new caller examines for a place in a full table. */
const examinedMax = 8;

const refuse = (reason: GateReason, retryAfterMs: number): GateRefusal => ({
  kind: 'refused',
  reason,
  code: codes[reason],
  retryAfterMs,
});

interface Caller {
  readonly requests: TokenBucket | undefined;
  pressed?: TokenBucket;
  offences?: TokenBucket;
  listed?: { readonly as: 'greylisted' | 'banned'; readonly untilMs: number };
  jobs: number;
  visits: number;
  seenMs: number;
}

/**
 * Callers by name. A full table forgets no caller that is regular, listed or at work: new callers then share one entry.
 */
class Callers {
  readonly known = new Map<string, Caller>();
  readonly overflow: Caller;
  readonly #sizeMax: number;
  readonly #create: () => Caller;

  constructor(sizeMax: number, rate: TokenRate | null, now: () => number) {
    this.#sizeMax = sizeMax;
    this.#create = () => ({
      requests: rate === null ? undefined : new TokenBucket(rate, now),
      jobs: 0,
      visits: 0,
      seenMs: now(),
    });
    this.overflow = this.#create();
  }

  visit(name: string, nowMs: number): Caller {
    let caller = this.known.get(name);
    if (caller === undefined) {
      if (this.known.size >= this.#sizeMax && !this.#makeRoom(nowMs)) return this.overflow;
      this.known.set(name, (caller = this.#create()));
    }
    caller.visits += 1;
    caller.seenMs = nowMs;
    return caller;
  }

  /** Entries that must stay go to the end, so that the next search examines others. */
  #makeRoom(nowMs: number): boolean {
    let examined = 0;
    for (const [name, caller] of this.known) {
      this.known.delete(name);
      const isIdle = caller.jobs === 0 && listingOf(caller, nowMs) === undefined && caller.requests?.isFull !== false;
      if (isIdle && (caller.visits === 1 || nowMs - caller.seenMs > rememberedMs)) return true;
      this.known.set(name, caller);
      examined += 1;
      if (examined === examinedMax) break;
    }
    return false;
  }
}

const listingOf = ({ listed }: Caller, nowMs: number): GateRefusal | undefined =>
  listed !== undefined && nowMs < listed.untilMs ? refuse(listed.as, listed.untilMs - nowMs) : undefined;

type CallerState = Pick<Caller, 'visits' | 'seenMs'> & {
  readonly requests: BucketState | null;
  readonly offences: BucketState | null;
  readonly listed: NonNullable<Caller['listed']> | null;
};

/** Rates and listings as a plain value, for the simulator's checkpoints. Jobs and pressure are left out. */
export type GateState = readonly {
  readonly overflow: CallerState;
  readonly known: readonly (readonly [string, CallerState])[];
}[];

const stateOf = ({ requests, offences, listed, visits, seenMs }: Caller): CallerState => ({
  requests: requests?.save() ?? null,
  offences: offences?.save() ?? null,
  listed: listed ?? null,
  visits,
  seenMs,
});

export class AdmissionGate {
  readonly #limits: GateLimits;
  readonly #addresses: Callers;
  readonly #identities: Callers;
  readonly #trusted: Callers;
  #nowMs = 0;
  readonly #now = (): number => this.#nowMs;

  constructor(limits: GateLimits) {
    this.#limits = limits;
    this.#addresses = new Callers(limits.callersMax, limits.perAddress, this.#now);
    this.#identities = new Callers(limits.callersMax, limits.perIdentity, this.#now);
    this.#trusted = new Callers(limits.callersMax, limits.perIdentity, this.#now);
  }

  /** The number of callers in its tables. */
  get size(): number {
    return this.#addresses.known.size + this.#identities.known.size + this.#trusted.known.size;
  }

  /** `nowMs` is a monotonic time from 0. A request that is refused for pressure or jobs still uses up its rate. */
  admit(request: GateRequest, nowMs: number): Admitted | GateRefusal {
    const { own, address } = this.#visit(request, nowMs);
    const { jobs, waitMs: waitMsMax } = this.#limits;
    const listing = listingOf(own, this.#nowMs) ?? (address && listingOf(address, this.#nowMs));
    const ownRate = request.identity === undefined ? 'addressRate' : 'identityRate';
    const rates = [
      [ownRate, own.requests],
      ['addressRate', address?.requests],
    ] as const;
    const exceeded = rates.find(([, bucket]) => bucket !== undefined && bucket.waitMs > waitMsMax);
    const tooMany = listing ?? (exceeded && refuse(exceeded[0], exceeded[1]!.waitMs - waitMsMax));
    if (tooMany !== undefined) {
      if (request.isForgiven !== true) this.#offend(own);
      return listingOf(own, this.#nowMs) ?? tooMany;
    }
    const waitMs = Math.max(own.requests?.borrow() ?? 0, address?.requests?.borrow() ?? 0);
    const pressed = this.#pressedBucket(request, address ?? own);
    if (pressed === 'none' || (pressed?.waitMs ?? 0) > waitMsMax) return refuse(request.pressure!, retryMs.pressure);
    let held = request.isJob === true ? 1 : 0;
    if (jobs !== null && held > 0 && own.jobs >= jobs) return refuse('jobs', retryMs.jobs);
    own.jobs += held;
    const release = (): void => {
      own.jobs -= held;
      held = 0;
    };
    return { kind: 'admitted', waitMs: Math.max(waitMs, pressed?.borrow() ?? 0), release };
  }

  /**
   * Counts an offence that the gate cannot see, such as a wrong token or a bad signature. Returns the caller's listing,
   * if it has one.
   */
  offend(request: GateRequest, nowMs: number): GateRefusal | undefined {
    const { own } = this.#visit(request, nowMs);
    this.#offend(own);
    return listingOf(own, this.#nowMs);
  }

  save(): GateState {
    return [this.#addresses, this.#identities, this.#trusted].map(({ overflow, known }) => ({
      overflow: stateOf(overflow),
      known: Array.from(known, ([name, caller]) => [name, stateOf(caller)]),
    }));
  }

  /** Call it on a new gate with the same limits. */
  load(state: GateState): void {
    const restore = (caller: Caller, { requests, offences, listed, visits, seenMs }: CallerState): void => {
      Object.assign(caller, { visits, seenMs }, listed && { listed });
      if (requests !== null) caller.requests?.load(requests);
      if (offences !== null) (caller.offences = new TokenBucket(this.#limits.offences!, this.#now)).load(offences);
    };
    for (const [index, callers] of [this.#addresses, this.#identities, this.#trusted].entries()) {
      restore(callers.overflow, state[index]!.overflow);
      for (const [name, caller] of state[index]!.known) restore(callers.visit(name, 0), caller);
    }
  }

  /** `own` is the identity, or else the address. `address` is there if it counts besides. */
  #visit(
    { address, identity, isTrusted }: GateRequest,
    nowMs: number,
  ): { readonly own: Caller; readonly address?: Caller } {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    if (identity === undefined) return { own: this.#addresses.visit(address, this.#nowMs) };
    if (isTrusted === true) return { own: this.#trusted.visit(identity, this.#nowMs) };
    return { own: this.#identities.visit(identity, this.#nowMs), address: this.#addresses.visit(address, this.#nowMs) };
  }

  #pressedBucket({ pressure, isTrusted, isJob }: GateRequest, caller: Caller): TokenBucket | 'none' | undefined {
    const { underPressure } = this.#limits;
    if (pressure === undefined || underPressure === null) return undefined;
    if (underPressure === 'none') return isTrusted !== true || isJob === true ? 'none' : undefined;
    return isTrusted === true ? undefined : (caller.pressed ??= new TokenBucket(underPressure, this.#now));
  }

  /** A ban is not extended, and a shared entry is never listed. */
  #offend(caller: Caller): void {
    const { offences, greylistMs, banMs } = this.#limits;
    const listedAs = listingOf(caller, this.#nowMs)?.reason;
    const isShared =
      caller === this.#addresses.overflow || caller === this.#identities.overflow || caller === this.#trusted.overflow;
    if (offences === null || listedAs === 'banned' || isShared) return;
    if ((caller.offences ??= new TokenBucket(offences, this.#now)).take()) return;
    caller.offences = new TokenBucket(offences, this.#now);
    const [as, forMs] = listedAs === undefined ? (['greylisted', greylistMs] as const) : (['banned', banMs] as const);
    caller.listed = { as, untilMs: this.#nowMs + forMs };
  }
}

/** Shares from 0 to 1 of the processor and the memory that are in use. */
export type Load = Readonly<Record<Pressure, number>>;

/** Pressure ends this far below the share at which it begins, so that it does not flap. */
const hysteresis = 0.1;

/** The pressure after a new measurement, given the shares at which it begins. Memory comes first. */
export function nextPressure(before: Pressure | undefined, load: Load, begins: Load): Pressure | undefined {
  return (['memory', 'processor'] as const).find(
    (kind) => load[kind] > begins[kind] - (before === kind ? hysteresis : 0),
  );
}

/**
 * The unit that limits apply to: an IPv4 address, or the /56 of an IPv6 address, since one subscriber has all of it.
 */
export function addressPrefixOf(address: string): string {
  const plain = address.replace(/^::ffff:(?=.*\.)/u, '');
  if (!plain.includes(':') || plain === '::1') return plain;
  const [head = [], tail = []] = plain.split('::').map((half) => half.split(':').filter((group) => group !== ''));
  const groups = [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => '0'), ...tail];
  return `${groups.slice(0, 3).join(':')}:${(Number.parseInt(groups[3]!, 16) & 0xff00).toString(16)}::`;
}
