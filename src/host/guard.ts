/**
 * Protects a node with a roster against floods of connections. Live transports and the simulator run this same code.
 *
 * A peer's key is only blamed for what arrives on a connection that has proved the key, so forged or replayed bytes
 * cannot count against it. An IP address is blamed for failed handshakes. Many peers may share an address, so putting
 * it on the greylist closes no connection, and only gives its handshakes a smaller budget. A handshake that proves a
 * key of the roster uses up no budget.
 */
import type { NodeId } from '../kernel/ids.ts';
import { AdmissionGate, addressPrefixOf, type GateRequest, type GateState } from '../kernel/network/admission.ts';
import { mostCrowded, subnetOf } from '../kernel/network/crowding.ts';
import { TokenBucket, type BucketState, type MonotonicClock, type TokenRate } from '../kernel/network/token-bucket.ts';
import { PeerAllowance, type AllowanceLimits, type AllowanceState } from './peer-allowance.ts';

/**
 * In order of precedence. An address is `known` if it is the latest one of a peer, and `suspect` if it is greylisted
 * nevertheless. Other addresses are `unknown`, or `greylisted` if they are on the list or their network has had its
 * share of handshakes.
 */
const reputations = ['known', 'suspect', 'unknown', 'greylisted'] as const;
type Reputation = (typeof reputations)[number];
type Budgeted = Exclude<Reputation, 'known'>;
const budgeted: readonly Budgeted[] = ['suspect', 'unknown', 'greylisted'];

export interface GuardLimits extends AllowanceLimits {
  /** Time limit for a connecting peer to prove its key. */
  readonly handshakeTimeoutMs: number;
  /** Handshakes under way, in all and from one address. A further one takes the place of another. */
  readonly handshakesMax: number;
  readonly handshakesOfAddressMax: number;
  readonly connectionsOfAddress: TokenRate;
  readonly connectionsOfPeer: TokenRate;
  /**
   * Failed and pending handshakes of all addresses of one standing. This bounds the processor time that strangers can
   * take.
   */
  readonly handshakeBudgets: Readonly<Record<Budgeted, TokenRate>>;
  /** The share of a /24 or /48 in the budget of unknown addresses. */
  readonly handshakesOfNetwork: TokenRate;
  /** More offences put an address or a peer on the greylist for `greylistMs`. */
  readonly offencesOfAddress: TokenRate;
  readonly offencesOfPeer: TokenRate;
  readonly greylistMs: number;
}

export const guardLimits: GuardLimits = {
  handshakeTimeoutMs: 10_000,
  handshakesMax: 200,
  handshakesOfAddressMax: 100,
  connectionsOfAddress: { perSecond: 50, burst: 500 },
  connectionsOfPeer: { perSecond: 5, burst: 50 },
  handshakeBudgets: {
    // As much as one known address may use, since a starved or paused node fails the handshakes of honest peers too.
    suspect: { perSecond: 50, burst: 500 },
    unknown: { perSecond: 50, burst: 200 },
    greylisted: { perSecond: 10, burst: 100 },
  },
  handshakesOfNetwork: { perSecond: 0.05, burst: 2 },
  offencesOfAddress: { perSecond: 0.5, burst: 10 },
  offencesOfPeer: { perSecond: 0.2, burst: 10 },
  greylistMs: 60_000,
  framesOfPeer: { perSecond: 20_000, burst: 40_000 },
  streamsOfPeer: { perSecond: 100, burst: 500 },
  refusalsOfPeer: { perSecond: 50, burst: 100 },
  repeatedBytesOfPeer: { perSecond: 1_000_000, burst: 4_000_000 },
};

/** The size of each table of addresses or networks. */
export const addressesMax = 4_096;

export type GuardRefusal = 'flood' | 'greylisted';

/** A handshake may go on under its `ticket`. The connection of the ticket `evicted` must be closed. */
export interface AdmittedHandshake {
  readonly ticket: number;
  readonly evicted?: number;
}

type Handshake = {
  readonly ticket: number;
  readonly address: string;
  readonly network: string;
  readonly standing: Reputation;
};

export type GuardState = {
  readonly gates: readonly GateState[];
  readonly budgets: readonly BucketState[];
  readonly handshakes: readonly Handshake[];
  readonly tickets: number;
  readonly homes: readonly (readonly [peer: NodeId, address: string])[];
  readonly allowances: readonly (readonly [peer: NodeId, state: AllowanceState])[];
};

