/** What a hunt with `as: any` says of a rule's worst case, in each kind of hunt. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../src/actors/systems.ts';
import { Hunts } from '../../../src/explorer/hunts.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patiently } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

function writeProject(training: object, entry: object, expectations: object[]): string {
  const folder = temporaryFolder();
  copyFileSync(join(import.meta.dirname, '../../actors/learning/own-roles/rows.csv'), join(folder, 'rows.csv'));
  const scenario = {
    name: 'attacked',
    nodes: { bootstrap: 1, aggregator: 1, worker: 7, client: 1 },
    training: { dataset: 'csv:rows.csv', model: 'softmax', rounds: 3, ...training },
    wrap: { worker: { count: 2, as: 'any', ...entry } },
    expect: expectations,
  };
  writeFileSync(join(folder, 'attacked.yaml'), JSON.stringify(scenario));
  return folder;
}

async function hunt(training: object, flags: string[], entry = {}) {
  const folder = writeProject(training, entry, [{ eventually: 'training finished' }]);
  const words = ['hunt', 'attacked.yaml', ...flags, '--jobs', '1', '--out', 'out', '--junit', 'out/junit.xml'];
  const { stdout, stderr, exitCode } = await orreryHere(words, {
    folder,
    environment: { GITHUB_ACTIONS: 'true' },
  });
  const read = (name: string) => readFileSync(join(folder, 'out', name), 'utf8');
  return {
    exitCode,
    text: stdout.replaceAll(/\s+/gu, ' '),
    json: JSON.parse(read('hunt.json')),
    page: read('report.html'),
    junit: read('junit.xml'),
    annotation: /^::error.*/mu.exec(stderr)?.[0],
  };
}

const oneSeed = ['--seeds', '1'];

test.each([[oneSeed], [['--search', 'guided', '--runs', '1']]])(
  'the summary, the result line, the JSON and the page of %j have the same κ',
  async (flags) => {
    const { text, json, page } = await hunt({ aggregate: 'median', byzantine: 2 }, flags);
    expect(json.kappa).toBeGreaterThan(0.6);
    expect(json.kappa).toBeLessThan(11);
    expect(text).toContain(` kappa=${json.kappa} `);
    for (const shown of [text, page]) expect(shown).toContain(`κ is at least ${json.kappa} for the median`);
  },
);

test.each([[oneSeed], [[...oneSeed, '--verbose']], [['--search', 'guided', '--runs', '1']]])(
  'a hunt with %j that finds no bound has found a failure, although no run failed',
  async (flags) => {
    const { exitCode, text, json, page, junit, annotation } = await hunt(
      { aggregate: 'trimmed-mean', byzantine: 0 },
      flags,
    );
    expect(exitCode).toBe(20);
    expect(json).toMatchObject({ hunt: 'found', kappa: 'unbounded', failed: 0, distinct: 1 });
    expect(text).toMatch(/hunt=found .* failed=0 distinct=1 .*kappa=unbounded/u);
    expect(text).toContain('The attack worst-case plays this flaw');
    expect(junit).toContain('failures="1"');
    for (const shown of [text, page, junit, annotation, JSON.stringify(json.scenarios[0].failures)]) {
      expect(shown).toContain('the rule is robust');
      expect(shown).toContain('npx orrery hunt attacked.yaml --seeds 1');
    }
  },
);

test('a hunt of the explorer lists a rule without a bound, with its command', async () => {
  const training = { aggregate: 'trimmed-mean', byzantine: 0 };
  const folder = writeProject(training, {}, [{ eventually: 'training finished' }]);
  const hunts = new Hunts(folder, { systems, dataFolder: undefined });
  const { hunt: id } = await hunts.start({ file: 'attacked.yaml', seeds: '1' });
  await expect.poll(() => hunts.get(id).state, patiently).toBe('ended');
  expect(hunts.get(id).scenarios[0]!.failures).toMatchObject([
    { property: 'the rule is robust', runs: 0, command: expect.stringContaining('attacked.yaml --seeds 1') },
  ]);
});

test.each(['dnc', 'trimmed-mean'])('a hunt finds a small κ for the bare rule %s', async (aggregate) => {
  const { exitCode, json } = await hunt({ aggregate }, oneSeed);
  expect([exitCode, json.hunt]).toEqual([0, 'clean']);
  expect(json.kappa).toBeLessThan(11);
});

test('a rule that is bounded by a length gets the number of its real rounds', async () => {
  const { text, json } = await hunt({ aggregate: 'average', preAggregate: 'arc', byzantine: 2 }, oneSeed);
  const { boundedBy, realKappa, drawnKappa } = json.scenarios[0].worstCase;
  expect([boundedBy, json.kappa]).toEqual(['length', realKappa]);
  expect(drawnKappa).toBeGreaterThan(100 * realKappa);
  expect(text).toContain('bounded by the length of the updates');
});

test('a hunt with one named attack makes no search', async () => {
  const { text, json } = await hunt({}, oneSeed, { as: 'zero' });
  expect([text.includes('kappa='), json.kappa]).toEqual([false, undefined]);
});

test('shrinking shortens the moves of a plan, and drops the parts that no attacker plays', async () => {
  const parts = [2, 1].map((attackers) => ({ attackers, start: 'mean', along: { mean: -300 * attackers } }));
  const entry = { count: 3, as: 'worst-case', plan: { placement: 'first', parts } };
  const folder = writeProject({}, entry, [{ atEnd: { accuracy: '>= 0.5' } }]);
  await orreryHere(['shrink', 'attacked.yaml', '--out', 'small.yaml'], { folder });
  const { plan } = parse(readFileSync(join(folder, 'small.yaml'), 'utf8')).wrap.worker;
  expect(plan.parts).toEqual([{ attackers: 1, start: 'mean', along: { mean: expect.any(Number) } }]);
  expect(plan.parts[0].along.mean).toBeGreaterThan(-100);
});
