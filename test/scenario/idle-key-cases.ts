/** Small scenarios of each system, with keys that have no effect in them. */
import { systems } from '../../src/actors/systems.ts';
import { createRegistry, vocabularyOf } from '../../src/scenario/registry.ts';

const registry = createRegistry(systems);

type Values = Readonly<Record<string, unknown>>;

export interface IdleCase {
  readonly title: string;
  readonly scenario: Values;
  /** By path, values other than the defaults. Each must get a warning, and together they must change no result. */
  readonly idle: Values;
}

function idleCase(title: string, nodes: Values, rest: Values, idle: Readonly<Record<string, Values>>): IdleCase {
  const kinds = [...vocabularyOf(registry, Object.keys(nodes)).records.keys()];
  const sometimes = kinds.find((kind) => !kind.startsWith('world-'));
  const common = { name: 'idle', draws: 3, limits: { virtualTime: '8s' }, expect: [{ sometimes }] };
  const paths = Object.entries(idle).flatMap(([section, values]) =>
    Object.entries(values).map(([key, value]) => [`${section}.${key}`, value]),
  );
  return { title, scenario: { ...common, nodes, ...rest }, idle: Object.fromEntries(paths) };
}

const committee = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
const quadratic = { model: 'quadratic', dimensions: 4, rounds: 2 };
const arrays = { dataset: 'numpy:keras.npz', model: 'softmax', rounds: 2 };
const ofRules = { clippingRadius: 0.001, clippingIterations: 7, smoothing: 5, smoothingIterations: 1 };
const chaos = { until: '4s', swarm: '0%', lasting: '100ms..1s' };
const tunnel = { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 2 };
const market = {
  simplex: { steadyBlocks: true },
  network: { profile: 'lan' },
  ledger: { market: { auditRateBps: 10_000, segments: 2, samples: 2, beaconMembers: 2, stakeBps: 40_000 } },
};
const traders = { validator: 1, requester: 1, provider: 1, auditor: 2 };
const radio = { width: 10, height: 10, restFor: '1s' };
const texts = { messages: 3, sendFrom: '2s', sendUntil: '3s' };

