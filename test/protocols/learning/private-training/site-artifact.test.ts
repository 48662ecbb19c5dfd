/** The unit and the ε that an artifact states of sites. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, test } from 'vitest';
import { verifyArtifact } from '../../../../src/apps/learning/cli/privacy/artifacts.ts';
import type { PrivacySpending } from '../../../../src/authoring/protocols/results/artifacts.ts';
import { ownRolesArtifact } from '../../../../src/protocols/learning/own-roles/artifact.ts';
import { artifactOf } from '../../../../src/protocols/learning/private-training/artifact.ts';
import { epsilonOf } from '../../../../src/protocols/personal-data/budget.ts';

const charge = { noiseMultiplier: 4, samplingRate: 1, steps: 1 };
const privacy = { mechanism: 'dp-sgd', epsilon: 2, delta: 1e-5, clip: 1, ...charge };
const options = { privacy, dataset: 'sites', model: { name: 'softmax' }, seed: 7, start: null, train: null };
const finished = { job: 'wards', modelDigest: 'a'.repeat(64), round: 2, isSimulated: false, atUs: 0 };
const make = (spent: PrivacySpending) =>
  artifactOf(options as unknown as Parameters<typeof artifactOf>[0], { ...finished, spent });
const verify = (value: unknown): string => verifyArtifact({ where: 'artifact.json', value }, {}).join('\n');
const readSchema = (version: number): string => readFileSync(`schemas/artifact.v${version}.json`, 'utf8');

test.each([
  ['person', 'person', 1, 'for a person'],
  ['row', 'row', 2, 'for one row'],
] as const)('sites with the unit %s give an artifact for a %s, of version %d', (heard, unit, version, words) => {
  const artifact = make(heard === 'person' ? { isByPerson: true } : {});
  expect(artifact.guarantees).toMatchObject([{ unit }]);
  expect(new Ajv2020({ strict: true }).validate(JSON.parse(readSchema(version)), artifact)).toBe(true);
  expect(verify(artifact)).toContain(words);
});

test.each([true, false])('own roles: verify names the steps of the budget, and explains a row (%s)', (isByPerson) => {
  const run = { ...finished, mostOfOneNode: 0, spent: isByPerson ? { isByPerson } : {} };
  const words = verify(ownRolesArtifact.make(options, run as Parameters<typeof ownRolesArtifact.make>[1]).document);
  expect(words).toContain('(dp-sgd, a budget of 4 noisy steps) is intact');
  expect(words.includes('has not learned that every site names `person`')).toBe(!isByPerson);
  expect(verify(make({}))).toMatch(/\(dp-sgd, 2 rounds\) is intact(?!.*has not learned)/su);
});

test('version 2 is frozen, and its stored artifact is read', () => {
  expect(hash('sha256', readSchema(2))).toBe('f59e38f4873c6c65a83eafd4ebc6a8e2ac2840715f3880d2ff0b473a3d548c4f');
  expect(verify(JSON.parse(readFileSync('test/compatibility/stored/row-artifact.json', 'utf8')))).toContain('one row');
});

test.each([3, 9])('ε is that of the %d rounds that a site paid for, also beyond the budget', (mostPaid) => {
  const artifact = make({ stepsCharged: mostPaid, isByPerson: true });
  expect(artifact.epsilon).toBe(epsilonOf([{ ...charge, steps: mostPaid }], 1e-5));
  expect(artifact.budget > 2).toBe(mostPaid === 9);
  expect(verify(artifact)).toContain(`Recomputed from its ${mostPaid} steps`);
});

test('federated rounds that list their learners are counted, although no site has stated its steps', () => {
  const listing = { ...options, learners: { role: 'worker', count: 2 } };
  expect(artifactOf(listing as unknown as Parameters<typeof artifactOf>[0], finished).rounds).toBe(2);
});
