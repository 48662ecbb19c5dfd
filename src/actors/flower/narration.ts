/** The lines of `why` for a Flower run: the app's messages, the nodes that come and go, and its exceptions. */
import type { NodeNarration, SeenObservation } from '../../authoring/actors/system.ts';
import type { ObservationOfKind } from '../../kernel/properties.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';

/** The names of `flwr.common.constant.ErrorCode`, by value. */
const errorNames = [
  'UNKNOWN',
  'LOAD_CLIENT_APP_EXCEPTION',
  'CLIENT_APP_RAISED_EXCEPTION',
  'MESSAGE_UNAVAILABLE',
  'REPLY_MESSAGE_UNAVAILABLE',
  'NODE_UNAVAILABLE',
  'MOD_FAILED_PRECONDITION',
  'INVALID_FAB',
  'CLIENT_APP_CRASHED',
];

const unusual = (words: string): NodeNarration => ({ words, isUnusual: true });
const withSummary = (words: string, summary: string): string => (summary === '' ? words : `${words}: ${summary}`);

function narrateReply({ round, node, code, summary }: FlowerData['flower-replied']): NodeNarration {
  if (code === null) return { words: withSummary(`round ${round}: reply of ${node}`, summary) };
  return unusual(
    withSummary(`round ${round}: error ${code} (${errorNames[code] ?? 'of the app'}) for ${node}`, summary),
  );
}

/** A node may get several messages, and one that has restarted is online under two ids for a while. */
function narratePush(data: FlowerData['flower-pushed'], online: ReadonlyMap<number, string>): NodeNarration {
  const { round, type, count, summary } = data;
  const nodes = new Set(online.values()).size;
  const ids = online.size > nodes ? ` under ${online.size} ids` : '';
  const sent =
    count <= nodes && ids === ''
      ? `${type} to ${counted(count, 'node')}`
      : `${counted(count, `${type} message`)}, with ${counted(nodes, 'node')} online${ids}`;
  return { round, words: withSummary(`round ${round}: sends ${sent}`, summary) };
}

/** See `SystemDefinition.narrate`. `online` has the nodes by Flower's ids. */
export function narrate(observation: SeenObservation, online = new Map<number, string>()): NodeNarration | undefined {
  const { kind, data } = observation as ObservationOfKind<FlowerData, keyof FlowerData>;
  switch (kind) {
    case 'flower-node-online':
      online.set(data.nodeId, data.node);
      return { words: `${data.node} is online, with the id ${data.nodeId}` };
    case 'flower-node-offline':
      online.delete(data.nodeId);
      return unusual(`${data.node} is offline, with the id ${data.nodeId}`);
    case 'flower-pushed':
      return narratePush(data, online);
    case 'flower-replied':
      return narrateReply(data);
    case 'flower-weights':
      return data.isFinite ? undefined : unusual(`round ${data.round}: weights are not finite`);
    case 'flower-judged':
      if (data.breach === null) return undefined;
      return { ...unusual(`round ${data.round}: ${data.breach.split('\n')[0]}`), round: data.round };
    case 'flower-client-raised':
      return unusual(`the ClientApp raises ${data.type} at ${data.place}`);
    case 'flower-server-raised':
      return unusual(`the ServerApp raises ${data.type} at ${data.place}`);
    case 'flower-client-exited':
      return unusual('the client script ends, and does not connect again');
    case 'flower-server-restarted': {
      online.clear();
      const torn = data.torn === null ? '' : `; it was killed while it wrote ${data.torn}`;
      return unusual(`the server starts again with ${counted(data.files, 'file')}${torn}`);
    }
    case 'flower-unrepeatable':
      return unusual('Python gives another result for the same input');
    case 'flower-python-failed':
      return unusual('Python gives no result');
    default:
      return undefined;
  }
}
