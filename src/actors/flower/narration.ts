/** The lines of `why` for a Flower run: the app's messages, the nodes that come and go, and its exceptions. */
import { counted } from '../../kernel/plain-words.ts';
import type { ObservationOf } from '../../kernel/properties.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';
import type { Narrated, SeenObservation } from '../system.ts';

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

const unusual = (words: string): Narrated => ({ words, isUnusual: true });
const withSummary = (words: string, summary: string): string => (summary === '' ? words : `${words}: ${summary}`);

function narrateReply({ round, node, code, summary }: FlowerData['flower-replied']): Narrated {
  if (code === null) return { words: withSummary(`round ${round}: reply of ${node}`, summary) };
  return unusual(
    withSummary(`round ${round}: error ${code} (${errorNames[code] ?? 'of the app'}) for ${node}`, summary),
  );
}

/** See `SystemDefinition.narrate`. */
export function narrate(observation: SeenObservation): Narrated | undefined {
  const { kind, data } = observation as ObservationOf<FlowerData, keyof FlowerData>;
  switch (kind) {
    case 'flower-node-online':
      return { words: `${data.node} is online, with the id ${data.nodeId}` };
    case 'flower-node-offline':
      return unusual(`${data.node} is offline, with the id ${data.nodeId}`);
    case 'flower-pushed': {
      const { round, type, count, summary } = data;
      return { words: withSummary(`round ${round}: sends ${type} to ${counted(count, 'node')}`, summary) };
    }
    case 'flower-replied':
      return narrateReply(data);
    case 'flower-weights':
      return data.isFinite ? undefined : unusual(`round ${data.round}: weights are not finite`);
    case 'flower-client-raised':
      return unusual(`the ClientApp raises ${data.type} at ${data.place}`);
    case 'flower-server-raised':
      return unusual(`the ServerApp raises ${data.type} at ${data.place}`);
    case 'flower-unrepeatable':
      return unusual('Python gives another result for the same input');
    case 'flower-python-failed':
      return unusual('Python gives no result');
    default:
      return undefined;
  }
}
