/** A small network of each system, with default time-outs, and how its result is read. */
import type { SystemName } from '../../../tools/reference/features.ts';
import { clinic, enrolment, lease } from '../../actors/market/clinic.ts';
import { patients, tableSites } from '../../support/learning/site-project.ts';

export interface Network {
  readonly nodes: Readonly<Record<string, number>>;
  /** The role whose nodes lie apart from the others: the passengers, and the invited nodes. */
  readonly sites: string;
  /** With `dataset: sites`: the table that each of them has. */
  readonly table?: string;
  readonly words: Readonly<Record<string, unknown>>;
  /** Values as `--set` takes them, with which a busy machine cannot change the result of a live run. */
  readonly patience?: readonly string[];
  /** The result is the set of these fields in the observations of this kind. It is complete with `count` members. */
  readonly result: {
    readonly kind: string;
    readonly fields: readonly string[];
    readonly count: number;
    /** Where the model depends on the order of arrival: the observation of an expired time-out. */
    readonly spoiledBy?: string;
  };
}

const resultOf = (count: number, kind: string, ...fields: string[]): Network['result'] => ({ kind, fields, count });

/** The model needs several pieces of the mixnet and of the mesh. */
const learning = { model: 'bowl', dimensions: 600, rounds: 2 };

const rounds: Network = {
  // The client signs the roster, so it comes first, on the machine of a tunnel-server.
  nodes: { client: 1, bootstrap: 1, aggregator: 1, worker: 3 },
  sites: 'worker',
  words: { training: learning },
  patience: ['training.quorum=100%', 'training.roundTimeout=5m', 'training.joinTimeout=5m', 'training.suspectAt=off'],
  result: resultOf(1, 'client-finished', 'rounds', 'weights'),
};

const privately = {
  ...tableSites,
  dataset: 'sites',
  rounds: 2,
  localSteps: 2,
  privacy: { mechanism: 'dp-sgd', epsilon: 100, noiseMultiplier: 4, samplingRate: '100%' },
};

/** Noise makes each model another one, so the result is that three nodes have one of the last round. */
const privateSites = (role: string): Omit<Network, 'words'> => ({
  nodes: { [role]: 3 },
  sites: role,
  table: patients(40),
  result: { ...resultOf(3, 'model-received', 'node', 'round'), spoiledBy: 'site-left' },
});

const inference: Network = {
  nodes: { 'layer-server': 2, 'inference-client': 1 },
  sites: 'inference-client',
  words: {
    inference: { model: 'tiny', weightsOn: [0, 1], cacheTokens: 128, requests: [{ prompt: 'Mars is', tokensMax: 3 }] },
  },
  patience: ['inference.patience=5m'],
  result: resultOf(3, 'inference-token', 'index', 'token'),
};

