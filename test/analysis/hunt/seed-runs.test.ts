/** Which seeds a hunt runs, reuses and repeats, with a ledger in memory and written results. */
import { expect, test } from 'vitest';
import { runSeeds } from '../../../src/analysis/hunt/seed-runs.ts';
import { abortedFigures } from '../../../src/analysis/processes/lost.ts';

const makeEntry = (scenario, seed, figures) => ({
  scenario,
  seed,
  attempts: 2,
  verdict: 'pass',
  findings: [],
  virtualUs: 0,
  ...figures,
});
const [failed, crashed, lost] = ['fail', 'crash', 'lost'].map((verdict) => ({ verdict }));

/** `stored` and `results` have figures by runs such as `a1`, which is seed 1 of the scenario `a`. Other runs pass. */
async function hunt({
  scenarios = { a: {} },
  seeds = [1, 2, 3, 4],
  stored = {},
  results = {},
  repeated = {},
  ...options
}) {
  const nameOf = ({ scenario, seed }) => `${scenario}${seed}`;
  const entries = new Map(
    Object.entries(stored).map(([name, figures]) => [name, makeEntry(name[0], Number(name[1]), figures)]),
  );
  const ledger = {
    find: (key) => entries.get(nameOf(key)),
    record: (entry) => entries.set(nameOf(entry), entry).get(nameOf(entry)),
  };
  const phases = [];
  const makeWork = async (plan, source, sink) => {
    const figures = phases.push([]) === 1 ? results : repeated;
    for (let work = await source.take(); work !== undefined; work = await source.take()) {
      for (const seed of work.seeds) {
        const { digest } = plan.scenarios[work.scenario];
        phases.at(-1).push(`${digest}${seed}`);
        await sink.ended(makeEntry(digest, seed, figures[`${digest}${seed}`]));
      }
    }
  };

  let failures;
  const conducted = await runSeeds(
    {
      code: '',
      seeds,
      scenarios: Object.entries(scenarios).map(([digest, parts]) => ({ digest, data: {}, ...parts })),
    },
    {
      jobs: 1,
      again: false,
      timeMsBudget: Infinity,
      signal: new AbortController().signal,
      ledger,
      makeWork,
      onProgress: (progress) => (failures = progress.failed),
      ...options,
    },
  );
  const reported = [];
  conducted.eachEntry((_, entry) => reported.push(`${nameOf(entry)} ${entry.verdict}`));
  return {
    ...conducted,
    runs: phases[0].join(' '),
    repeats: phases[1] ?? [],
    failures: Object.fromEntries(failures),
    reported,
  };
}

const project = { a: { isProject: true } };

test('a stored result is reused and counted, but not a lost run or the crash of a project', async () => {
  const stored = { a1: failed, a2: lost, a3: crashed };
  expect(await hunt({ stored })).toMatchObject({ runs: 'a2 a4', made: 2, known: 2, failures: { fail: 1, crash: 1 } });
  expect((await hunt({ stored, scenarios: project })).runs).toBe('a2 a3 a4');
  expect((await hunt({ stored, again: true })).runs).toBe('a1 a2 a3 a4');
});

test.each([
  ['a failure', { results: { a2: failed } }, 'a1 a2 a3 a4'],
  ['the first failure', { results: { a1: { verdict: 'vacuous' }, a2: failed }, stopsAtFailure: true }, 'a1 a2'],
  ['a stored first failure', { stored: { a3: failed }, stopsAtFailure: true }, ''],
  ['a crash', { results: { a1: crashed } }, 'a1 a2 a3 a4'],
  ['the crash of a project', { results: { a1: crashed }, scenarios: project }, 'a1'],
  ['three lost runs of a project', { results: { a1: lost, a2: lost, a3: lost }, scenarios: project }, 'a1 a2 a3'],
  ['a run without memory', { results: { a1: abortedFigures({ code: 'heap', message: '' }, 0) } }, 'a1 a2 a3 a4'],
  ['the end of another scenario', { results: { a1: crashed }, scenarios: { ...project, b: {} } }, 'a1 b1 b2 b3 b4'],
  ['a failed baseline', { scenarios: { a: { failedBaseline: makeEntry('a', 1, failed) }, b: {} } }, 'b1 b2 b3 b4'],
])('after %s, a hunt begins only the runs that are still of use', async (_, circumstances, runs) => {
  expect((await hunt(circumstances)).runs).toBe(runs);
});

test('a hunt that repeats runs reports no earlier result of a seed that it has not reached', async () => {
  const outcome = await hunt({
    stored: { a1: {}, a2: {} },
    results: { a1: failed },
    again: true,
    stopsAtFailure: true,
  });
  expect(outcome.reported).toEqual(['a1 fail']);
});

test('scenarios take turns of 64 seeds', async () => {
  const seeds = Array.from({ length: 65 }, (_, place) => place + 1);
  const { runs } = await hunt({ seeds, scenarios: { a: {}, b: {} } });
  expect(runs).toBe(
    [...['a', 'b'].flatMap((name) => seeds.slice(0, 64).map((seed) => name + seed)), 'a65', 'b65'].join(' '),
  );
});

test.each(['nondeterministic', 'lost'])(
  'a repeat that is %s fails a hunt whose first runs have passed',
  async (verdict) => {
    const outcome = await hunt({ seeds: [1], repeated: { a1: { verdict } } });
    expect(outcome).toMatchObject({
      repeats: ['a1'],
      repeated: 1,
      failures: { [verdict]: 1 },
      reported: [`a1 ${verdict}`],
    });
  },
);

test('a hunt without time says so, and reports no run that an earlier hunt has lost', async () => {
  const outcome = await hunt({ timeMsBudget: 0, stored: { a1: {}, a2: lost } });
  expect(outcome).toMatchObject({ runs: '', timeIsUp: true, interrupted: false, reported: ['a1 pass'] });
  expect(await hunt({ signal: AbortSignal.abort() })).toMatchObject({ runs: '', timeIsUp: false, interrupted: true });
});
