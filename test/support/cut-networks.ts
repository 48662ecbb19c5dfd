/** Small networks of every system and way of training, with the cuts that each must survive. */

export interface CutNetwork {
  readonly name: string;
  /** A scenario without faults and expectations. */
  readonly words: Readonly<Record<string, unknown>> & { readonly nodes: Readonly<Record<string, number>> };
  /** The observations which show that the work is done. */
  readonly goal: { readonly kind: string; readonly count: number; readonly where?: object };
  /** A moment at which the work is under way. */
  readonly midway: string | object;
  /** Cuts of nodes from one role, if other nodes can take over: they last for good. `role:state` selects by state. */
  readonly lasting: Cuts;
  /** Cuts of nodes that the goal needs: they heal after `healsAfter`. */
  readonly healing: Cuts;
  readonly healsAfter: string;
}

type Cuts = Readonly<Record<string, readonly string[]>>;

const committee = (name: string, training: object, workers = 6): CutNetwork => ({
  name,
  words: {
    nodes: { bootstrap: 2, aggregator: 3, worker: workers, client: 1 },
    training: { model: 'bowl', dimensions: 8, rounds: 5, ...training },
    limits: { virtualTime: '3m' },
  },
  goal: { kind: 'client-finished', count: 1, where: { stopped: false } },
  midway: 'round 2',
  healsAfter: '40s',
  lasting: {
    'aggregator:leader': ['worker', 'client', 'bootstrap', 'aggregator'],
    'aggregator-00': ['worker', 'client', 'bootstrap', 'aggregator'],
    'aggregator-01': ['worker', 'client', 'bootstrap'],
    'aggregator-02': ['worker', 'client', 'bootstrap'],
    'bootstrap-00': ['worker', 'client', 'bootstrap', 'aggregator'],
    'worker-00': ['aggregator', 'bootstrap'],
  },
  healing: { 'client-00': ['aggregator', 'bootstrap'] },
});

/** Another way of training in rounds differs only in what passes between aggregators and workers. */
const variant = (name: string, training: object): CutNetwork => ({
  ...committee(name, training),
  lasting: {
    'aggregator:leader': ['worker', 'aggregator'],
    'aggregator-00': ['worker'],
    'aggregator-01': ['worker'],
    'aggregator-02': ['worker'],
    'worker-00': ['aggregator'],
  },
  healing: {},
});

const swarm = (topology: string): CutNetwork => ({
  name: `swarm-${topology}`,
  words: {
    nodes: { 'swarm-peer': 4 },
    limits: { virtualTime: '15m' },
    swarm: { model: 'bowl', dimensions: 8, rounds: 4, topology },
  },
  goal: { kind: 'swarm-finished', count: 3 },
  midway: 'round 2',
  healsAfter: '30s',
  lasting: { 'swarm-peer-00': ['swarm-peer'], 'swarm-peer-03': ['swarm-peer'] },
  healing: { 'swarm-peer-00': ['swarm-peer'] },
});

const inference = {
  model: 'tiny',
  weightsOn: [0, 1, 2],
  cacheTokens: 128,
  patience: '60s',
  requests: [{ at: '1s', prompt: 'Mars is', tokensMax: 6, times: 2, every: '5s' }],
};
const allLayers = { layers: [0, 8] };
const placement = {
  servers: { 'layer-server-00': allLayers, 'layer-server-01': allLayers, 'layer-server-02': allLayers },
};

