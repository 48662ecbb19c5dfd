/**
 * `--from-journal`: a live run happens again in the simulator, input by input, and goes on sensibly where it is edited.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import type { Input } from '../../../src/kernel/contract.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { countLives } from '../../../src/live/node/storage/journals.ts';
import { mergedJournals } from '../../../src/live/node/storage/merged-journals.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { openRunFolder } from '../../../src/run/folder/open.ts';
import { TracedInputs } from '../../../src/run/traced-input.ts';
import { command, liveRun, type Ended, type SmallLiveRun } from '../../support/live/live-run.ts';

const home = mkdtempSync(join(tmpdir(), 'orrery-live-'));
const again = join(home, 'again');
let live: SmallLiveRun;
let recreated: Ended;
beforeAll(async () => {
  live = await liveRun('memory', home);
  recreated = await command('run', live.scenario, '--from-journal', live.run, '--out', again, '--no-report');
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Keys are the simulator's own, and so are signatures; everything else has to be the same. */
function comparable({ event, ...stamp }: Input): Value {
  const signed = event['signed'] as { readonly signature: string } | undefined;
  return {
    ...stamp,
    event: signed === undefined ? event : { ...event, signed: { ...signed, signature: '' } },
  } as unknown as Value;
}

type Inputs = Record<NodeId, Value[]>;

function inputsOfLiveRun(): Inputs {
  const inputs: Inputs = {};
  for (const { node, entry } of mergedJournals(join(live.run, 'nodes'))) {
    if (entry.entry === 'input') (inputs[node] ??= []).push(comparable(entry.input));
  }
  return inputs;
}

function inputsOfTrace(folder: string): Inputs {
  const run = openRunFolder(folder, { sha256: sha256Node });
  const inputs: Inputs = {};
  const { reader } = run.trace!;
  const traced = new TracedInputs(reader.header);
  for (const record of reader.records()) {
    if (record.kind === 'input') (inputs[record.node] ??= []).push(comparable(traced.of(record)));
  }
  run.close();
  return inputs;
}

test('every node is given the same inputs in the same order, with the same clock and dice, and the model is the same', () => {
  expect(live.ended, live.ended.words).toMatchObject({ exitCode: 0 });
  expect(recreated, recreated.words).toMatchObject({
    exitCode: 0,
    verdict: { world: 'sim', faultHits: { 'lost-worker': 1 } },
  });
  expect(recreated.verdict.modelHash).toBe(live.ended.verdict.modelHash);
  const inputs = inputsOfLiveRun();
  expect(inputsOfTrace(again)).toEqual(inputs);
  const recorded = Object.values(inputs).flat().length;
  expect(recreated.verdict.recreation).toEqual({ recorded, recreated: recorded, unmatched: 0 });
});

test('it is an ordinary run of the simulator: its folder replays, and runs twice', async () => {
  const replayed = await command('replay', again);
  expect(replayed, replayed.words).toMatchObject({ exitCode: 0, verdict: { trace: recreated.verdict.trace } });
});

/** Runs the re-created scenario with more faults than it had. */
async function edited(...faults: readonly string[]): Promise<Ended> {
  const text = readFileSync(join(again, 'scenario.resolved.yaml'), 'utf8');
  const file = join(home, 'edited.yaml');
  const seen = text.replace('recording: ./recording', 'recording: ./again/recording');
  writeFileSync(file, seen.replace(/^faults:$/mu, ['faults:', ...faults.map((fault) => `  - ${fault}`)].join('\n')));
  return command('run', file, '--out', join(home, 'edited'), '--no-report');
}

test('one more death and one frame less: the others learn of it, and the training is finished all the same', async () => {
  const node = countLives(join(live.run, 'nodes', 'worker-00')) === 1 ? 'worker-00' : 'worker-01';
  const { exitCode, words, verdict } = await edited(
    `{ id: lost-update, at: 0s, frame: { identity: "${node}#0>aggregator-00 UpdateSubmitted round=1 /0", verdict: drop } }`,
    `{ id: one-more, at: round 2 + 1ms, kill: { ids: [${node}] }, restart: 200ms }`,
  );
  expect(exitCode, words).toBe(0);
  expect(verdict).toMatchObject({ faultHits: { 'lost-update': 1, 'one-more': 1 }, rounds: 3 });
  const { recorded, recreated: followed, unmatched } = verdict.recreation!;
  expect(followed).toBeLessThan(recorded);
  expect(followed + unmatched).toBe(verdict.events);
  const [before, after] = [
    inputsOfTrace(again)['aggregator-00']!,
    inputsOfTrace(join(home, 'edited'))['aggregator-00']!,
  ];
  expect(after.slice(0, 10)).toEqual(before.slice(0, 10));
  const heard = { event: expect.objectContaining({ type: 'linkDown', peer: node }) as unknown };
  expect(after).toContainEqual(expect.objectContaining(heard));
});

test('a fault that the scenario no longer has kills nobody', async () => {
  const calm = join(home, 'calm.yaml');
  const text = readFileSync(live.scenario, 'utf8');
  writeFileSync(
    calm,
    text.replace(/^faults:\n.*\n/mu, '').replace('a worker resumed from disk', 'a worker was suspected'),
  );
  const { verdict } = await command(
    'run',
    calm,
    '--from-journal',
    live.run,
    '--out',
    join(home, 'calm'),
    '--no-report',
  );
  expect(verdict).toMatchObject({ faultHits: {}, rounds: 3 });
});

test('what cannot be re-created is refused in one sentence', async () => {
  const from = (run: string, ...flags: readonly string[]) =>
    command('run', live.scenario, '--from-journal', run, ...flags);
  expect((await from(again)).words).toContain(
    'is not a live run: a simulated run is edited in its scenario.resolved.yaml',
  );
  expect((await from(live.run, '--world', 'tcp')).words).toContain('re-creates a run in the simulator');
  expect((await from(live.run, '--out', live.run)).words).toContain('names the live run itself');
  const damaged = join(home, 'damaged');
  cpSync(live.run, damaged, { recursive: true });
  rmSync(join(damaged, 'nodes', 'client-00'), { recursive: true });
  expect((await from(damaged)).words).toContain(
    'cannot be re-created, because it does not replay: client-00 has no journal',
  );
  const twice = await command('run', join(again, 'scenario.resolved.yaml'), '--from-journal', live.run);
  expect(twice).toMatchObject({
    exitCode: 2,
    words: expect.stringContaining('re-creates a live run already') as unknown,
  });
});

test('a scenario with warm starts is re-created from the cold, as it ran live', async () => {
  const flags = ['--set', 'warm={ until: 50ms, seed: 9 }', '--out', join(home, 'warm'), '--no-report'];
  const { verdict } = await command('run', live.scenario, '--from-journal', live.run, ...flags);
  expect(verdict.trace).toBe(recreated.verdict.trace);
});
