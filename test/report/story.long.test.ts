/** The story of a failure: what is stored, what pages claim, and what they show where there is none. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { h } from 'preact';
import { renderToStaticMarkup } from 'preact-render-to-string';
import { afterEach, expect, test, vi } from 'vitest';
import { addHuntStories } from '../../src/cli/failure-stories.ts';
import { allowStoryTime } from '../../src/cli/story-time.ts';
import { describeNeeds } from '../../src/report/story/need-words.ts';
import { readStory } from '../../src/report/story/story-file.ts';
import { StoryView } from '../../src/report/story/view.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { storm } from './recorded-runs.ts';

const lease = [join(repositoryRoot, 'examples/lease/lease.yaml'), '--seed', '5'];
const hasty = [...lease, '--set', 'lease.answer=beforeSaving'];
const needed = 'Needed (without it, nothing breaks): kill lease-keeper-00 (crash)';

const readReport = (folder: string, name = 'run'): string =>
  readFileSync(join(folder, name, 'report.html'), 'utf8').replaceAll(/<(script|style)\b.*?<\/\1>|<[^>]*>/gsu, '');

async function run(words: readonly string[], seconds: number, folder = temporaryFolder()) {
  vi.stubEnv('ORRERY_STORY_SECONDS', String(seconds));
  return { folder, ...(await orreryHere(['run', ...words, '--out', 'run'], { folder })) };
}

afterEach(() => void vi.unstubAllEnvs());

test('a failed run names the crash that it needs, on the terminal and in its report', async () => {
  const { folder, stderr } = await run(hasty, 600);
  expect(stderr.match(/FAIL/gu)).toHaveLength(1);
  expect(stderr).toContain(`cause:\n  ${needed}`);
  expect(readReport(folder)).toContain(needed);
  expect(readReport(folder)).toMatch(/stops it 50 ms after step \d;.*LOSES lease=9/u);
});

test('a run that was not repeated calls no fault needed, until `why` has shown it', async () => {
  const { folder } = await run(hasty, 0);
  expect(readReport(folder)).toContain('Faults, not yet tested whether needed: kill lease-keeper-00 (crash)');
  expect(readReport(folder)).not.toContain('Needed');
  await orreryHere(['why', 'run', '--seconds', '600'], { folder });
  await orreryHere(['why', 'run', '--seconds', '0'], { folder });
  expect(readReport(folder)).toContain(needed);
});

test.each([
  [undefined, 1, 10_000],
  [undefined, 300, 15_000],
  [undefined, 3_600, 30_000],
  [undefined, undefined, 30_000],
  ['90', 1, 90_000],
  ['0', 3_600, 0],
])('with ORRERY_STORY_SECONDS=%s, stories after a hunt of %s s get %i ms', (given, huntSeconds, limitMs) => {
  vi.stubEnv('ORRERY_STORY_SECONDS', given);
  expect(allowStoryTime(huntSeconds).limitMs).toBe(limitMs);
});

test.each([
  ['seeds', ['--seeds', '5..5', '--out', 'hunted'], 'hunted'],
  ['guided', ['--search', 'guided', '--runs', '2000'], 'hunts/lease'],
])('the page of a hunt (%s) has a sketch without a repetition, and `why` completes it', async (_, flags, name) => {
  const folder = temporaryFolder();
  const orrery = (...words: string[]) => orreryHere(words, { folder });
  // The second hunt has its failure from the ledger, or from the earlier find.
  for (const __ of [1, 2]) {
    await orrery('hunt', lease[0]!, ...hasty.slice(3), '--first', '--jobs', '1', ...flags);
    expect(readReport(folder, name)).toMatch(/What broke.*not yet tested.*kill lease-keeper-00.*sends LeaseLent/su);
    expect(readReport(folder, name)).not.toMatch(/Needed|LOSES/u);
  }

  const sketched = readReport(folder, name);
  // These other runs fail at the same event.
  for (const change of ['faults.0.id=other', 'name=other', 'lease.leases=19']) {
    expect((await orrery('why', ...hasty, '--set', change, '--seconds', '0')).stdout).toContain('why=told');
    expect(readReport(folder, name), change).toBe(sketched);
  }

  expect((await orrery('why', '--seconds', '600')).stderr).toContain('report.html now shows this story.');
  await orrery('why', '--seconds', '0');
  expect(readReport(folder, name)).toMatch(/Needed.*kill lease-keeper-00.*LOSES lease.*The hunt/su);
  expect(readReport(folder, name)).not.toContain('not yet tested');
});

test('`run` completes the page of the hunt that has found its failure', async () => {
  const folder = temporaryFolder();
  await orreryHere(['hunt', lease[0]!, ...hasty.slice(3), '--seeds', '5..5', '--out', 'hunted'], { folder });
  await run(hasty, 600, folder);
  expect(readReport(folder, 'hunted')).toContain(needed);
});

test('the sound twin has no story', async () => {
  const { folder, exitCode } = await run(lease, 600);
  expect([exitCode, existsSync(join(folder, 'run/story.json'))]).toEqual([0, false]);
});

test('a missed bound blames no bystander, and shows the learning curve before its steps', async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 's.yaml'),
    storm.replace('>= 0.3', '>= 0.999').replace(/ {2}- \{ id: nap.*?(?= {2}- \{ id: death)/su, ''),
  );
  await run(['s.yaml'], 600, folder);
  expect(readReport(folder)).toMatch(/(?:No fault is|Not) needed.*Learning curve.*Steps to the failure/su);
  expect(readReport(folder)).not.toMatch(/Needed|CREATES|computed learning/u);
});

test.each([
  ['a step did not end within 30 s', false],
  ['a step threw', true],
])('whether a hunt repeats "%s" for its story is %s, and no process stays', async (message, isRepeated) => {
  const project = new TrainerProject({ rounds: 1 });
  const digests = [{ page: 'report.html', failures: [{ verdict: 'crash', message, sketch: {} }] }];
  const failedRuns = [[{ path: join(project.folder, 'small.yaml'), overrides: [] }]];
  const time = { limitMs: 600_000, isGiven: true };
  await addHuntStories({ digests, failedRuns } as never, time, new AbortController().signal);
  expect(project.starts().length > 0).toBe(isRepeated);
  expect(project.leftBehind()).toEqual([]);
});

test.each([
  ['needed', 'fails otherwise', true, 'Needed (without it, the run fails in another way)'],
  ['needed', 'fails by other steps', true, 'Not needed, but it shapes the steps'],
  ['replaceable', 'fails alike', true, 'Needed, or another fault in its place'],
  ['spare', 'fails alike', true, 'No fault is needed'],
  ['spare', 'fails alike', false, 'Not needed if the rest stay'],
  ['untested', null, false, 'Faults, not yet tested whether needed'],
] as const)('a fault that is %s, where the run %s', (need, without, areEnough, heading) => {
  const lines = describeNeeds({ faults: [{ id: 'a', words: 'b', need, without }], areEnough, steps: [], notes: [] });
  expect(lines.map(([first]) => first)).toEqual([heading]);
});

test('a stored story opens, its texts stay text, and a spoiled one is ignored', () => {
  const text = readFileSync(join(repositoryRoot, 'test/compatibility/stored/story.json'), 'utf8');
  const { trace } = JSON.parse(text) as { trace: string };
  const folder = temporaryFolder();
  const read = (content: string | Buffer) => {
    writeFileSync(join(folder, 'story.json'), content);
    return readStory(folder, { verdict: 'fail', trace });
  };
  const page = renderToStaticMarkup(h(StoryView, { story: read(text.replaceAll('server-00', '<img src=x>'))! }));
  expect(page).toContain('kill &lt;img src=x>');
  expect(page).not.toContain('<img');
  for (const encoding of ['utf8', 'utf16le'] as const) {
    expect(read(Buffer.from(`\uFEFF${text}`, encoding))).toEqual(read(text));
  }

  const spoiled = ['', text.slice(0, 500), text.replace(trace, 'other'), text.replace('"format": 1', '"format": 2')];
  expect(spoiled.map(read)).toEqual(spoiled.map(() => undefined));
});
