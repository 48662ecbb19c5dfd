/**
 * Two processes of `orrery tunnel` on loopback: how soon a session leaves a route that has gone silent, what gap a TCP
 * client sees meanwhile, and how fast each carrier is.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientView } from '../../src/apps/tunnels/client.ts';
import { carrierNames, type CarrierName } from '../../src/protocols/tunnels/tunnel/addresses.ts';
import { LiveTunnel, hasWarmRoute, type EndProcess, type TunnelPlan } from '../../test/support/tunnels/live-tunnel.ts';
import { inTemporaryFolder } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

interface Joined {
  readonly tunnel: LiveTunnel;
  readonly client: EndProcess<ClientView>;
  /** The two ends of one connection through the tunnel. */
  readonly near: Socket;
  readonly far: Socket;
}

function throughTunnel<Result>(
  plan: Omit<TunnelPlan, 'targetPort'>,
  work: (joined: Joined) => Promise<Result>,
): Promise<Result> {
  return inTemporaryFolder(async (folder) => {
    const target = createServer({ noDelay: true });
    const tunnel = new LiveTunnel(folder);
    try {
      await once(target.listen(0, '127.0.0.1'), 'listening');
      const { client, port } = await tunnel.start({ ...plan, targetPort: (target.address() as AddressInfo).port });
      const near = connect({ host: '127.0.0.1', port, noDelay: true });
      const [far] = (await once(target, 'connection')) as [Socket];
      const broken = new Promise<never>((_, reject) => [near, far].forEach((socket) => socket.on('error', reject)));
      return await Promise.race([broken, work({ tunnel, client, near, far })]).finally(() =>
        [near, far].forEach((one) => one.destroy()),
      );
    } finally {
      tunnel.close();
      target.close();
    }
  });
}

const messageBytes = 64;

/** Numbered messages in one direction. */
class Numbered {
  sent = 0;
  doubled = 0;
  reordered = 0;
  readonly #seen = new Set<number>();
  readonly #from: Socket;
  #highest = 0;
  #lastArrivalMs = performance.now();
  #longestGapMs = 0;
  #awaited: { readonly number: number; readonly arrived: (atMs: number) => void } | undefined;

  constructor(from: Socket, to: Socket) {
    this.#from = from;
    to.on('readable', () => {
      for (let message = to.read(messageBytes); message !== null; message = to.read(messageBytes)) {
        this.#take(message.readUInt32BE());
      }
    });
  }

  get lost(): number {
    return this.sent - this.#seen.size;
  }

  /** The longest time between two arrivals since the last call. */
  takeLongestGapMs(): number {
    const longestMs = this.#longestGapMs;
    this.#longestGapMs = 0;
    return longestMs;
  }

  send(): void {
    const message = Buffer.alloc(messageBytes);
    message.writeUInt32BE((this.sent += 1));
    this.#from.write(message);
  }

