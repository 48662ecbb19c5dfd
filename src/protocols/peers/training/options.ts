/** What a scenario may set under `peerWork`: the workload that stands in for the owners of the peers. */
import * as Schema from 'effect/Schema';
import { between, SectionRefused, type SectionDefinition } from '../../../authoring/protocols/define.ts';
import { described, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { TimedTransfer, TransferInput } from '../../../authoring/protocols/sections/carried-timeouts.ts';
import { notWith } from '../../../authoring/protocols/sections/idle-keys.ts';
import { counted, groupDigits } from '../../../kernel/text/plain-words.ts';
import { installingHooks, ModelSourceFiles, OrderedModel } from '../../learning/learner/installed-models.ts';
import { trainerOptionFields } from '../../learning/training/trainer.ts';
import { isEnabled } from '../editions.ts';
import { trainingLimits, whyNotAllowed } from './rules.ts';

/** The built-in models that an owner may allow. */
export const builtInKinds = ['softmax', 'mlp', 'cnn', 'layers'] as const;

const Workload = Schema.Struct({
  rounds: described(
    withDefault(between(0, 10_000), 0),
    'Rounds that the first peer trains. With 0, peers work only when an owner asks.',
  ),
  authorizing: described(withDefault(between(1, 100), 100), 'How many of the following peers authorise the first.'),
  workers: described(
    withDefault(between(1, trainingLimits.workersMax), 8),
    'How many of them it chooses, nearest first.',
  ),
  samples: described(withDefault(between(40, 8_000), 200), 'Training images of the built-in digits.'),
  model: Schema.optionalKey(
    described(
      OrderedModel,
      'What it trains: softmax, mlp, cnn, layers, one of `models`, or trainer. Default: softmax.',
    ),
  ),
  models: Schema.optionalKey(
    described(ModelSourceFiles, 'TypeScript files of models that the peers have installed, by name.'),
  ),
  trainer: described(
    trainerOptionFields.trainer,
    'The command of a trainer that they have installed. Its model is named trainer.',
  ),
  builtInModels: Schema.optionalKey(
    described(Schema.Array(Schema.Literals(builtInKinds)), 'The built-in models that they allow. Default: all.'),
  ),
  timeoutSeconds: Schema.optionalKey(described(between(1, 600), 'How long a round waits for a worker. Default: 3.')),
  requestSeconds: Schema.optionalKey(
    described(between(1, 86_400), 'The least time that any other request of a peer waits for its reply. Default: 5.'),
  ),
  waitsBySize: Schema.optionalKey(
    described(
      Schema.Boolean,
      'Whether shards, and the rounds of `training.start`, get the time that they need at 100 kbit/s, as with `orrery peer`.',
    ),
  ),
  result: Schema.optionalKey(
    described(
      Schema.Literals(['full', 'brief']),
      "With full, a coordinator counts each peer's share and gives a result with its model. The default from edition 5 on.",
    ),
  ),
  control: described(
    withDefault(Schema.Boolean, false),
    'Whether each peer also tries to pause, stop or query another once a second, authorised or not.',
  ),
});
export type Workload = typeof Workload.Type;

/** An image of the built-in digits with its label, and the softmax regression of them. */
const sampleBytes = 28 * 28 + 1;
const softmaxBytes = 4 * 10 * sampleBytes;
/** The size of another model is known only once it is built. */
const assumedModelBytes = 512 * 1024;

const workloadOf = ({ sections }: TransferInput): Workload => sections['peerWork'] as Workload;

function transferOfRound(input: TransferInput): TimedTransfer {
  const { workers, authorizing, model = 'softmax' } = workloadOf(input);
  const modelBytes = model === 'softmax' ? softmaxBytes : assumedModelBytes;
  const count = Math.min(input.peers, workers, authorizing);
  const what = `a model of ${groupDigits(modelBytes)} bytes for ${counted(count, 'worker')} and an update`;
  return { what, bytes: (count + 1) * modelBytes, largestBytes: modelBytes };
}

function transferOfShards(input: TransferInput): TimedTransfer {
  const bytes = workloadOf(input).samples * sampleBytes;
  return { what: `the data, of ${groupDigits(bytes)} bytes,`, bytes, largestBytes: bytes };
}

const amongPeers = { from: 'peer', to: ['peer'], roundTrips: 4, allowsSlowLine: true };
const ofRequests = { ...amongPeers, key: 'requestSeconds', defaultSeconds: 5, includesStart: true };

export const peerWorkSection: SectionDefinition = {
  key: 'peerWork',
  about: 'Training that one peer gives to others.',
  schema: Workload,
  ...installingHooks,
  prepare(section, input) {
    const { rounds, model = 'softmax', ...allowed } = section as Workload;
    if (rounds > 0 && whyNotAllowed(allowed, model) !== undefined) {
      throw new SectionRefused('the peers do not have this model: see models, trainer and builtInModels', ['model']);
    }
    return installingHooks.prepare(section, input);
  },
  withDefaults: (section, { draws }) =>
    isEnabled('peersStateResults', draws) ? { result: 'full', ...section } : section,
  misbehaviours(section, { peer: nodes = [] }) {
    const { control, rounds } = section as Workload;
    if (!control || rounds === 0 || nodes.length < 2) return [];
    return [{ path: ['control'], nodes, conduct: 'try to pause and stop other peers, authorised or not' }];
  },
  idleKeys: [notWith('rounds', 0, ['authorizing', 'workers', 'samples', 'model', 'timeoutSeconds', 'control'])],
  timeouts: [
    {
      ...amongPeers,
      key: 'timeoutSeconds',
      defaultSeconds: 3,
      transfer: transferOfRound,
      ifTooShort: 'warning',
      isUsed: ({ rounds }) => rounds !== 0,
    },
    { ...ofRequests, transfer: transferOfRound },
    { ...ofRequests, transfer: transferOfShards },
  ],
};