const trusted = (identity: string): GateRequest => ({ address: '', identity, isTrusted: true, isForgiven: true });

export class AbuseGuard {
  readonly #limits: GuardLimits;
  readonly #now: MonotonicClock;
  readonly #gates: Readonly<Record<'addresses' | 'networks' | 'peers' | 'peerRates', AdmissionGate>>;
  readonly #budgets: Readonly<Record<Budgeted, TokenBucket>>;
  /** The oldest comes first. */
  #handshakes: Handshake[] = [];
  #tickets = 0;
  /** The latest address of each peer, and the number of peers at each of these. */
  readonly #addressOfPeer = new Map<NodeId, string>();
  readonly #peersAtAddress = new Map<string, number>();
  readonly #allowances = new Map<NodeId, PeerAllowance>();

  /** `peers` is the size of the roster. */
  constructor(limits: GuardLimits, peers: number, now: MonotonicClock) {
    const { greylistMs } = limits;
    const { suspect, unknown, greylisted } = limits.handshakeBudgets;
    const gate = (rate: TokenRate | null, offences: TokenRate | null, callersMax: number): AdmissionGate =>
      new AdmissionGate({
        perAddress: rate,
        perIdentity: rate,
        offences,
        callersMax,
        greylistMs,
        banMs: greylistMs,
        waitMs: 0,
        jobs: null,
        underPressure: null,
      });
    this.#limits = limits;
    this.#now = now;
    this.#gates = {
      addresses: gate(limits.connectionsOfAddress, limits.offencesOfAddress, addressesMax),
      networks: gate(limits.handshakesOfNetwork, null, addressesMax),
      peers: gate(null, limits.offencesOfPeer, peers),
      peerRates: gate(limits.connectionsOfPeer, null, peers),
    };
    const bucket = (rate: TokenRate): TokenBucket => new TokenBucket(rate, now);
    this.#budgets = { suspect: bucket(suspect), unknown: bucket(unknown), greylisted: bucket(greylisted) };
  }

  /** Decides about a new connection from an IP address, before any cryptography. */
  begin(from: string): AdmittedHandshake | GuardRefusal {
    const address = addressPrefixOf(from);
    const network = subnetOf(address);
    const standing = this.#reputationOf(address, network);
    if (standing === undefined) return 'flood';
    const budget = standing === 'known' ? undefined : this.#budgets[standing];
    if (budget !== undefined && budget.waitMs > 0) return standing === 'unknown' ? 'flood' : 'greylisted';
    const evicted = this.#chooseEvicted(address, standing);
    if (evicted === 'none') return 'flood';
    budget?.take();
    if (evicted !== undefined) this.fail(evicted.ticket);
    const ticket = (this.#tickets += 1);
    this.#handshakes.push({ ticket, address, network, standing });
    return evicted === undefined ? { ticket } : { ticket, evicted: evicted.ticket };
  }

  /**
   * Undefined if the address exceeds its rate. Known addresses have a table of their own, which strangers cannot fill.
   */
  #reputationOf(address: string, network: string): Reputation | undefined {
    const isKnown = this.#peersAtAddress.has(address);
    const verdict = this.#gates.addresses.admit(
      isKnown ? trusted(address) : { address, isForgiven: true },
      this.#now(),
    );
    if (verdict.kind === 'refused') {
      if (verdict.reason !== 'greylisted' && verdict.reason !== 'banned') return undefined;
      return isKnown ? 'suspect' : 'greylisted';
    }
    if (isKnown) return 'known';
    return this.#gates.networks.admit({ address: network, isForgiven: true }, this.#now()).kind === 'refused'
      ? 'greylisted'
      : 'unknown';
  }

  /** The handshake that must make room, if any; `none` if all have a better standing. */
  #chooseEvicted(address: string, standing: Reputation): Handshake | 'none' | undefined {
    const own = this.#handshakes.filter((one) => one.address === address);
    if (own.length >= this.#limits.handshakesOfAddressMax) return own[0];
    if (this.#handshakes.length < this.#limits.handshakesMax) return undefined;
    for (const worst of reputations.slice(reputations.indexOf(standing)).toReversed()) {
      const evicted = mostCrowded(
        this.#handshakes.filter((one) => one.standing === worst),
        ({ network }) => network,
      );
      if (evicted !== undefined) return evicted;
    }
    return 'none';
  }

  #end(ticket: number): Handshake | undefined {
    const index = this.#handshakes.findIndex((one) => one.ticket === ticket);
    return index < 0 ? undefined : this.#handshakes.splice(index, 1)[0];
  }

  /** Ends a handshake that has proved no welcome key. Returns false if it had ended before. */
  fail(ticket: number): boolean {
    const handshake = this.#end(ticket);
    if (handshake === undefined) return false;
    const { address } = handshake;
    this.#gates.addresses.offend(this.#peersAtAddress.has(address) ? trusted(address) : { address }, this.#now());
    return true;
  }

  /** Decides about a connection that has proved the key of a peer. A connection without an IP address has no ticket. */
  prove(peer: NodeId, ticket: number | undefined): GuardRefusal | undefined {
    const refusal = this.#admitPeer(peer);
    if (ticket === undefined) return refusal;
    if (refusal !== undefined) this.fail(ticket);
    const handshake = this.#end(ticket);
    if (handshake === undefined) return refusal;
    if (handshake.standing !== 'known') this.#budgets[handshake.standing].borrow(-1);
    this.#setAddress(peer, handshake.address);
    return undefined;
  }

  #admitPeer(peer: NodeId): GuardRefusal | undefined {
    if (this.isGreylisted(peer)) return 'greylisted';
    return this.#gates.peerRates.admit(trusted(peer), this.#now()).kind === 'refused' ? 'flood' : undefined;
  }

  /** Notes the IP address of a peer, from the roster or from a dial. */
  locate(peer: NodeId, address: string): void {
    this.#setAddress(peer, addressPrefixOf(address));
  }

  #setAddress(peer: NodeId, address: string | undefined): void {
    const before = this.#addressOfPeer.get(peer);
    if (before !== undefined) {
      const left = this.#peersAtAddress.get(before)! - 1;
      if (left === 0) this.#peersAtAddress.delete(before);
      else this.#peersAtAddress.set(before, left);
    }
    if (address === undefined) {
      this.#addressOfPeer.delete(peer);
      return;
    }
    this.#addressOfPeer.set(peer, address);
    this.#peersAtAddress.set(address, (this.#peersAtAddress.get(address) ?? 0) + 1);
  }

  /**
   * Counts something that no honest peer sends. Returns true if this puts the peer on the greylist: close its
   * connections then.
   */
  offend(peer: NodeId): boolean {
    if (this.isGreylisted(peer) || this.#gates.peers.offend(trusted(peer), this.#now()) === undefined) return false;
    this.#setAddress(peer, undefined);
    return true;
  }

  isGreylisted(peer: NodeId): boolean {
    return this.#gates.peers.admit(trusted(peer), this.#now()).kind === 'refused';
  }

  /** The rate limits of a peer. They outlive its connections, so that reconnecting does not reset them. */
  allowanceOf(peer: NodeId): PeerAllowance {
    let allowance = this.#allowances.get(peer);
    if (allowance === undefined) this.#allowances.set(peer, (allowance = new PeerAllowance(this.#limits, this.#now)));
    return allowance;
  }

  save(): GuardState {
    return {
      gates: Object.values(this.#gates).map((gate) => gate.save()),
      budgets: budgeted.map((standing) => this.#budgets[standing].save()),
      handshakes: [...this.#handshakes],
      tickets: this.#tickets,
      homes: [...this.#addressOfPeer],
      allowances: Array.from(this.#allowances, ([peer, allowance]) => [peer, allowance.save()]),
    };
  }

  /** Call it on a new guard. */
  load({ gates, budgets, handshakes, tickets, homes, allowances }: GuardState): void {
    for (const [index, gate] of Object.values(this.#gates).entries()) gate.load(gates[index]!);
    for (const [index, standing] of budgeted.entries()) this.#budgets[standing].load(budgets[index]!);
    this.#handshakes = [...handshakes];
    this.#tickets = tickets;
    for (const [peer, address] of homes) this.#setAddress(peer, address);
    for (const [peer, state] of allowances) this.allowanceOf(peer).load(state);
  }
}