export const cutNetworks: readonly CutNetwork[] = [
  committee('mean', {}),
  variant('median', { aggregate: 'median', byzantine: 1 }),
  variant('selection', { selection: { workers: 4 } }),
  variant('secure-sum', { secureAggregation: { protocol: 'secagg' } }),
  {
    name: 'asynchronous',
    words: {
      nodes: { 'parameter-server': 1, 'async-worker': 4 },
      limits: { virtualTime: '5m' },
      asynchronous: { model: 'bowl', dimensions: 8, rounds: 8, buffer: 2 },
    },
    goal: { kind: 'buffer-applied', count: 8 },
    midway: { observe: 'buffer-applied' },
    healsAfter: '60s',
    lasting: { 'async-worker-00': ['parameter-server'] },
    healing: { 'parameter-server-00': ['async-worker'] },
  },
  swarm('ring'),
  swarm('butterfly'),
  {
    name: 'gossip-averaging',
    words: {
      nodes: { 'gossip-learner': 5 },
      limits: { virtualTime: '2m' },
      'gossip-averaging': { model: 'bowl', dimensions: 8, rounds: 20 },
    },
    goal: { kind: 'round-finished', count: 5, where: { round: 20 } },
    midway: 'round 2',
    healsAfter: '10s',
    lasting: { 'gossip-learner-01': ['gossip-learner'] },
    healing: { 'gossip-learner-00': ['gossip-learner'] },
  },
  {
    name: 'gossip',
    words: { nodes: { gossiper: 5 }, gossip: { tellers: 2, rumours: 4 }, limits: { virtualTime: '40s' } },
    goal: { kind: 'rumour-heard', count: 40 },
    midway: { observe: 'rumour-heard' },
    healsAfter: '20s',
    lasting: {},
    healing: { 'gossiper-00': ['gossiper'] },
  },
  {
    name: 'peer-work',
    words: { nodes: { peer: 4 }, peerWork: { rounds: 4, authorizing: 3, samples: 50 }, limits: { virtualTime: '3m' } },
    goal: { kind: 'peer-round-closed', count: 4 },
    midway: { observe: 'peer-round-closed' },
    healsAfter: '40s',
    lasting: { 'peer-01': ['peer'] },
    healing: { 'peer-00': ['peer'] },
  },
  {
    name: 'chat',
    words: {
      nodes: { peer: 3, proxy: 1 },
      proxy: { clients: ['peer-00'] },
      chat: { groups: 1, members: 3, messages: 3 },
      limits: { virtualTime: '3m' },
    },
    goal: { kind: 'chat-read', count: 18 },
    midway: { observe: 'chat-sent' },
    healsAfter: '40s',
    lasting: {},
    healing: { 'peer-00': ['peer', 'proxy'], 'peer-01': ['peer', 'proxy'] },
  },
  {
    name: 'payments',
    words: {
      nodes: { validator: 4, 'light-client': 2 },
      lightClients: { transfers: { payers: 2, count: 3 } },
      limits: { virtualTime: '40s' },
    },
    goal: { kind: 'transfers-finished', count: 2 },
    midway: { observe: 'order-confirmed' },
    healsAfter: '15s',
    lasting: { 'validator-00': ['light-client', 'validator'], 'validator-01': ['light-client', 'validator'] },
    healing: { 'light-client-00': ['validator'] },
  },
  {
    name: 'chain-training',
    words: {
      nodes: { validator: 4, sponsor: 1, contributor: 3, 'light-client': 1 },
      limits: { virtualTime: '60s' },
      chainTraining: { model: 'bowl', rounds: 3, roundTimeout: '1s' },
    },
    goal: { kind: 'model-verified', count: 1, where: { round: 3 } },
    midway: { observe: 'job-round-closed' },
    healsAfter: '15s',
    lasting: {
      'validator-00': ['sponsor', 'contributor', 'light-client', 'validator'],
      'contributor-00': ['sponsor', 'validator'],
    },
    healing: { 'sponsor-00': ['validator', 'contributor', 'light-client'] },
  },
  {
    name: 'market',
    words: {
      nodes: { validator: 4, requester: 1, provider: 2, auditor: 3 },
      simplex: { steadyBlocks: true },
      ledger: { market: {} },
      market: { jobs: 1, kind: 'softmax', steps: 16 },
      limits: { virtualTime: '1m' },
    },
    goal: { kind: 'job-evaluated', count: 1 },
    midway: { observe: 'lease-begun' },
    healsAfter: '5s',
    lasting: {
      'validator-00': ['requester', 'provider', 'auditor'],
      'provider-00': ['requester', 'auditor', 'validator'],
      'provider-01': ['requester', 'auditor'],
      'auditor-00': ['requester', 'provider', 'validator'],
    },
    healing: { 'requester-00': ['validator', 'provider', 'auditor'] },
  },
  {
    name: 'inference',
    words: { nodes: { 'layer-server': 3, 'inference-client': 1 }, inference, placement, limits: { virtualTime: '2m' } },
    goal: { kind: 'inference-timed', count: 2 },
    midway: { observe: 'inference-token' },
    healsAfter: '20s',
    lasting: { 'layer-server-00': ['inference-client', 'layer-server'], 'layer-server-01': ['inference-client'] },
    healing: { 'inference-client-00': ['layer-server'] },
  },
  {
    // Each server has room for half of the model, so one half has a single holder until another server moves.
    name: 'placement',
    words: {
      nodes: { 'layer-server': 3, 'inference-client': 1 },
      limits: { virtualTime: '2m' },
      inference: { ...inference, cacheTokens: 64, verifyEvery: 'off', patience: '30s' },
      devices: [{ nodes: { 'layer-server': 'all' }, memory: '1300 KiB' }],
    },
    goal: { kind: 'inference-timed', count: 2 },
    midway: { observe: 'inference-token' },
    healsAfter: '20s',
    lasting: {
      'layer-server-00': ['inference-client', 'layer-server'],
      'layer-server-01': ['inference-client', 'layer-server'],
      'layer-server-02': ['inference-client', 'layer-server'],
    },
    healing: {},
  },
  {
    name: 'paid-inference',
    words: {
      nodes: { validator: 4, 'layer-server': 3, 'inference-client': 1 },
      inference,
      placement,
      receipts: { every: 4, credit: 16, price: 10, settleAfter: '500ms' },
      limits: { virtualTime: '60s' },
    },
    goal: { kind: 'receipt-settled', count: 4 },
    midway: { observe: 'inference-token' },
    healsAfter: '10s',
    lasting: { 'validator-00': ['layer-server', 'inference-client'] },
    healing: { 'layer-server-00': ['validator', 'inference-client'], 'inference-client-00': ['validator'] },
  },
  {
    name: 'tunnels',
    words: {
      nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 2 },
      limits: { virtualTime: '2m' },
      tunnels: { routes: [{ name: 'one' }, { name: 'two' }], workload: { flows: 1, messages: 10, every: '300ms' } },
    },
    goal: { kind: 'tunnel-workload-done', count: 1 },
    midway: { observe: 'tunnel-read' },
    healsAfter: '20s',
    lasting: { 'gateway-00': ['tunnel-client', 'tunnel-server'], 'gateway-01': ['tunnel-client', 'tunnel-server'] },
    healing: { 'tunnel-client-00': ['gateway'], 'tunnel-server-00': ['gateway'] },
  },
  {
    name: 'mixnet',
    words: {
      nodes: { 'mix-directory': 1, mix: 6, 'mix-client': 2 },
      limits: { virtualTime: '2m' },
      mixnet: { size: '64 B', sendEvery: '400ms' },
      'mix-client': { messages: 2, writeEvery: '1s' },
    },
    goal: { kind: 'mix-message-answered', count: 4 },
    midway: { observe: 'mix-message-written' },
    healsAfter: '10s',
    lasting: { 'mix-00': ['mix', 'mix-client', 'mix-directory'], 'mix-02': ['mix', 'mix-client'] },
    healing: { 'mix-directory-00': ['mix', 'mix-client'], 'mix-client-00': ['mix', 'mix-directory'] },
  },
  {
    name: 'mesh',
    words: {
      nodes: { phone: 4 },
      network: { profile: 'bluetooth' },
      radio: { width: 10, height: 5, range: 25 },
      mesh: { messages: 6, posts: 1, sendFrom: '20s', sendUntil: '25s' },
      limits: { virtualTime: '3m' },
    },
    goal: { kind: 'mesh-acknowledged', count: 6 },
    midway: { observe: 'mesh-sent' },
    healsAfter: '30s',
    lasting: {},
    healing: { 'phone-00': ['phone'] },
  },
];
