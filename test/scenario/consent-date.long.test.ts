/** A run judges the dates of consents by today or by `consent.date`, records that day, and repeats on any other day. */
import { afterEach, expect, test, vi } from 'vitest';
import { PrivateProject } from '../support/learning/private-project.ts';

afterEach(() => void vi.useRealTimers());

const setToday = (day: string): void => void vi.useFakeTimers({ toFake: ['Date'], now: new Date(`${day}T12:00:00Z`) });

/** The consents of 10 of 60 persons end with 2030, and those of 10 more with 2031. */
function makeTable(column: string): string {
  const rows = Array.from({ length: 60 }, (_, row) => {
    const year = row < 10 ? 2031 : row < 20 ? 2032 : 2099;
    return `${20 + row},${'ab'[row % 2]},${year}-01-01`;
  });
  return [`age,y,${column}`, ...rows].join('\n');
}

const sources = {
  'a data set': { dataset: 'csv:visits.csv' },
  'a data set whose rows are sealed': { dataset: 'csv:visits.csv', consent: { purpose: 'triage' } },
  sites: { dataset: 'sites', sites: { classes: ['a', 'b'], columns: { age: { mean: 50, deviation: 17 } } } },
};

function makeProject(source: object, column = 'consent_until') {
  const project = new PrivateProject();
  for (const file of ['visits.csv', 'sites/north/visits.csv']) project.write(file, makeTable(column));
  const scenario = {
    name: 'visits',
    nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 },
    training: { label: 'y', model: 'softmax', rounds: 1, ...source },
    expect: [{ eventually: 'training finished' }],
  };
  project.write('visits.yaml', JSON.stringify(scenario));

  const run = async (words: string, folder: string) => {
    const { exitCode, stderr: told } = await project.orrery(`${words} --no-report --out ${folder}`);
    expect(exitCode, told).toBe(0);
    const { trace, replay } = JSON.parse(project.read(`${folder}/verdict.json`));
    return { told, trace, replay, resolved: project.read(`${folder}/scenario.resolved.yaml`) };
  };
  return { project, run };
}

test.for(Object.entries(sources))('a run on %s judges by today, and repeats a year later', async ([, source]) => {
  const { project, run } = makeProject(source);
  setToday('2031-06-01');
  const first = await run('run visits.yaml', 'first');
  expect(first.told).toContain('in 10 rows has lapsed by 2031-06-01');
  expect(first.resolved).toMatch(/date: "?2031-06-01/u);
  expect(first.replay).toContain('--set training.consent.date=2031-06-01');

  setToday('2032-06-01');
  await project.output('replay first');
  const printed = await run(first.replay.replace('npx orrery ', ''), 'printed');
  const stored = await run('run first/scenario.resolved.yaml', 'stored');
  expect([printed.trace, stored.trace]).toEqual([first.trace, first.trace]);
  expect((await run('run visits.yaml', 'later')).told).toContain('in 20 rows has lapsed by 2032-06-01');
});

test('a run whose table has no dates of consents is the same on any day', async () => {
  const { run } = makeProject(sources['a data set'], 'next_visit');
  setToday('2031-06-01');
  const first = await run('run visits.yaml', 'first');
  setToday('2032-06-01');
  const stated = await run('run visits.yaml --set training.consent.date=2040-01-01', 'stated');
  expect([(await run('run visits.yaml', 'later')).trace, stated.trace]).toEqual([first.trace, first.trace]);
  expect(first.resolved + first.replay).not.toContain('consent');
});

test.for(['visits.yaml', 'first/scenario.resolved.yaml'])(
  'a run of %s that resumes judges by its own day',
  async (file) => {
    const { run } = makeProject(sources['a data set']);
    setToday('2031-06-01');
    await run('run visits.yaml', 'first');
    setToday('2032-06-01');
    const resumed = await run(`run ${file} --resume first --set training.rounds=2`, 'resumed');
    expect(resumed.told).toContain('in 20 rows has lapsed by 2032-06-01');
    expect(resumed.resolved).toMatch(/date: "?2032-06-01/u);
  },
);

test('a day that the calendar lacks is refused', async () => {
  const { project } = makeProject(sources.sites);
  const refusal = await project.refusal('run visits.yaml --set training.consent.date=2031-02-30');
  expect(refusal).toMatch(/training\.consent\.date.*expected a day/u);
});