export const networks: Readonly<Record<SystemName, Network>> = {
  rounds,
  'rounds with masks': {
    ...rounds,
    words: { training: { ...learning, secureAggregation: { protocol: 'secagg' } } },
    patience: [...rounds.patience!, 'training.secureAggregation.stepTimeout=5m'],
  },
  'rounds with a committee': { ...rounds, nodes: { ...rounds.nodes, aggregator: 3 } },
  asynchronous: {
    nodes: { 'parameter-server': 1, 'async-worker': 3 },
    sites: 'async-worker',
    words: { asynchronous: { ...learning, buffer: 3 } },
    patience: ['asynchronous.patience=5m'],
    result: { ...resultOf(2, 'round-evaluated', 'round'), spoiledBy: 'parameter-server-waiting' },
  },
  swarm: {
    nodes: { 'swarm-peer': 4 },
    sites: 'swarm-peer',
    words: { swarm: learning },
    patience: ['swarm.minGroup=4', 'swarm.slack=2m', 'swarm.requestTimeout=20s'],
    result: resultOf(4, 'swarm-finished', 'node', 'round', 'digest'),
  },
  'gossip averaging': {
    nodes: { 'gossip-learner': 3 },
    sites: 'gossip-learner',
    words: { 'gossip-averaging': learning },
    patience: ['gossip-averaging.wait=2m'],
    result: { ...resultOf(6, 'round-finished', 'node', 'round'), spoiledBy: 'gossip-neighbour-late' },
  },
  'private asynchronous': {
    ...privateSites('async-worker'),
    nodes: { 'parameter-server': 1, 'async-worker': 2 },
    words: { asynchronous: { ...privately, buffer: 2 } },
    // An invited worker may get the model from its steward, and then observes nothing.
    result: { ...resultOf(1, 'model-received', 'round'), spoiledBy: 'site-left' },
    patience: ['asynchronous.patience=5m'],
  },
  'private swarm': {
    ...privateSites('swarm-peer'),
    words: { swarm: privately },
    patience: ['swarm.minGroup=3', 'swarm.slack=2m', 'swarm.requestTimeout=20s'],
  },
  'private gossip averaging': {
    ...privateSites('gossip-learner'),
    words: { 'gossip-averaging': privately },
    patience: ['gossip-averaging.wait=2m'],
  },
  "peers' training": {
    nodes: { peer: 3 },
    sites: 'peer',
    words: { peerWork: { rounds: 2, samples: 40 } },
    patience: ['peerWork.timeoutSeconds=300', 'peerWork.requestSeconds=300', 'sessions.limits.timeout=5m'],
    result: resultOf(2, 'peer-round-closed', 'round', 'weights'),
  },
  chat: {
    nodes: { peer: 3 },
    sites: 'peer',
    words: { chat: { groups: 1, members: 3, messages: 1 } },
    result: resultOf(6, 'chat-read', 'node', 'from'),
  },
  rumours: {
    nodes: { gossiper: 3 },
    sites: 'gossiper',
    words: { gossip: { tellers: 1, rumours: 2 } },
    result: resultOf(6, 'rumour-heard', 'node', 'teller', 'number'),
  },
  payments: {
    nodes: { validator: 2, 'light-client': 2 },
    sites: 'light-client',
    words: { lightClients: { transfers: { payers: 2, count: 2 } } },
    result: resultOf(2, 'transfers-finished', 'node', 'count', 'refused'),
  },
  'training on the chain': {
    nodes: { validator: 1, sponsor: 1, contributor: 2 },
    sites: 'contributor',
    words: { chainTraining: learning },
    patience: ['chainTraining.roundTimeout=5m'],
    result: resultOf(2, 'job-round-closed', 'round', 'model'),
  },
  'jobs of the market': {
    nodes: { validator: 1, requester: 1, provider: 1, auditor: 2 },
    sites: 'provider',
    words: {
      simplex: { steadyBlocks: true },
      ledger: { market: { auditRateBps: 10_000, segments: 2, samples: 2, beaconMembers: 2, stakeBps: 40_000 } },
      market: { jobs: 1, steps: 2 },
    },
    result: resultOf(1, 'job-concluded', 'status', 'done', 'state'),
  },
  'data leases': {
    nodes: clinic.nodes,
    sites: 'owner',
    words: {
      simplex: clinic.simplex,
      ledger: clinic.ledger,
      market: clinic.market,
      operate: [
        { at: '200ms', name: 'market.enrol', input: enrolment },
        { name: 'market.offer', input: { product: enrolment.product, price: 100, roundsMin: 1 } },
        lease({}, { observe: 'product-offered' }),
      ],
    },
    result: resultOf(2, 'data-round-paid', 'round'),
  },
  inference,
  'paid inference': {
    ...inference,
    nodes: { validator: 1, ...inference.nodes },
    words: { ...inference.words, receipts: { price: 10, settleAfter: '500ms' } },
    result: resultOf(1, 'receipt-settled'),
  },
  tunnels: {
    nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 1 },
    sites: 'tunnel-client',
    words: { tunnels: { workload: { flows: 1, messages: 3 } } },
    result: resultOf(1, 'tunnel-workload-done', 'node'),
  },
  mixnet: {
    nodes: { 'mix-directory': 1, mix: 3, 'mix-client': 2 },
    sites: 'mix-client',
    words: { 'mix-client': { messages: 1 } },
    result: resultOf(2, 'mix-message-answered', 'node'),
  },
  mesh: {
    nodes: { phone: 3 },
    sites: 'phone',
    words: { mesh: { neighbours: 'line', posts: 1, sendFrom: '1s', sendUntil: '2s', syncEvery: '3s' } },
    result: resultOf(2, 'mesh-delivered', 'node'),
  },
};
