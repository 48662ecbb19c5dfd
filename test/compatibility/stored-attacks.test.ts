/** The optional keys that attacks on learning have added to a run's folder and to a hunt's evidence (stored/attacks). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { Evidence, findUnusedRule } from '../../src/analysis/results/evidence.ts';
import { describeResult, isTrainingResult } from '../../src/protocols/learning/result/description.ts';
import { tabulateAttacks } from '../../src/report/hunt/attacks.ts';
import { readMerges } from '../../src/report/merges-section.ts';
import { parseVerdictFile } from '../../src/run/folder/verdict-file.ts';

const stored = (file: string) => join(import.meta.dirname, 'stored', 'attacks', file);

test('a stored run keeps its late attack, and says that it was weakened', async () => {
  const { verdict } = parseVerdictFile(readFileSync(stored('verdict.json'), 'utf8'));
  expect(verdict.weakened).toMatchObject([{ attack: 'scaling', cause: 'clamped', times: 1 }]);
  const again = await runScenario(stored('scenario.resolved.yaml'));
  expect(again.scenario.wrap).toMatchObject([{ as: 'scaling', fromRound: 2 }]);
  expect(again.verdict).toBe(verdict.verdict);
});

test("a hunt's stored evidence keeps its attacks", () => {
  expect(Schema.decodeUnknownSync(Evidence)(JSON.parse(readFileSync(stored('evidence.json'), 'utf8')))).toMatchObject({
    attacks: [{ name: 'scaling', runs: 2, failedRuns: 0 }],
    weakened: [{ name: 'scaling (clamped)', runs: 2 }],
  });
});

test('it keeps the worst values of the bounded measures, and a rule that no role has applied', () => {
  const evidence = Schema.decodeUnknownSync(Evidence)(
    JSON.parse(readFileSync(stored('bounded-evidence.json'), 'utf8')),
  );
  expect(findUnusedRule(evidence)).toBe('median');
  expect(tabulateAttacks(evidence).columns).toContain('highest loss');
});

test('a stored merges.json keeps its rounds and its false rows, and belongs to one run', () => {
  const { trace } = JSON.parse(readFileSync(stored('merges.json'), 'utf8'));
  expect(readMerges(stored('.'), trace)).toMatchObject({
    rounds: [1, 2, 3].map((round) => ({ round, rule: 'mean', rows: { claimed: 68, held: 0, honest: 168 } })),
  });
  expect(readMerges(stored('.'), 'another trace')).toMatch(
    /^merges.json is damaged, of a later format or of another run/u,
  );
});

test('a stored metrics.json keeps its backdoor', () => {
  const result = JSON.parse(readFileSync(stored('backdoor-metrics.json'), 'utf8'));
  expect(isTrainingResult(result)).toBe(true);
  expect(describeResult(result).sentences).toContain(
    `With the backdoor's trigger (d = 8), 0.143 of 28 held-out rows of other classes become "fly".`,
  );
});

test("a stored checkpoint continues with its workers' momenta", async () => {
  const train = async (more: object) => {
    const training = { model: 'bowl', dimensions: 4, rounds: 3, workerMomentum: 0.5, quorum: '100%', ...more };
    const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
    const scenario = { name: 'momentum', nodes, training, expect: [{ eventually: 'training finished' }] };
    return (await runScenario(scenario, { folder: stored('.') })).measures['loss'];
  };
  expect(await train({ resume: 'momentum' })).toBe(await train({}));
});
