/**
 * `orrery replay` on live runs: every node did what its inputs ask for, and whatever was changed in a journal is named.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import type { JournalEntry } from '../../../src/live/node/host/journal-entry.ts';
import { readJournal } from '../../../src/live/node/storage/journal-reader.ts';
import { beginJournal, countLives, journalPath } from '../../../src/live/node/storage/journals.ts';
import { stepsOf } from '../../report/export/exported.ts';
import { command, liveRun } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const home = mkdtempSync(join(tmpdir(), 'orrery-live-'));
const stored = join(home, 'run');
beforeAll(async () => {
  const { ended } = await liveRun('memory', home);
  if (ended.exitCode !== 0) throw new Error(ended.words);
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** A copy of the run, to be changed. */
function copied(): string {
  const copy = join(temporaryFolder(), 'run');
  cpSync(stored, copy, { recursive: true });
  return copy;
}

/** Writes the journal of one life anew, with its entries changed. */
function rewrite(run: string, node: string, life: number, change: (entries: JournalEntry[]) => JournalEntry[]): void {
  const folder = join(run, 'nodes', node);
  const entries = [...readJournal(journalPath(folder, life))] as unknown as JournalEntry[];
  rmSync(journalPath(folder, life));
  const writer = beginJournal(folder, life, { fsync: false });
  for (const entry of change(entries)) writer.append(entry as unknown as Value);
  writer.close();
}

test('a run in one process replays, a killed life included', async () => {
  expect(['worker-00', 'worker-01'].map((node) => countLives(join(stored, 'nodes', node))).sort()).toEqual([1, 2]);
  const { exitCode, verdict, words } = await command('replay', stored);
  expect({ exitCode, words }).toEqual({ exitCode: 0, words: '' });
  expect(verdict).toMatchObject({ verdict: 'pass', world: 'memory' });
});

test('an export names who sent each message, though the steps of live nodes overlap', async () => {
  const steps = await stepsOf(stored);
  const sent = new Map(
    steps.flatMap(({ node, sent: frames }) => frames.map(({ frame, to }) => [frame, `${node} to ${to}`] as const)),
  );
  const arrivals = steps.filter(({ event }) => event.from !== undefined);
  expect(arrivals.length).toBeGreaterThan(20);
  expect(arrivals.map(({ cause }) => sent.get(cause?.frame ?? 0))).toEqual(
    arrivals.map(({ node, event }) => `${event.from} to ${node}`),
  );
});

test('a run of processes replays, one of which was killed by SIGKILL, and is re-created', async () => {
  const { run, scenario, ended } = await liveRun('tcp', temporaryFolder());
  expect(ended, ended.words).toMatchObject({ exitCode: 0, verdict: { faultHits: { 'lost-worker': 1 } } });
  const { exitCode, words, verdict } = await command('replay', run);
  expect({ exitCode, words }).toEqual({ exitCode: 0, words: '' });
  expect(verdict).toMatchObject({ world: 'tcp', trace: ended.verdict.trace });
  const { modelHash, events } = ended.verdict;
  const again = await command('run', scenario, '--from-journal', run, '--out', `${run}-again`, '--no-report');
  expect(again, again.words).toMatchObject({ exitCode: 0, verdict: { world: 'sim', modelHash, events } });
});

test('a changed byte is damage, and what stands behind it counts as unchecked', async () => {
  const run = copied();
  const file = journalPath(join(run, 'nodes', 'aggregator-00'), 0);
  const bytes = readFileSync(file);
  // The byte lies inside an entry: a changed length could look like an entry that a kill has cut off.
  bytes[bytes.indexOf('RoundOpened')]! ^= 1;
  writeFileSync(file, bytes);
  const { exitCode, words } = await command('replay', run);
  expect(exitCode, words).toBe(24);
  expect(words).toMatch(/aggregator-00, life 0: .*damaged/u);
});

test('a changed command is named by node, life, event and field, with both values', async () => {
  const run = copied();
  let event = 0;
  rewrite(run, 'aggregator-00', 0, (entries) => {
    const place = entries.findLastIndex((entry) => entry.entry === 'sent' && entry.message.kind === 'RoundOpened');
    event = (entries.slice(0, place).findLast((entry) => entry.entry === 'input') as { number: number }).number;
    const sent = entries[place] as Extract<JournalEntry, { entry: 'sent' }>;
    return entries.with(place, { ...sent, message: { ...sent.message, round: 7 } });
  });
  const { exitCode, words } = await command('replay', run);
  expect(exitCode, words).toBe(24);
  const difference = 'what it asks for differs in message.round: the journal has 7, and its inputs give 3';
  expect(words).toContain(`aggregator-00, life 0, input ${event}: ${difference}`);
});

test.each(['input', 'command'] as const)('a missing %s is named', async (kind) => {
  const run = copied();
  rewrite(run, 'client-00', 0, (entries) =>
    entries.toSpliced(
      entries.findLastIndex(({ entry }) => entry === kind),
      1,
    ),
  );
  const { exitCode, words } = await command('replay', run);
  expect(exitCode, words).toBe(24);
  expect(words).toContain('client-00, life 0, input');
});

test('a journal that lacks its end is told from one that a kill cut short', async () => {
  const run = copied();
  rewrite(run, 'client-00', 0, (entries) =>
    entries.slice(
      0,
      entries.findLastIndex(({ entry }) => entry === 'input'),
    ),
  );
  const { exitCode, words } = await command('replay', run);
  expect(exitCode, words).toBe(24);
  expect(words).toContain("client-00: the run's trace has an input at this place that no journal has");
});

test('a node without a journal is named, and a frame that nobody sent', async () => {
  const run = copied();
  rmSync(join(run, 'nodes', 'client-00'), { recursive: true });
  expect((await command('replay', run)).words).toContain('client-00 has no journal in nodes');
  const other = copied();
  rewrite(other, 'client-00', 0, (entries) => {
    const place = entries.findIndex((entry) => entry.entry === 'input' && entry.frame !== undefined);
    const input = entries[place] as Extract<JournalEntry, { entry: 'input' }>;
    return entries.with(place, { ...input, frame: { ...input.frame!, occurrence: 40 } });
  });
  const { exitCode, words } = await command('replay', other);
  expect(exitCode, words).toBe(24);
  expect(words).toMatch(/client-00, life 0, input \d+: it holds the frame ".* \/40", which no node sent/u);
});

test('another configuration than the one of the run is said in words', async () => {
  const run = copied();
  const roster = join(run, 'roster.json');
  writeFileSync(roster, readFileSync(roster, 'utf8').replace(/(worker-00","publicKey":")../u, '$1ff'));
  const { exitCode, words } = await command('replay', run);
  expect(exitCode, words).toBe(24);
  expect(words).toContain('its configuration does not match the scenario, data and roster');
  rmSync(roster);
  expect(await command('replay', run)).toMatchObject({
    exitCode: 2,
    words: expect.stringContaining('roster.json') as unknown,
  });
});
