/**
 * Finds the requests, SQL statements and publications that wrote the data which a failure of programs is about.
 *
 * No chain of promises leads from a wrong read to the write behind it, because the data rest in a database or a broker.
 * So writes are found by the values that they carry.
 */
import type { Activity, Statement, Write } from '../../../programs/causes/activity.ts';
import type { Writes } from '../../../programs/causes/writes.ts';
import type { WireMessage } from '../../../programs/wire/reading.ts';
import { isChange } from '../../../programs/wire/sql.ts';
import type { Span } from '../../../programs/wire/traffic.ts';
import type { FollowedPrograms } from './program-watch.ts';

/** A message or statement that asks to store or deliver something. */
export interface DataChange {
  readonly text: string;
  readonly deed: Write | Statement;
  readonly message?: WireMessage;
}

/** A value that more changes carry does not single any out. */
const carriersMax = 12;
/** This many of the activities that serve one request are told. */
const servingMax = 12;

const splitWords = (text: string): string[] => text.match(/(?<![$\p{L}\d])[\p{L}\d]+(?:[-_.@][\p{L}\d]+)*/gu) ?? [];

/** The text of a change, without what MQTT adds to each delivery. */
export const contentOf = ({ text }: DataChange): string => text.replace(/ qos=\d(?: id=\d+)?(?: dup)?/u, '');

/** Whether a message in a span is a change, or one of its acknowledgements in MQTT. */
export function belongsTo({ deed, message }: DataChange, { connection }: Span, other: WireMessage): boolean {
  if (deed.type !== 'write' || deed.span.connection !== connection) return false;
  return other === message || (other.packetId !== undefined && other.packetId === message?.packetId);
}

/** All changes in some activities, in the order of time. */
export function listChanges(activities: readonly Activity[], { traffic }: Writes): DataChange[] {
  return activities
    .flatMap(({ deeds }) => deeds)
    .flatMap((deed): DataChange[] => {
      if (deed.type === 'statement') return isChange(deed.text) ? [{ text: deed.text, deed }] : [];
      if (deed.type !== 'write') return [];

      const messages = traffic.messagesIn(deed.span);
      const begun = messages.filter(({ purpose, start }) => purpose === 'change' && start >= deed.span.start);
      return begun.map((message) => ({ text: message.summary, deed, message }));
    });
}

/**
 * The changes that carry a value of the failure. `texts` tell of the failure, the most direct first. A quoted text is
 * the surest sign of a value, then a word with letters and digits. A number may agree by chance, so it counts only if
 * the same change was sent twice.
 */
export function selectChanges(changes: readonly DataChange[], texts: readonly string[]): DataChange[] {
  const carried = changes.flatMap((change) =>
    Array.from(new Set(splitWords(contentOf(change))), (word) => ({ word, change })),
  );
  const carriers = Map.groupBy(carried, ({ word }) => word);

  const findCarriers = (word: string): DataChange[] => carriers.get(word)?.map(({ change }) => change) ?? [];

  const names = texts.flatMap((text) => [
    ...splitWords(text.match(/"[^"]*"/gu)?.join(' ') ?? ''),
    ...splitWords(text).filter((word) => /\d/u.test(word) && /\p{L}/u.test(word)),
  ]);
  const numbers = texts.flatMap(splitWords).filter((word) => /^\d+$/u.test(word));
  const repeated = numbers.map(findCarriers).filter((some) => new Set(some.map(contentOf)).size < some.length);
  return [...names.map(findCarriers), ...repeated].find(({ length }) => length > 0 && length <= carriersMax) ?? [];
}

/** Whether a change goes to a database or a broker, so that its data do not rest in the variables of the program. */
export const goesToStore = ({ deed }: DataChange, { traffic }: Writes): boolean =>
  deed.type === 'statement' || traffic.protocolOf(deed.span) !== 'http';

/** Where a write was made and arrived, and the same for its answer. */
const listRoundTrip = ({ activity, receiver, answer }: Write): Activity[] =>
  [activity, receiver, answer?.activity, answer?.receiver].filter((one) => one !== undefined);

const isWrite = (deed: { readonly type: string }): deed is Write => deed.type === 'write';

/** Where a change was sent, arrived and was answered. */
function listExchange(change: DataChange, { all, traffic }: Writes): Activity[] {
  const { deed } = change;
  if (deed.type === 'statement') return [deed.activity];
  if (traffic.protocolOf(deed.span) !== 'mqtt') return listRoundTrip(deed);

  // An earlier publication may have had the same packet id.
  return all
    .slice(all.indexOf(deed))
    .filter(({ span }) => span.connection === deed.span.connection)
    .filter(({ span }) => traffic.messagesIn(span).some((message) => belongsTo(change, span, message)))
    .slice(0, servingMax)
    .flatMap(({ activity, receiver }) => [activity, receiver ?? activity]);
}

/** The activities that carry out some changes: their round trips, and the HTTP requests that they belong to. */
export function traceChanges(changes: readonly DataChange[], { activities, written }: FollowedPrograms): Set<Activity> {
  // A pool may send a query within the activity of another request.
  const findOwner = (deed: Write | Statement): Activity =>
    (isWrite(deed) && written.findSource(deed)?.activity) || deed.activity;
  const traced = new Set(changes.flatMap((change) => listExchange(change, written)));
  const requests = changes.flatMap(({ deed }) => [
    findOwner(deed).request,
    isWrite(deed) ? deed.receiver?.request : undefined,
  ]);

  for (const request of new Set(requests)) {
    if (request === undefined) continue;

    const serving = activities.filter((one) => one.request === request);
    if (serving.length === 0) continue; // It arrived after the failure.

    const first = serving[0]!;
    const last = serving.at(-1)!;
    const writes = activities
      .filter(({ node, sequence }) => node === first.node && sequence >= first.sequence && sequence <= last.sequence)
      .flatMap(({ deeds }) => deeds.filter(isWrite))
      .filter((write) => findOwner(write).request === request);

    // A pool closes an idle connection long after its last request.
    const acting = serving.filter(({ deeds }) => deeds.some(({ type }) => type !== 'close')).slice(0, servingMax);
    // What follows the answer to a request is the next request.
    const trips = writes
      .slice(0, servingMax)
      .flatMap((write) => (write.span.toClient ? (write.receiver ?? []) : listRoundTrip(write)));
    for (const one of [first.trigger ?? first, first, ...acting, ...trips]) traced.add(one);
  }

  // The end of a connection is often the reason for a repeat.
  const connections = new Set(changes.flatMap(({ deed }) => (isWrite(deed) ? deed.span.connection : [])));
  const lastStep = changes.at(-1)?.deed.activity.sequence ?? 0;
  const ends = activities.filter((one) => one.sequence <= lastStep && connections.has(one.lostConnection ?? ''));
  return new Set([...traced, ...ends]);
}
