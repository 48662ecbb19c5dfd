/** Pairs the writes of programs with their arrivals and answers, and finds the line of source that is behind each. */
import type { Span, Traffic } from '../wire/traffic.ts';
import type { Activity, Wait, Write } from './activity.ts';

/** One direction of a connection. */
export type Way = Pick<Span, 'connection' | 'toClient'>;

/** Identifies a direction of a connection in a map. */
export const keyOfWay = ({ connection, toClient }: Way): string => `${connection} ${toClient}`;
/** The other direction. */
export const reverse = ({ connection, toClient }: Way): Way => ({ connection, toClient: !toClient });

/** This many waits are searched for one in the program's own files. */
const searchedWaitsMax = 200;

/** The nearest of a wait and those that led to it whose stack has a line of the program's own files. */
export function findOwnWait(wait: Wait | undefined): Wait | undefined {
  const open = wait === undefined ? [] : [wait];
  for (let count = 0; count < searchedWaitsMax && open.length > 0; count += 1) {
    const next = open.pop()!;
    if (next.origin.ownPlace !== undefined) return next;
    open.push(...next.earlier.toReversed());
  }
  return undefined;
}

/**
 * The call that waited for the answer to a write. A pool may first hand its connection to the next in line, so of the
 * promises that were settled together, the oldest counts.
 */
function findCaller({ settled }: Write): Wait | undefined {
  const own = settled.filter(({ made }) => made.origin.ownPlace !== undefined);
  const [oldest] = own.filter(({ turn }) => turn === own[0]!.turn).sort((a, b) => a.made.order - b.made.order);
  return oldest?.made.origin.isInOwnCode === false ? oldest.made : undefined;
}

/** The writes of all connections. */
export class Writes {
  readonly traffic: Traffic;
  /** In the order of time. */
  readonly all: Write[] = [];
  readonly #byWay = new Map<string, Write[]>();
  /** By connection, where it was opened. */
  readonly openers = new Map<string, Wait | undefined>();

  constructor(traffic: Traffic) {
    this.traffic = traffic;
  }

  add(write: Write): void {
    const key = keyOfWay(write.span);
    if (!this.#byWay.has(key)) this.#byWay.set(key, []);
    this.#byWay.get(key)!.push(write);
    this.all.push(write);

    const question = this.#byWay.get(keyOfWay(reverse(write.span)))?.findLast(({ receiver }) => receiver !== undefined);
    if (question !== undefined) question.answer ??= write;
  }

  latestOn(way: Way): Write | undefined {
    return this.#byWay.get(keyOfWay(way))?.at(-1);
  }

  /** The writes that have a part in a span, in order. */
  within(span: Span): Write[] {
    const writes = this.#byWay.get(keyOfWay(span)) ?? [];
    const first = writes.findLastIndex((write) => write.span.end <= span.start) + 1;
    return writes.slice(first).filter((write) => write.span.start < span.end);
  }

  /** Notes the activity in which some bytes arrive. */
  arrive(span: Span, receiver: Activity): void {
    for (const write of this.within(span)) if (write.span.end <= span.end) write.receiver ??= receiver;
  }

  /**
   * Where the program's own code asked for a write. A pool sends a query when another request frees a connection, so
   * its stack may be that of the other request; the promise that its answer settles is the better sign.
   */
  findSource(write: Write): Wait | undefined {
    const { span, wait } = write;
    if (span.toClient) {
      // V8 places the rejection of an async function at its last statement, which may not have run.
      const handler = findOwnWait(wait);
      const isError = this.traffic.messagesIn(span).some(({ summary }) => /^[45]\d\d /u.test(summary));
      return isError && handler?.isSettlement === true ? undefined : handler;
    }

    const protocol = this.traffic.protocolOf(span);
    const caller = protocol === 'postgres' || protocol === 'http' ? findCaller(write) : undefined;
    const source = protocol === 'postgres' ? (caller ?? findOwnWait(wait)) : (findOwnWait(wait) ?? caller);
    if (source !== undefined) return source;

    // A connection is usually opened for the first message after its handshake.
    const first = this.#byWay.get(keyOfWay(span))!.find((one) => !this.traffic.isRoutine(one.span));
    return first === write ? findOwnWait(this.openers.get(span.connection)) : undefined;
  }
}
