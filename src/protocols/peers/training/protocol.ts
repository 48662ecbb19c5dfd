/** Work between peers: requests, bundles and the rounds of a training, inside their sessions. */
import { defineProtocol, type ProtocolDefinition } from '../../../authoring/protocols/define.ts';
import { replyMessages, requestMessages } from '../requests/messages.ts';
import {
  bundlesAreAuthentic,
  onlyAuthorized,
  pausesHold,
  requestsEndOnce,
  roundsOnlyGrow,
  workPhrases,
} from './invariants.ts';
import { peerWorkSection } from './options.ts';
import { peersWork } from './watch.ts';

export const peerWorkProtocol: ProtocolDefinition = defineProtocol({
  name: 'peer-work',
  about: 'A peer sends shards to peers that have authorised it, and averages their updates.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes; a training advances while its coordinator and one worker are connected',
    byzantine: 'unauthorised requests and malformed updates are refused, but a chosen worker can bias the mean',
    liars: ['peer'],
  },
  messages: [...requestMessages, ...replyMessages],
  records: {
    'request-made': 'a peer made a request: its id, its kind and the peer asked',
    'request-ended': 'a request ended: `code` is 0 or an error code',
    'request-served': 'a peer admitted a request',
    'peer-scored': 'the outcome of a request changed the score of a peer',
    'work-authorized': 'the peers that may use this worker, after a change or a restart',
    'work-switched': 'a worker was started or stopped',
    'work-paused': 'a worker was paused until a time of its monotonic clock',
    'work-begun': 'a worker began to train a round',
    'bundle-sealed': 'a peer sealed a bundle: its receiver and Merkle root',
    'bundle-accepted': 'a peer opened and checked a bundle: its sender and Merkle root',
    'bundle-installed': "a peer's owner installed a bundle: its digest, and the name of its model",
    'bundle-uninstalled': 'the installation of a bundle ended: its digest, and the name of its model',
    'peer-training-blocked': "why the first peer cannot train on a scenario's table or with its bundle",
    'dataset-distributed': 'a coordinator chose its workers and sent their shards',
    'peer-round-closed': 'a coordinator saved the model of a round: its workers, accuracy and loss',
    'peer-training-restored': 'a coordinator read its model from disk',
  },
  section: peerWorkSection,
  orderedWork: peersWork,
  invariants: [onlyAuthorized, requestsEndOnce, bundlesAreAuthentic, pausesHold, roundsOnlyGrow],
  phrases: workPhrases,
  measures: [
    {
      name: 'peerAccuracy',
      about: 'The share of test samples that the model of a coordinating peer classifies correctly.',
      bounds: { min: 0, max: 1 },
      kind: 'peer-round-closed',
      field: 'accuracy',
      roundField: 'round',
    },
  ],
});