export const idleCases: readonly IdleCase[] = [
  idleCase(
    'the quadratic model under the mean',
    committee,
    { training: { ...quadratic, suspectAt: 'off' } },
    {
      training: {
        ...ofRules,
        byzantine: 1,
        dataset: 'mnist',
        partition: 'sorted',
        trainer: 'false',
        batch: 1,
        deviationMin: '1ms',
        dncFilter: 2,
        dncCoordinates: 1,
        dncIterations: 2,
        trustedWorker: 'worker-01',
        rootSamples: 1,
        bucketSize: 3,
        aggregateOptions: { a: 1 },
      },
      client: { stopAfterRound: 3 },
      worker: { leaveAfterRound: 3 },
      network: { mtu: '100 B' },
    },
  ),
  idleCase(
    'softmax with Adam on arrays',
    committee,
    {
      training: { ...arrays, optimizer: 'adam', strategy: 'fedprox', compression: 'off' },
    },
    {
      training: {
        alpha: 0.01,
        gamma: 0,
        hidden: 3,
        dimensions: 3,
        momentum: 0.1,
        targets: 'raw',
        categories: [1],
        decimal: 'comma',
        imageSize: 2,
        colour: 'grey',
        trainerTimeout: '1ms',
        trainerProcesses: 2,
        averagePersonal: true,
        'compression.keep': '5%',
        'compression.levels': 1,
        'compression.errorFeedback': true,
      },
    },
  ),
  idleCase(
    'DP-SGD',
    committee,
    {
      training: { ...arrays, privacy: { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 5, samplingRate: '100%' } },
    },
    { training: { batch: 1, 'consent.rowsAt': { 'worker-00': 9 } } },
  ),
  idleCase(
    'DP-FedAvg',
    committee,
    {
      training: { ...quadratic, privacy: { mechanism: 'dp-fedavg', epsilon: 99, noiseMultiplier: 5 } },
    },
    { training: { 'consent.rowsAt': { 'worker-00': 9 } } },
  ),
  idleCase(
    'a parameter server on the built-in digits',
    { 'parameter-server': 1, 'async-worker': 2 },
    {
      asynchronous: { model: 'softmax', rounds: 3, localSteps: 1, buffer: 1, stalenessMax: 0 },
    },
    {
      asynchronous: {
        ...ofRules,
        byzantine: 1,
        stalenessExponent: 4,
        label: 'a',
        ignore: [1],
        inputs: 'a',
        channels: 'last',
        features: 'raw',
        testData: 'a',
        missing: 'refuse',
      },
    },
  ),
  idleCase(
    'a synchronous swarm',
    { 'swarm-peer': 3 },
    { swarm: { ...quadratic, method: 'synchronous' } },
    {
      swarm: { ...ofRules, localSteps: 3, outerRate: 9, outerMomentum: 0, momentum: 0, crossCheckTolerance: 0.01 },
    },
  ),
  idleCase(
    'gossip averaging',
    { 'gossip-learner': 3 },
    { 'gossip-averaging': { ...quadratic, compression: 'sign' } },
    {
      'gossip-averaging': { ...ofRules, byzantine: 1, 'compression.errorFeedback': false },
    },
  ),
  idleCase(
    'a chain without a job or payers',
    { validator: 1, 'light-client': 1 },
    {},
    {
      chainTraining: { rounds: 1, reward: 5 },
      'lightClients.transfers': { count: 1, every: '1s', inFlight: 1, amount: 1 },
    },
  ),
  idleCase(
    'a job without light clients',
    { validator: 1, sponsor: 1, contributor: 1 },
    { chainTraining: quadratic },
    {
      chainTraining: { watchers: 0 },
    },
  ),
  idleCase(
    'a marketplace of honest workers',
    { marketplace: 1 },
    { ledger: market.ledger, market: { jobs: 2 } },
    {
      marketplace: { outageBlocks: 1 },
      'market.surge': { at: 1, blocks: 1 },
      'market.tactics': { identities: 2, bank: 0, skip: '50%', patient: false, cautious: true },
    },
  ),
  idleCase(
    'a market of surrogates',
    traders,
    { ...market, market: { jobs: 1, steps: 2 } },
    {
      requesters: { dataset: 'numpy:keras.npz', batch: 1, rate: 1, hidden: 1 },
    },
  ),
  idleCase(
    'a market of softmax jobs',
    traders,
    {
      ...market,
      market: { jobs: 1, steps: 2, kind: 'softmax', workerStake: 20_000 },
      requesters: { batch: 1 },
    },
    { requesters: { hidden: 1 }, market: { stepGas: 1_000 } },
  ),
  idleCase(
    'peers without a workload',
    { peer: 2, proxy: 1 },
    { sessions: { probeEvery: '1s', pattern: 'XK' } },
    {
      chat: { members: 3, messages: 1, every: '1ms', close: true },
      sessions: { pinned: false },
      proxy: { fallback: 'direct' },
      peerWork: { authorizing: 1, workers: 1, samples: 40, timeoutSeconds: 1, control: true },
    },
  ),
  idleCase(
    'the compatible handshake',
    { peer: 2 },
    { sessions: { probeEvery: '1s', handshake: 'compatible' } },
    {
      sessions: { pattern: 'IK', pinned: false },
    },
  ),
  idleCase(
    'greedy inference',
    { 'layer-server': 1, 'inference-client': 1 },
    {
      inference: { requests: [{ prompt: 'a', tokensMax: 3 }], verifyEvery: 'off', weightsOn: [0, 0] },
    },
    {
      'inference.requests.0': { topK: 9, topP: 0, seed: 5, every: '1s' },
      inference: { 'weightsOn.1': 7 },
      'placement.servers': { 'layer-server-07': { memory: '1 MiB' } },
      receipts: { settleAfter: '1s' },
    },
  ),
  idleCase(
    'rumours that are only compared, under pauses',
    { gossiper: 3 },
    {
      gossip: { fanOut: 'off' },
      chaos: { ...chaos, atOnce: { gossiper: 1 }, kinds: ['pause', 'partition'] },
      network: { loss: '20%' },
      warm: { until: '1s', cold: '100%' },
      devices: [{ nodes: 'all', throttle: 90 }],
    },
    {
      gossip: { ttl: 1 },
      chaos: { recovery: '9s' },
      warm: { starts: 2 },
      'chaos.strength': {
        loss: '1%',
        delay: '1s',
        break: '9%',
        slow: 2,
        fail: '1%',
        slowDisk: 2,
        drift: '1ppm',
        jump: '1s',
      },
      network: { retransmit: '1s', stallLimit: '1ms', keepAlive: '1ms', dialTimeout: '1ms' },
      'devices.0': { charge: '0%', charger: 5, allowance: '1 B' },
    },
  ),
  idleCase(
    'gossipers that tell nothing',
    { gossiper: 2 },
    { gossip: { tellEvery: 'off' } },
    {
      gossip: { rumours: 1, size: '9 B' },
    },
  ),
  idleCase(
    'silent phones that stand still',
    { phone: 2 },
    {
      radio: { ...radio, walk: { share: '0%' } },
      mesh: { messages: 0, posts: 0 },
    },
    {
      mesh: { sendFrom: '1s', sendUntil: '2s', size: '40 B', long: '50%', longSize: '50 B' },
      radio: { strays: '50%' },
      'radio.walk': { pause: '1ms', slowest: 9, fastest: 99 },
    },
  ),
  idleCase(
    'short texts without couriers',
    { phone: 3 },
    { radio, mesh: { ...texts, long: '0%', copies: 'off' } },
    {
      mesh: { longSize: '50 B', carries: 1, carriesPerSender: 1 },
    },
  ),
  idleCase('long texts', { phone: 2 }, { radio, mesh: { ...texts, long: '100%' } }, { mesh: { size: '40 B' } }),
  idleCase(
    'a mixnet of cover traffic',
    { mix: 1, 'mix-directory': 1, 'mix-client': 3 },
    {
      mixnet: { layers: 1, sendEvery: '2s' },
      'mix-client': { messages: 0 },
    },
    { 'mix-client': { writeEvery: '1ms', contacts: 2 } },
  ),
  idleCase(
    'a cost-aware tunnel',
    tunnel,
    { tunnels: { policy: 'cost-aware', battery: { joules: 9 }, workload: { messages: 3 } } },
    {
      tunnels: { privacyFloor: 3, lowBattery: '100%', 'policyOf.tunnel-client-07': 'offline-first' },
    },
  ),
  idleCase(
    'a tunnel without a battery',
    tunnel,
    { tunnels: { workload: { messages: 3 } } },
    { tunnels: { lowBattery: '100%' } },
  ),
  idleCase(
    'a tunnel with an owner',
    tunnel,
    { tunnels: { owner: 'operations' } },
    { tunnels: { workload: { flows: 1 } } },
  ),
];