  /** Sends a message, and resolves to the time at which it or a later one arrives. */
  deliver(): Promise<number> {
    this.send();
    return new Promise((arrived) => void (this.#awaited = { number: this.sent, arrived }));
  }

  #take(number: number): void {
    const nowMs = performance.now();
    this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#lastArrivalMs);
    this.#lastArrivalMs = nowMs;
    if (this.#seen.has(number)) this.doubled += 1;
    else if (number < this.#highest) this.reordered += 1;
    this.#seen.add(number);
    this.#highest = Math.max(this.#highest, number);
    if (this.#awaited !== undefined && number >= this.#awaited.number) this.#awaited.arrived(performance.now());
  }
}

interface MessageCounts {
  readonly messages: number;
  readonly lost: number;
  readonly doubled: number;
  readonly reordered: number;
}

function countMessages(directions: readonly Numbered[]): MessageCounts {
  const sum = (count: 'sent' | 'lost' | 'doubled' | 'reordered'): number =>
    directions.reduce((total, direction) => total + direction[count], 0);
  return { messages: sum('sent'), lost: sum('lost'), doubled: sum('doubled'), reordered: sum('reordered') };
}

export interface FailOvers extends MessageCounts {
  /** For each failure, the time until the first message sent after its start has arrived, in the slower direction. */
  readonly delaysMs: readonly number[];
  readonly moves: number;
}

/**
 * The configuration is that of `init`, except that a failed route is tried again sooner: the next failure needs a warm
 * route.
 */
export function failOvers(failures: number, carriers: readonly CarrierName[]): Promise<FailOvers> {
  return throughTunnel(
    { carriers, client: (words) => void (words['retryAfter'] = '20ms') },
    async ({ tunnel, client, near, far }) => {
      const directions = [new Numbered(near, far), new Numbered(far, near)];
      const deliverBoth = async (): Promise<number> =>
        Math.max(...(await Promise.all(directions.map((one) => one.deliver()))));
      const before = await client.until(hasWarmRoute);
      const traffic = setInterval(() => directions.forEach((one) => one.send()), 5).unref();
      const delaysMs: number[] = [];
      while (delaysMs.length < failures) {
        await client.until(hasWarmRoute);
        await sleep(randomInt(100));
        const relay = tunnel.relays.get((await client.until(hasWarmRoute)).active!)!;
        const silentFromMs = performance.now();
        relay.silence();
        delaysMs.push((await deliverBoth()) - silentFromMs);
        relay.restore();
      }
      clearInterval(traffic);
      await deliverBoth();
      const moves = (await client.until(() => true)).moves - before.moves;
      return { delaysMs, moves, ...countMessages(directions) };
    },
  );
}

export async function failOverFigures(): Promise<readonly Figure[]> {
  const { delaysMs, ...counts } = await failOvers(bySize(1_000, 2), ['websocket', 'h2']);
  const name = 'tunnel-fail-over';
  const p99 = delaysMs.toSorted((a, b) => a - b)[Math.ceil(0.99 * delaysMs.length) - 1]!;
  return [
    {
      name,
      what: `${delaysMs.length} silences, to the first message after each`,
      unit: 'ms',
      digits: 1,
      spread: spreadOf(delaysMs),
    },
    { name, what: 'their 99th percentile', unit: 'ms', digits: 1, spread: spreadOf([p99]) },
    ...Object.entries(counts).map(([what, count]) => ({
      name,
      what,
      unit: 'in all',
      digits: 0,
      spread: spreadOf([count]),
    })),
  ];
}

const gapRoundTripMs = 200;
const gapMessageEveryMs = 10;

/** The longest time between two arrivals, at each end of the TCP connection. */
type Gap = Readonly<Record<'client' | 'target', number>>;

export interface Gaps extends MessageCounts {
  /** For each silence, from its start until a message has arrived that was sent after the session's move. */
  readonly gapsMs: readonly Gap[];
  /** For the half second before each silence. */
  readonly quietGapsMs: readonly Gap[];
  /** What the routes have carried during those half seconds, for each message. */
  readonly bytesOfMessage: number;
}

/** Silences the active route of a far tunnel again and again, while both ends of a TCP connection write steadily. */
export function measureGaps(silences: number, isRedundant: boolean): Promise<Gaps> {
  const plan: Omit<TunnelPlan, 'targetPort'> = {
    carriers: ['websocket', 'h2'],
    roundTripMs: gapRoundTripMs,
    flags: isRedundant ? ['--redundant'] : [],
    client: (words) => void (words['retryAfter'] = '20ms'),
  };
  return throughTunnel(plan, async ({ tunnel, client, near, far }) => {
    const up = new Numbered(near, far);
    const down = new Numbered(far, near);
    const directions = [up, down];
    const deliverBoth = (): Promise<unknown> => Promise.all(directions.map((one) => one.deliver()));
    const takeGapMs = (): Gap => ({ client: down.takeLongestGapMs(), target: up.takeLongestGapMs() });
    const bytesOf = ({ routes }: ClientView): number => routes.reduce((sum, { bytes }) => sum + bytes, 0);
    const traffic = setInterval(() => directions.forEach((one) => one.send()), gapMessageEveryMs).unref();
    const gapsMs: Gap[] = [];
    const quietGapsMs: Gap[] = [];
    const quiet = { bytes: 0, messages: 0 };
    while (gapsMs.length < silences) {
      await client.until(hasWarmRoute);
      await deliverBoth();
      const before = await client.until(hasWarmRoute);
      const sentBefore = countMessages(directions).messages;
      takeGapMs();
      await sleep(500);
      const after = await client.until(hasWarmRoute);
      quietGapsMs.push(takeGapMs());
      quiet.bytes += bytesOf(after) - bytesOf(before);
      quiet.messages += countMessages(directions).messages - sentBefore;

      const relay = tunnel.relays.get(after.active!)!;
      relay.silence();
      await client.until(({ active }) => active !== null && active !== after.active);
      await deliverBoth();
      gapsMs.push(takeGapMs());
      relay.restore();
    }
    clearInterval(traffic);
    await deliverBoth();
    return { gapsMs, quietGapsMs, bytesOfMessage: quiet.bytes / quiet.messages, ...countMessages(directions) };
  });
}

export async function gapFigures(): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const isRedundant of [false, true]) {
    const { gapsMs, quietGapsMs, bytesOfMessage, lost, doubled, reordered } = await measureGaps(
      bySize(20, 1),
      isRedundant,
    );
    const add = (what: string, unit: string, values: readonly number[]): void => {
      const mode = isRedundant ? 'redundant' : 'one route at a time';
      figures.push({ name: 'tunnel-gap', what: `${mode}: ${what}`, unit, digits: 0, spread: spreadOf(values) });
    };
    for (const end of ['client', 'target'] as const) {
      const atEnd = (gap: Gap): number => gap[end];
      add(`longest gap at the ${end} in each of ${gapsMs.length} silences`, 'ms', gapsMs.map(atEnd));
      add(`longest gap at the ${end} without a silence`, 'ms', quietGapsMs.map(atEnd));
    }
    add(`bytes on the routes for a message of ${messageBytes}`, 'bytes', [bytesOfMessage]);
    add('messages lost, doubled or reordered', 'in all', [lost + doubled + reordered]);
  }
  return figures;
}

/** One download without end over a single route, counted for a second at a time after one second to warm up. */
function megabytesPerSecond(carrier: CarrierName, repeat: number): Promise<number[]> {
  return throughTunnel({ carriers: [carrier] }, async ({ near, far }) => {
    const block = Buffer.alloc(262_144);
    const fill = (): void => {
      while (far.write(block));
    };
    far.on('drain', fill);
    fill();
    await once(near.resume(), 'data');
    const rates: number[] = [];
    while (rates.length <= repeat) {
      const [bytes, fromMs] = [near.bytesRead, performance.now()];
      await sleep(bySize(1_000, 100));
      rates.push((near.bytesRead - bytes) / (performance.now() - fromMs) / 1_000);
    }
    return rates.slice(1);
  });
}

export async function throughputFigures(repeat: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const what of firstIfTiny(carrierNames)) {
    figures.push({
      name: 'tunnel-throughput',
      what,
      unit: 'MB/s',
      digits: 2,
      spread: spreadOf(await megabytesPerSecond(what, repeat)),
    });
  }
  return figures;
}
