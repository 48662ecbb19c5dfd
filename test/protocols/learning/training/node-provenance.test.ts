/** Which peers a running node ignores, and which terms of privacy it records for its model. */
import { expect, it } from 'vitest';
import { TrainingProvenance } from '../../../../src/protocols/learning/training/node-provenance.ts';

const noise = {
  mechanism: 'dp-sgd',
  epsilon: 1,
  delta: 1e-5,
  clip: 1,
  noiseMultiplier: 2,
  samplingRate: 0.1,
  steps: 5,
  colluders: 0,
  mock: false,
};
const origin = { firstWeights: 'drawn', seedDigest: 'a'.repeat(64), earlierRounds: 0, isPersonal: false };
const termsWith = (changes = {}) => ({
  privacy: noise,
  isEnrolled: false,
  sharesPersons: false,
  hasDataset: true,
  origin,
  ...changes,
});
const weaker = { privacy: { ...noise, noiseMultiplier: 1 } };
const encoding = { columns: null, outputs: ['no', 'yes'], features: [1], targets: null };

function nodeWith(role: string, { terms = {}, data = {}, compression = null } = {}) {
  return new TrainingProvenance({
    role,
    section: { compression },
    warnings: [],
    terms: termsWith(terms),
    hasState: false,
    latest: { round: 3, model: 'm3' },
    encoding: { ...encoding, ...data },
    stored: { periods: [{ terms: termsWith(terms), since: 'm0' }] },
  });
}

const topK = (keep: number) => ({ compression: { name: 'top-k', keep } });
const inSteps = (changes = {}) => ({ terms: { countsSteps: true, ...changes } });

it.each([
  ['the same settings', true, topK(0.1), topK(0.1)],
  ['other classes', false, {}, { data: { outputs: ['no', 'maybe'] } }],
  ['classes in another order', false, {}, { data: { outputs: ['yes', 'no'] } }],
  ['another scaling', false, {}, { data: { features: [2] } }],
  ['another share of top-k', false, topK(0.1), topK(0.2)],
  ['no noise', false, {}, { terms: { privacy: null } }],
  ['another mechanism', false, {}, { terms: { privacy: { ...noise, mechanism: 'dp-fedavg' } } }],
  ['less noise', true, {}, { terms: weaker }],
  ['noise that nobody has promised', true, { terms: { privacy: null } }, {}],
  ['the same noise without a committee', true, inSteps(), inSteps()],
  ['less noise without a committee', false, inSteps(), inSteps(weaker)],
  [
    'personal first weights without a committee',
    false,
    inSteps(),
    inSteps({ origin: { ...origin, isPersonal: true } }),
  ],
])(
  'if a worker has %s, that it and its aggregator accept each other is %s',
  (_, isAccepted, ofAggregator, ofWorker) => {
    const [aggregator, worker] = [nodeWith('aggregator', ofAggregator), nodeWith('worker', ofWorker)];
    expect(aggregator.hear('worker-00', worker.statement()).isAccepted).toBe(isAccepted);
    expect(worker.hear('aggregator-00', aggregator.statement()).isAccepted).toBe(isAccepted);
  },
);

it("a worker's weaker noise counts for the models after the latest, and for all once it is heard at another model", () => {
  const aggregator = nodeWith('aggregator');
  const statement = nodeWith('worker', { terms: weaker }).statement();
  aggregator.advance(4, 'm4');
  aggregator.advance(2, 'm2');
  expect(aggregator.hear('worker-00', statement)).toMatchObject({
    isNews: true,
    warnings: [expect.stringContaining('weaker')],
  });
  expect(aggregator.stored().periods).toEqual([
    { terms: termsWith(), since: 'm0' },
    { terms: termsWith(weaker), since: 'm4' },
  ]);
  aggregator.advance(5, 'm5');
  expect(aggregator.hear('worker-00', statement).isNews).toBe(false);
  expect(aggregator.stored().periods[1].since).toBe('');
});

it.each([
  ['worker-00', 2],
  ['aggregator-01', 2],
  ['client-00', 1],
])('if %s states no terms, they count as unknown only if it contributes to the model', (peer, count) => {
  const aggregator = nodeWith('aggregator');
  aggregator.hear(peer, undefined);
  expect(aggregator.stored().periods.map(({ terms }) => terms)).toEqual([termsWith(), null].slice(0, count));
});

it('a worker remembers that an aggregator has trained under other settings, also after it hears another', () => {
  const worker = nodeWith('worker');
  const same = nodeWith('aggregator').statement();
  const mixed = { ...same, periods: [...same.periods, { terms: termsWith(weaker), since: 'm1' }] };
  const found = [same, mixed, same].map((statement) => {
    worker.hear('aggregator-00', statement);
    return worker.hasOtherSettings;
  });
  expect(found).toEqual([false, true, true]);
});
