/** A coordinator and workers on a real PostgreSQL. Runs are pretended, so that it is quick. */
import { beforeAll, describe, expect, it } from 'vitest';
import { planScenario } from '../../../src/analysis/hunt/plan.ts';
import type { HuntScenario } from '../../../src/analysis/hunt/work.ts';
import type { TakenBatch } from '../../../src/analysis/queue/batch-queue.ts';
import { batchesOf } from '../../../src/analysis/queue/batch.ts';
import { Coordinator, type CoordinatorOptions } from '../../../src/analysis/queue/coordinator.ts';
import { queuedWork } from '../../../src/analysis/queue/served-work.ts';
import { Worker, type WorkerOptions } from '../../../src/analysis/queue/worker.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { postgresMissing } from '../../support/postgres-server.ts';
import { LinkedServer } from './linked-server.ts';
import { code, entryOf, folder, pretendToMake, serving, sourceOf, work } from './queue-parts.ts';

const server = new LinkedServer();
const { signal } = new AbortController();
let scenario: HuntScenario;

beforeAll(async () => {
  const planned = await planScenario(`${folder}/examples/ring/lossy-ring.yaml`, {
    ...serving,
    overrides: [],
    seeds: [1],
  });
  if (planned.kind === 'planned') ({ scenario } = planned);
});

function workerWith(options: Pick<WorkerOptions, 'makeRuns'> & Partial<WorkerOptions>): Worker {
  const { queue, results, patience } = server.link;
  return new Worker({
    queue,
    results,
    patience,
    serving,
    signal,
    worker: 'a worker',
    keep: async () => {},
    recall: () => undefined,
    idleMsMax: 0,
    timeMsBudget: Infinity,
    tell: server.tell,
    ...options,
  });
}

function hunt(
  seeds: readonly number[],
  entries: LedgerEntry[],
  options: Partial<CoordinatorOptions> = {},
): Promise<void> {
  const { queue, results, patience } = server.link;
  const sink = { ended: async (entry: LedgerEntry) => void entries.push(entry) };
  return new Coordinator({ code, scenarios: [scenario] }, sourceOf(seeds), sink, {
    queue,
    results,
    patience,
    folder,
    signal,
    seedsPerBatch: 7,
    takeOverAfterSeconds: 10,
    repeats: false,
    isTimeUp: () => false,
    tell: server.tell,
    ...options,
  }).run();
}

const bySeed = (entries: readonly LedgerEntry[]): LedgerEntry[] => entries.toSorted((a, b) => a.seed - b.seed);

describe.skipIf(postgresMissing !== undefined)('a hunt (needs PostgreSQL)', () => {
  it('with two workers has each run once, none is made twice, and the same hunt finds all of them there', async () => {
    const seeds = Array.from({ length: 60 }, (_, index) => index + 1);
    const entries: LedgerEntry[] = [];
    const made: number[] = [];
    const over = new AbortController();
    const makeRuns = pretendToMake((seed) => void made.push(seed));
    const workers = [1, 2].map(() => workerWith({ makeRuns, idleMsMax: Infinity, signal: over.signal }).run());
    await hunt(seeds, entries);
    over.abort();
    expect(bySeed(entries)).toEqual(seeds.map((seed) => entryOf(scenario.digest, seed)));
    expect(made.toSorted((a, b) => a - b)).toEqual(seeds);
    const ends = await Promise.all(workers);
    expect(ends.reduce((sum, { runs }) => sum + runs, 0)).toBe(seeds.length);
    const again: LedgerEntry[] = [];
    await hunt(seeds, again);
    expect(bySeed(again).map(({ seed }) => seed)).toEqual(seeds);
  });

  it('made a second time with other traces hears of the alarms', async () => {
    const seeds = [301, 302, 303];
    for (const seed of seeds) await server.link.results.write(entryOf(scenario.digest, seed), 'the first time');
    const entries: LedgerEntry[] = [];
    const over = new AbortController();
    const worker = workerWith({
      makeRuns: pretendToMake(() => {}, 'b'),
      idleMsMax: Infinity,
      signal: over.signal,
    }).run();
    await hunt(seeds, entries, { repeats: true });
    over.abort();
    await worker;
    expect(bySeed(entries)).toEqual(seeds.map((seed) => entryOf(scenario.digest, seed, 'b')));
    // The same hunt without repeats hears of them as well, as its results are in doubt.
    const plain: LedgerEntry[] = [];
    await hunt(seeds, plain);
    const heard = plain.map(({ seed, trace }) => `${seed} ${trace![0]}`).sort();
    expect(heard).toEqual(['301 a', '301 b', '302 a', '302 b', '303 a', '303 b']);
  });

  it('whose time is up takes back what nobody has begun', async () => {
    let looks = 0;
    await hunt([901, 902], [], { isTimeUp: () => (looks += 1) > 2 });
    expect(looks).toBeGreaterThan(2);
    expect(await server.link.queue.take([])).toBeUndefined();
  });
});

describe.skipIf(postgresMissing !== undefined)('a worker (needs PostgreSQL)', () => {
  it('leaves work alone that this machine cannot make', async () => {
    const { queue } = server.link;
    const [batch] = batchesOf({ ...work, text: 'name: a' }, [1], { repeats: false, seedsPerBatch: 1 });
    const ids = await queue.send([batch!], 10);
    const said = server.told.length;
    expect(await workerWith({ makeRuns: pretendToMake(() => {}) }).run()).toMatchObject({ runs: 0 });
    const words = /^a-story cannot be made here: .*; its batches are left for other workers\.$/u;
    expect(server.told.slice(said)).toEqual([expect.stringMatching(words)]);
    expect(await queue.take([])).toMatchObject({ attempt: 1 });
    await queue.forget(ids);
  });

  it('delivers what its ledger has from before, instead of making it', async () => {
    const { queue, results } = server.link;
    const [batch] = batchesOf(queuedWork(code, scenario, folder), [501, 502], { repeats: false, seedsPerBatch: 2 });
    const ids = await queue.send([batch!], 10);
    const made: number[] = [];
    const recall: WorkerOptions['recall'] = (_, digest, seed) => (seed === 501 ? entryOf(digest, seed) : undefined);
    const ended = await workerWith({ makeRuns: pretendToMake((seed) => void made.push(seed)), recall }).run();
    expect({ ended, made }).toEqual({ ended: { batches: 1, runs: 1, undelivered: 0 }, made: [502] });
    expect(await results.known({ code, scenario: scenario.digest }, [501, 502])).toEqual(new Set([501, 502]));
    expect([...(await queue.states(ids)).values()]).toEqual(['completed']);
  });

  it('that is ended gives back what it has not begun', async () => {
    const { queue } = server.link;
    const [batch] = batchesOf(queuedWork(code, scenario, folder), [601, 602], { repeats: false, seedsPerBatch: 2 });
    const ids = await queue.send([batch!], 10);
    const over = new AbortController();
    const ended = await workerWith({ makeRuns: pretendToMake(() => over.abort()), signal: over.signal }).run();
    expect(ended.runs).toBe(1);
    const left = (await queue.take([])) as TakenBatch;
    expect(left).toMatchObject({ id: ids[0], attempt: 1 });
    await queue.forget(ids);
  });
});
