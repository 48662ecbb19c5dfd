/** What a ServerApp waits for, and whether that wait can still end. */
import { counted } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { countedTwiceWords, lostReplyWords } from '../../protocols/flower/known-failures.ts';
import { expiryOf, isLostSilently } from '../../protocols/flower/link-state.ts';
import { findNode, listOnline, type LinkContext } from './link-context.ts';

/** The loop in which the strategies of `flwr.serverapp` wait for nodes. It has no time-out. */
const samplingFile = 'flwr/serverapp/strategy/strategy_utils.py:';
/** Where the strategies of `flwr.server` wait for clients, for a day. */
const clientManagerFile = 'flwr/server/client_manager.py:';
/** The `Server` and the workflows of `flwr.server`. */
const serverFolder = 'flwr/server/';
/** An app may give the client manager a time-out of its own, which a polling thread of Flower hides from the link. */
const ownTimeoutUsMax: Micros = 3_600_000_000;

/** Whether Flower's sampling waits for more nodes than exist, because it has counted a restarted one twice. */
function hasCountedTwice(context: LinkContext, place: string): boolean {
  const { nodes, round, options, wasShownTwice } = context;
  const areAllOnline = listOnline(context).length === new Set(nodes.map(({ node }) => node)).size;
  // An earlier round, or the baseline run of a hunt, has shown that these nodes are enough.
  const haveSufficed = round.number > 0 || typeof options.baseline === 'object';
  return place.startsWith(samplingFile) && wasShownTwice === true && areAllOnline && haveSufficed;
}

/** Whether the app awaits a reply that will not come, and is not told so. */
function awaitsLostReply(context: LinkContext, ids: readonly string[]): boolean {
  const nowUs = context.history.at(-1)?.nowUs ?? 0;
  const awaited = context.messages.filter(({ instruction }) => ids.includes(instruction.id));
  return awaited.some((message) => isLostSilently(message, findNode(context, message.instruction.nodeId), nowUs));
}

/**
 * See `RoleDefinition.describeWait`. An app that awaits no reply usually waits for nodes. Only it knows for how many.
 */
export function describeWait(context: LinkContext): string | undefined {
  const { wait, round } = context;
  if (wait === null) return undefined;

  const waits = `waits at ${wait.place} with ${counted(listOnline(context).length, 'SuperNode')} online`;
  if (awaitsLostReply(context, wait.ids)) {
    return wait.place.startsWith(serverFolder)
      ? `${lostReplyWords}. The ServerApp ${waits}`
      : `the ServerApp ${waits}, for a reply that is lost. Give send_and_receive a timeout`;
  }
  if (wait.ids.length > 0) return `the ServerApp ${waits}`;

  if (hasCountedTwice(context, wait.place)) {
    return `${countedTwiceWords}; --set flower.ids=kept hunts without it. The ServerApp ${waits}`;
  }

  const remedy = '--set nodes.supernode=N';
  return round.number === 0
    ? `the ServerApp began no round, and ${waits}. It may need more, even without faults: ${remedy}`
    : `the ServerApp ${waits}. If it does so without faults too, give it more: ${remedy}`;
}

/** See `RoleDefinition.stalledAfter`. A loop of the app's own may count its turns, so it is never surely stalled. */
export function findStallLimit({ wait, messages, options }: LinkContext, endUs: Micros): Micros | undefined {
  if (wait === null) return undefined;
  if (wait.place.startsWith(samplingFile)) return 0;

  const deadlinesUs = [wait.untilUs ?? Infinity, ...messages.map(({ instruction }) => expiryOf(instruction))];
  if (deadlinesUs.every((deadlineUs) => deadlineUs > endUs)) return 0;

  // Scripts have no polling thread, so their time-outs are among the deadlines above.
  const isApp = options.roster === undefined;
  return isApp && wait.place.startsWith(clientManagerFile) ? ownTimeoutUsMax : undefined;
}
