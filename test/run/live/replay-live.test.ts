/** A replay notices when the journals of a live run end earlier or later than its trace. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { beginJournal, journalPath } from '../../../src/live/node/storage/journals.ts';
import { journaledNodes, mergedJournals, type PlacedEntry } from '../../../src/live/node/storage/merged-journals.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { openRunFolder } from '../../../src/run/folder/open.ts';
import { replayLive } from '../../../src/run/live/replay-live.ts';
import { loadAgain, type StoredScenario } from '../../../src/run/stored-scenario.ts';
import { systemsOnDemand } from '../../../src/scenario/systems-on-demand.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolderOfFile } from '../../support/temporary-folder.ts';

const oneRound = `name: one-round
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }
training: { model: bowl, dimensions: 2, rounds: 1 }
membership: { retryAfter: 100ms }
expect:
  - eventually: training finished
`;

const home = temporaryFolderOfFile();
const run = join(home, 'run');
const nodes = join(run, 'nodes');
let scenario: StoredScenario;
let entries: PlacedEntry[];
/** The places of the inputs among the entries of all nodes. */
let inputs: number[];

beforeAll(async () => {
  const file = join(home, 'one-round.yaml');
  writeFileSync(file, oneRound);
  const { exitCode, words } = await command('run', file, '--world', 'memory', '--out', run, '--no-report');
  if (exitCode !== 0) throw new Error(words);
  scenario = await loadAgain({ path: run }, systemsOnDemand, undefined);
  entries = [...mergedJournals(nodes)];
  inputs = [...entries.keys()].filter((place) => entries[place]!.entry.entry === 'input');
});

/** Writes all journals anew with these entries, and replays the run. */
async function replayWith(kept: readonly PlacedEntry[]): Promise<{ verdict: string; messages: string[] }> {
  for (const node of journaledNodes(nodes)) {
    rmSync(journalPath(join(nodes, node), 0));
    const writer = beginJournal(join(nodes, node), 0, { fsync: false });
    for (const placed of kept) if (placed.node === node) writer.append(placed.entry as Value);
    writer.close();
  }
  const stored = openRunFolder(run, { sha256: sha256Node });
  const request = { signal: new AbortController().signal, onProgress() {}, replayLine: '', dataFolder: undefined };
  try {
    const { verdict } = await replayLive(stored, scenario, request, run);
    return { verdict: verdict.verdict, messages: verdict.findings.map(({ message }) => message) };
  } finally {
    stored.close();
  }
}

const nondeterministic = (words: string) => ({
  verdict: 'nondeterministic',
  messages: [expect.stringContaining(words)],
});

const lostInputAt = (place: number) =>
  nondeterministic(`${entries[place]!.node}: the run's trace has an input at this place that no journal has`);

test('whole journals replay', async () => {
  expect(await replayWith(entries)).toEqual({ verdict: 'pass', messages: [] });
});

test("journals that have lost the run's last inputs are noticed, be it one input or all", async () => {
  for (const place of [inputs.at(-1)!, inputs.at(-2)!, inputs[inputs.length >> 1]!, inputs[0]!]) {
    expect(await replayWith(entries.slice(0, place))).toEqual(lostInputAt(place));
  }
});

test('a journal that has lost its own last input is noticed, whichever node it belongs to', async () => {
  for (const node of journaledNodes(nodes)) {
    const last = inputs.findLast((place) => entries[place]!.node === node)!;
    const kept = entries.filter((placed, place) => placed.node !== node || place < last);
    expect(await replayWith(kept)).toEqual(lostInputAt(last));
  }
});

test('an input after the end of the trace is noticed', async () => {
  const surplus = entries[inputs.at(-1)!]!;
  expect(await replayWith([...entries, surplus])).toEqual(nondeterministic("the run's trace ends before it"));
});
