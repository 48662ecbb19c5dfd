/** Artifacts, and the JSON Schemas of artifacts and consents. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { describe, expect, test } from 'vitest';
import { verifyArtifact } from '../../../src/apps/learning/cli/privacy/artifacts.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { recomputeEpsilon } from '../../../src/protocols/learning/private-training/artifact-steps.ts';
import {
  Artifact,
  artifactOf,
  artifactSchemaId,
  assumptionLines,
  contradictionIn,
  findVersion,
  trainingArtifact,
} from '../../../src/protocols/learning/private-training/artifact.ts';
import { roundsWithinBudget } from '../../../src/protocols/learning/private-training/round-costs.ts';
import { boundWords, epsilonOf } from '../../../src/protocols/personal-data/budget.ts';
import { Consent, consentSchemaId, grantConsent, revokeConsent } from '../../../src/protocols/personal-data/consent.ts';
import { hasOwnHash } from '../../../src/protocols/personal-data/documents.ts';
import { decodeStrictly } from '../../../src/scenario/text/schema-problems.ts';

type Options = Parameters<typeof artifactOf>[0];

const sha256 = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');
const sgd = { mechanism: 'dp-sgd', epsilon: 8, delta: 1e-5, clip: 1, noiseMultiplier: 4, samplingRate: 0.25, steps: 4 };
const fedAvg = { ...sgd, mechanism: 'dp-fedavg', steps: 1 };
const optionsOf = (privacy: object, more: object = {}): Options =>
  ({
    privacy,
    model: { name: 'softmax' },
    seed: 7,
    start: null,
    train: {},
    consent: { rows: 'enrolled' },
    secureAggregation: { colluders: 2 },
    ...more,
  }) as unknown as Options;
const finished = { job: 'clinic', modelDigest: 'a'.repeat(64), round: 3, isSimulated: false, atUs: 86_400e6 };
const loss = (samplingRate: number, noiseMultiplier: number, steps: number): number =>
  epsilonOf([{ samplingRate, noiseMultiplier, steps }], 1e-5);
const artifact = artifactOf(optionsOf(sgd), finished);

test('dp-sgd protects a person against everyone, with amplification', () => {
  expect(artifact).toMatchObject({
    private: true,
    epsilon: loss(0.25, 4, 12),
    guarantees: [{ observer: 'everyone', unit: 'person', amplified: true }],
    firstWeights: 'drawn',
    seedDigest: sha256('7'),
    createdAt: '1970-01-02T00:00:00Z',
  });
  expect([hasOwnHash(artifact), contradictionIn(artifact)]).toEqual([true, undefined]);
});

test('under dp-fedavg, sampling amplifies nothing against aggregators', () => {
  const { epsilon, guarantees } = artifactOf(optionsOf(fedAvg), finished);
  expect(epsilon).toBe(loss(1, 2, 3));
  expect(guarantees).toMatchObject([
    { observer: 'aggregators', unit: 'person', epsilon, amplified: false },
    { observer: 'aggregators', unit: 'worker', epsilon: loss(1, 4, 3), amplified: false },
    { observer: 'outsider', unit: 'worker', epsilon: loss(0.25, 4, 3), amplified: true },
  ]);
  expect(assumptionLines(guarantees).join()).toMatch(
    /at most 2 workers.*against an outsider: .*skipped rounds can betray/u,
  );
  expect(
    artifactOf(optionsOf({ ...fedAvg, samplingRate: 1 }, { consent: { rows: 'dealt' } }), finished).guarantees,
  ).toHaveLength(1);
});

test('a round that a worker paid twice counts twice, and no ε is above the budget', () => {
  const { document } = trainingArtifact.make(optionsOf(sgd) as unknown as ValueMap, { ...finished, mostOfOneNode: 4 });
  expect(document).toMatchObject({ rounds: 4, epsilon: loss(0.25, 4, 16) });
  const { privacy } = optionsOf({ ...fedAvg, epsilon: 1.5 });
  expect(artifactOf(optionsOf(privacy), finished).epsilon).toBe(1.5);
  expect([loss(1, 4, 2) <= 1.5, roundsWithinBudget(privacy, 1, 3), roundsWithinBudget(privacy, 1, 2)]).toEqual([
    true,
    2,
    2,
  ]);
});

test.each([
  ['dp-sgd', sgd, 12, loss(0.25, 4, 12)],
  ['dp-fedavg', fedAvg, 3, loss(1, 2, 3)],
  ['a budget that ends the training', { ...fedAvg, epsilon: 1.5 }, 3, loss(1, 2, 3)],
])('ε follows from the file alone, under %s', (_name, privacy, steps, epsilon) => {
  const made = artifactOf(optionsOf(privacy), { ...finished, orrery: '1.2.3' });
  expect(recomputeEpsilon(made)).toEqual({ kind: 'confirmed', steps, epsilon });
  expect(findVersion(made)).toBe('1.2.3');
  for (const guarantee of made.guarantees) {
    const figures = /steps = (\d+) .*noiseMultiplier = ([\d.]+) and samplingRate = ([\d.]+)/u.exec(
      guarantee.assumes.join(),
    )!;
    const [count, noiseMultiplier, samplingRate] = figures.slice(1).map(Number) as [number, number, number];
    expect(guarantee.epsilon).toBe(Math.min(made.budget, loss(samplingRate, noiseMultiplier, count)));
  }
});

test.each([
  ['steps cost', /"epsilon":[\d.]+/gu, '"epsilon":0.5'],
  ['steps cost', 'steps = 12', 'steps = 24'],
  ['steps cost', 'steps = 12', 'steps = 300000000000'],
  ['steps cost', '"delta":0.00001', '"delta":1e-9'],
  ['no multiple', 'steps = 12', 'steps = 0'],
  ['no multiple', '"rounds":3', '"rounds":24'],
  ['do not fit', '"noiseMultiplier":4', '"noiseMultiplier":1'],
  ['do not fit', /(noiseMultiplier(?:":| = ))4/gu, '$10.001'],
])('recomputing says "%s" of %s as %s', (reason, stated, edited) => {
  const forged = JSON.parse(JSON.stringify(artifact).replace(stated, edited));
  expect(recomputeEpsilon(forged)).toEqual({ kind: 'contradicted', reason: expect.stringContaining(reason) });
});

test('recomputing reads the figures of the steps, whatever the words between them', () => {
  const text = JSON.stringify(artifact).replace(
    'of the Gaussian mechanism, with noiseMultiplier = 4',
    'at noiseMultiplier = 4.0',
  );
  expect(text).toContain('= 4.0 ');
  expect(recomputeEpsilon(JSON.parse(text))).toEqual({ kind: 'confirmed', steps: 12, epsilon: loss(0.25, 4, 12) });
});

test('verify prints the cost of the steps, and the budget if that is less', () => {
  const wordsOf = (value: object): string => verifyArtifact({ where: 'artifact.json', value }, {}).join('\n');
  const stopped = artifactOf(optionsOf({ ...fedAvg, epsilon: 1.5 }), finished);

  expect(wordsOf(stopped)).toContain(`3 steps: ${boundWords(loss(1, 2, 3))}. The stated ε ≤ 1.5 is its budget`);
  expect(wordsOf(artifact)).toContain(`12 steps: ${boundWords(loss(0.25, 4, 12))}.\n`);
});

const start = { blob: 'b'.repeat(64) };

test.each([
  ['follows from its seed', optionsOf(sgd), true, {}],
  ['adds no noise', optionsOf({ ...sgd, mock: true }), false, { epsilon: null, noiseMultiplier: 0, guarantees: [] }],
  ['every node holds', optionsOf(sgd, { consent: { rows: 'dealt' } }), false, {}],
  [
    "earlier run's 2 rounds",
    optionsOf(sgd, { start, resumed: { round: 2 } }),
    false,
    { epsilon: null, guarantees: [], firstWeights: 'resumed' },
  ],
])('it is not private, and says "%s"', (words, options, isSimulated, fields) => {
  const made = artifactOf(options, { ...finished, isSimulated });
  expect(made).toMatchObject({ private: false, notPrivateBecause: [expect.stringContaining(words)], ...fields });
  expect([decodeStrictly(Artifact, made).kind, contradictionIn(made)]).toEqual(['decoded', undefined]);
});

test('given first weights take the place of the seed, and are assumed to be public', () => {
  const made = artifactOf(optionsOf(sgd, { start }), finished);
  expect(made).toMatchObject({ private: true, firstWeights: 'given', seedDigest: start.blob });
  expect(made.guarantees[0]!.assumes.join()).toContain('owe nothing to the protected rows');
});

test.each([
  { private: false },
  { epsilon: 0.1 },
  { noiseMultiplier: 0 },
  { budget: 0.1 },
  { epsilon: null, guarantees: [], noiseMultiplier: 0 },
  { guarantees: [{ ...artifact.guarantees[0]!, observer: 'outsider' as const }] },
])('%j is a contradiction', (fields) => {
  expect(contradictionIn({ ...artifact, ...fields })).toBeDefined();
});

const odd = [
  null,
  true,
  -1,
  0,
  1e-31,
  0.000_9,
  0.5,
  0.6,
  1,
  1.5,
  1e6 + 1,
  2 ** 53,
  [],
  [''],
  {},
  '',
  'x',
  'a b',
  'a'.repeat(63),
  'A'.repeat(64),
  'f'.repeat(64),
  'a'.repeat(129),
  'outsider',
  'worker',
  'given',
  'dp-fedavg',
  '2026-01-01',
  '2026-01-01T24:00:00Z',
  '2026-01-01T00:00:00Z\n',
  ...['1900-02-29', '2000-02-29', '2023-02-29', '2024-02-29', '2024-02-30', '2026-04-31', '2026-12-31'].map(
    (day) => `${day}T00:00:00Z`,
  ),
];

/** The document with one value, at any depth, replaced, removed or added. */
function changesOf(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return odd;
  if (Array.isArray(value)) return [...odd, ...(value.length === 0 ? [] : changesOf(value[0]).map((item) => [item]))];
  return [
    ...odd,
    { ...value, more: 1 },
    ...Object.entries(value).flatMap(([key, field]) => [
      Object.fromEntries(Object.entries(value).filter(([other]) => other !== key)),
      ...changesOf(field).map((changed) => ({ ...value, [key]: changed })),
    ]),
  ];
}

