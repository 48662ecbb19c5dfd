/** The lines of `why` for a Flower run: the app's messages, the nodes that come and go, and its exceptions. */
import { counted } from '../../kernel/plain-words.ts';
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

type Narrators = { readonly [Kind in keyof FlowerData]?: (data: FlowerData[Kind]) => Narrated | undefined };

const unusual = (words: string): Narrated => ({ words, isUnusual: true });
const withSummary = (words: string, summary: string): string => (summary === '' ? words : `${words}: ${summary}`);

function narrateReply({ round, node, code, summary }: FlowerData['flower-replied']): Narrated {
  if (code === null) return { words: withSummary(`round ${round}: reply of ${node}`, summary) };
  return unusual(
    withSummary(`round ${round}: error ${code} (${errorNames[code] ?? 'of the app'}) for ${node}`, summary),
  );
}

const narrators: Narrators = {
  'flower-node-online': ({ node, nodeId }) => ({ words: `${node} is online, with the id ${nodeId}` }),
  'flower-node-offline': ({ node, nodeId }) => unusual(`${node} is offline, with the id ${nodeId}`),
  'flower-pushed': ({ round, count, type, summary }) => ({
    words: withSummary(`round ${round}: sends ${type} to ${counted(count, 'node')}`, summary),
  }),
  'flower-replied': narrateReply,
  'flower-weights': ({ round, isFinite }) => (isFinite ? undefined : unusual(`round ${round}: weights are not finite`)),
  'flower-client-raised': ({ type, place }) => unusual(`the ClientApp raises ${type} at ${place}`),
  'flower-server-raised': ({ type, place }) => unusual(`the ServerApp raises ${type} at ${place}`),
  'flower-unrepeatable': () => unusual('Python gives another result for the same input'),
  'flower-python-failed': () => unusual('Python gives no result'),
};

/** See `SystemDefinition.narrate`. */
export function narrate({ kind, data }: SeenObservation): Narrated | undefined {
  return narrators[kind as keyof FlowerData]?.(data as never);
}
