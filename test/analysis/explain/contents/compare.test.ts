/** What `why` and the pages say about the model of a broken law. Each of the four devices has a quarter of the rows. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { readStory } from '../../../../src/report/story/story-file.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { asked } from '../asked.ts';

const roles = join(import.meta.dirname, 'stand-in.ts');
const scenario = {
  name: 'stand-in',
  roles: { server: roles, device: roles },
  nodes: { server: 1, device: 4 },
  training: { dataset: 'csv:rows.csv', model: 'softmax', rounds: 5 },
  faults: [{ id: 'dies', at: '2900ms', kill: { ids: ['device-03'] } }],
  expect: [{ sometimes: 'round-finished' }, { always: 'no update counts twice in one sum' }],
};

function writeScenario(words = {}): string {
  const folder = temporaryFolder();
  copyFileSync(join(repositoryRoot, 'test/actors/learning/own-roles/rows.csv'), join(folder, 'rows.csv'));
  writeFileSync(join(folder, 'case.json'), JSON.stringify({ ...scenario, ...words }));
  return folder;
}

const ask = (words = {}, ...overrides: string[]) =>
  asked(relative(repositoryRoot, join(writeScenario(words), 'case.json')), overrides);

/** The words of a page, with one space between two cells. */
const readPage = (path: string): string =>
  readFileSync(path, 'utf8').replaceAll(/(?:<(script|style)\b.*?<\/\1>|<[^>]*>)+/gsu, ' ');

afterEach(() => void vi.unstubAllEnvs());

test('`why`, its JSON, the report and the page of a hunt show the model beside that without faults', async () => {
  vi.stubEnv('ORRERY_STORY_SECONDS', '600');
  const folder = writeScenario();
  const orrery = (line: string) => orreryHere(line.split(' '), { folder });
  await orrery('run case.json --out run');
  await orrery('hunt case.json --seeds 1 --jobs 1 --out hunt');
  for (const name of ['run', 'hunt']) {
    const page = readPage(join(folder, name, 'report.html'));
    expect(page).toContain('1..3 both runs 0.250 0.250 0.250 0.250 1.00 4 ≠ this run 0.500 0.250 0.250 0 1.00 without');
    expect(page).not.toContain('orrery-note');
  }

  const { stdout } = await orrery('why run');
  expect(stdout).toContain(`
The factor of each update in the merged model of round 4 at server-00
  round                  device-00  device-01  device-02  device-03   sum
  1..3   both runs           0.250      0.250      0.250      0.250  1.00
≠ 4      this run            0.500      0.250      0.250          0  1.00
         without faults      0.250      0.250      0.250      0.250  1.00

  time (s)`);
  expect(stdout).toContain('The scenario states this law under expect');
  const json = (await orrery('why run --json')).stdout;
  expect(JSON.parse(json).contents.rows[1]).toEqual({
    firstRound: 4,
    lastRound: 4,
    differingRounds: 1,
    factors: [0.5, 0.25, 0.25, 0, 1],
    withoutFaults: [0.25, 0.25, 0.25, 0.25, 1],
  });
  expect(stdout + json).not.toContain('orrery-note');
});

test('a robust rule and an attacker each make the factors inexact, and the table says so', async () => {
  const robust = await ask({}, 'training.aggregate=median');
  expect(robust.contents!.notes).toEqual([expect.stringContaining('A robust rule has no exact factors')]);
  const attacked = await ask({ wrap: { device: { who: '1..1', as: 'sign-flip' } } });
  expect(attacked.contents!.notes).toEqual([expect.stringMatching(/^Attackers .* not exact/u)]);
  expect(attacked.contents!.isCompared).toBe(true);
});

test('after an own job, the table has the factors of the newest round, and says that older ones are unknown', async () => {
  const { contents } = await ask({}, 'standin.shifts=true');
  expect(contents).toMatchObject({
    model: 'the merged model of round 4 at server-00',
    rows: [{ lastRound: 3 }, { firstRound: 4, factors: [0.5, 0.25, 0.25, 0, 1] }],
    notes: [expect.stringContaining('cannot follow the arithmetic of your own job')],
  });
});

test('a line names the update that was trained from an old model, and one that was counted late', async () => {
  const words = {
    faults: [],
    expect: [{ sometimes: 'round-finished' }, { always: 'updates are no staler than declared' }],
  };
  const { contents } = await ask(words, 'standin.trainsLate=device-01');
  expect(contents!.notes[0]).toBe('The update of device-01 in round 2 was trained from the first weights.');
  const late = await ask(words, 'standin.sendsLate=device-01');
  expect(late.contents!.notes[0]).toBe('The update of device-01 in round 1 was first counted in round 2.');
});

test('a law that is judged at the end gets the last delivered model', async () => {
  const words = {
    faults: [],
    expect: [{ sometimes: 'round-finished' }, { always: 'every learner is counted again after the faults' }],
  };
  const { contents } = await ask(words, 'standin.ignores=device-02', 'training.rounds=7');
  expect(contents).toMatchObject({
    model: 'the model of round 7 at server-00',
    rows: [{ firstRound: 1, lastRound: 7, factors: [0.5, 0.25, 0, 0.25, 1] }],
  });
});

test('a run without faults is compared with nothing, and another expectation has no table', async () => {
  const { contents } = await ask({ faults: [] }, 'standin.ignores=device-02');
  expect(contents).toMatchObject({
    isCompared: false,
    rows: [{ firstRound: 1, factors: [0.5, 0.25, 0, 0.25, 1], withoutFaults: null }],
    notes: ['This run has no faults, so there is nothing to compare.'],
  });
  const other = await ask({ faults: [], expect: [{ atEnd: { accuracy: '< 0.01' } }] });
  expect([other.finding.class, other.contents]).toEqual(['fail', undefined]);
});

test('a stored story opens with its table', () => {
  const [folder, path] = [temporaryFolder(), join(repositoryRoot, 'test/compatibility/stored/story-of-law.json')];
  copyFileSync(path, join(folder, 'story.json'));
  const { trace, story } = JSON.parse(readFileSync(path, 'utf8'));
  expect(story.contents.rows).toHaveLength(2);
  expect(readStory(folder, { verdict: 'fail', trace })).toEqual(story);
});