const retention = { from: '2026-01-01T00:00:00Z', until: '2027-01-01T00:00:00Z' };
const consent = revokeConsent(
  grantConsent({ subject: 'ada', dataProduct: 'scans', purpose: 'triage', retention }),
  retention.until,
);

describe.each([
  [
    'artifact',
    artifactSchemaId,
    Artifact,
    artifact,
    'f0410744270567a1dcd026bb810e3c85003fe88ac7225f67f2014659d4b86760',
  ],
  ['consent', consentSchemaId, Consent, consent, '561e348c65d31da02715eb154342c2aa86298c0c2f27562b719d971d0223275d'],
] as const)('schemas/%s.v1.json', (name, id, schema, document, digest) => {
  const text = readFileSync(new URL(`../../../schemas/${name}.v1.json`, import.meta.url), 'utf8');

  test('is frozen: a change needs a version 2 beside it', () => {
    expect([sha256(text), JSON.parse(text).$id]).toEqual([digest, id]);
  });

  test("accepts what Orrery's own schema accepts", () => {
    const validate = new Ajv2020({ strict: true }).compile(JSON.parse(text) as object);
    const corpus = [document, ...changesOf(document)];
    expect(corpus.filter((one) => validate(one) !== (decodeStrictly(schema, one).kind === 'decoded'))).toEqual([]);
    const valid = corpus.filter((one) => validate(one));
    expect([valid[0], valid.length > 30, corpus.length - valid.length > 300]).toEqual([document, true, true]);
  });
});
