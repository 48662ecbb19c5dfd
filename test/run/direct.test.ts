/** How a direct run is judged, how it ends, and what it keeps. direct-model.test.ts compares it with the simulator. */
import { expect, test } from 'vitest';
import { baselineOf } from '../../src/run/baseline.ts';
import { scenarioId } from '../../src/scenario/identity.ts';
import { hospitals, summarizeResult, TuningProject } from '../support/learning/direct-runs.ts';

const finished = { eventually: 'training finished' };

test.each([
  ['one model per round', { always: 'one model per round' }],
  ['a worker was suspected', { sometimes: 'a worker was suspected' }],
  ['a worker was suspected', { breaks: 'a worker was suspected' }],
  ['eventually accuracy >= 0 within 60.000000 s', { eventually: { accuracy: '>= 0', within: '60s' } }],
])('"%s" is named, and does not pass: %j', async (name, line) => {
  const { verdict, findings, evidence } = await new TuningProject().run('direct', { expect: [finished, line] });
  expect(verdict).toBe('vacuous');
  expect(findings).toMatchObject([{ property: name, message: expect.stringContaining('cannot judge') }]);
  expect(evidence.expectations.filter(({ isJudged }) => isJudged)).toMatchObject([{ name: 'training finished' }]);
});

test("a user's own invariant is not judged either", async () => {
  const project = new TuningProject();
  project.write(
    'prompt.ts',
    `import { satisfied } from 'orrery';
export const prompt = { name: 'rounds are prompt', kind: 'always', watches: ['round-closed'], start: () => null, observe: () => satisfied };`,
  );
  const { verdict, findings } = await project.run('direct', { properties: './prompt.ts' });
  expect([verdict, findings.map(({ property }) => property)]).toEqual(['vacuous', ['rounds are prompt']]);
});

test('bounds on measures are judged, also beside an expectation that is not', async () => {
  const project = new TuningProject();
  const judge = async (...lines) => (await project.run('direct', { expect: lines })).verdict;
  expect(await judge({ eventually: { accuracy: '>= 0.1', within: '2 rounds' } })).toBe('pass');
  expect(await judge({ atEnd: { loss: '<= 0' } }, { always: 'one model per round' })).toBe('fail');
});

test('a baseline is a direct run without the attackers', async () => {
  const project = new TuningProject();
  const words = {
    wrap: { worker: { count: 1, as: 'ipm', factor: 100 } },
    expect: [{ atEnd: { loss: '<= baseline' } }],
  };
  expect(baselineOf((await project.load('direct', words)).scenario)).toMatchObject({ world: 'direct', wrap: [] });
  const [direct, simulated] = [await project.run('direct', words), await project.run('sim', words)];
  expect(direct.verdict).toBe('fail');
  expect(direct.findings[0].message).toBe(simulated.findings[0].message);
});

test('the quorum decides whether a round closes without a refused update, as in the simulator', async () => {
  const project = new TuningProject();
  const run = (world, quorum) =>
    project.run(world, { training: { quorum }, wrap: { worker: { count: 1, as: 'non-finite' } } });
  expect((await run('direct', '70%')).outcome).toMatchObject({ rounds: 3, measures: { attendance: 3 } });
  const stuck = await run('direct', '100%');
  expect(stuck.listData('round-closed')).toEqual([]);
  expect(stuck.verdict).toBe((await run('sim', '100%')).verdict);
});

test('nodes that wait for ever end the run as stalled', async () => {
  // The workers ask to join before there is a leader, and never again.
  const { verdict, findings } = await new TuningProject().run('direct', { training: { retryAfter: 'off' } });
  expect(verdict).toBe('stalled');
  expect(findings.map(({ message }) => message).join()).toContain('client-00 had not finished');
});

test('an attacker can replay an update of many rounds ago', async () => {
  const project = new TuningProject();
  const words = { training: { rounds: 6 }, wrap: { worker: { count: 1, as: 'stale-replay', lag: 4 } } };
  const direct = await project.run('direct', words);
  expect(direct.summary.faultHits).toEqual({ 'wrap.worker': 2 });
  expect(summarizeResult(direct)).toEqual(summarizeResult(await project.run('sim', words)));
});

test('a ledger does not take a direct run for a simulated one', async () => {
  const project = new TuningProject();
  const idIn = async (world) => scenarioId((await project.load(world, {})).scenario, [], {});
  expect(await idIn('direct')).not.toBe(await idIn('sim'));
});

test.each([{}, { strategy: 'scaffold' }, { compression: 'int8' }])(
  'a site logs the true hashes of its updates, with %j',
  async (options) => {
    const project = new TuningProject();
    project.write('hospitals/east/policy.yaml', { personsMin: 2 });
    const listHashes = async (world) => {
      const { listData } = await project.run(world, { training: { ...hospitals, ...options } });
      return listData('site-released').flatMap(({ sha256 }) => sha256 ?? []);
    };
    const hashes = await listHashes('direct');
    expect(hashes).toHaveLength(3);
    expect(hashes).toEqual(await listHashes('sim'));
  },
);
