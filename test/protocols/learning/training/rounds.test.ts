/** Selection, early stopping and what rounds carry: their words, tasks, ledger and promises. */
import { describe, expect, it } from 'vitest';
import { decode, encode, type Value, type ValueMap } from '../../../../src/kernel/codec.ts';
import type { TaskContext } from '../../../../src/kernel/node/tasks.ts';
import { satisfied, unmet, type Property } from '../../../../src/kernel/properties.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { fitReport } from '../../../../src/protocols/device-policy/rules.ts';
import { committeeLog, type CommitteeEntry } from '../../../../src/protocols/learning/round-commit/committee.ts';
import { applyEntry, firstLedger, quorumBaseOf } from '../../../../src/protocols/learning/round-commit/ledger.ts';
import type { CheckpointState, LogCommand } from '../../../../src/protocols/learning/round-commit/messages.ts';
import {
  noteTrialsTask,
  selectTask,
  type DrawnWorkers,
} from '../../../../src/protocols/learning/round-commit/selection-tasks.ts';
import {
  describeEarlyStop,
  progressAfter,
  type Best,
  type EarlyStopping,
} from '../../../../src/protocols/learning/training/early-stopping.ts';
import { finishedEarly, oneModelPerRound } from '../../../../src/protocols/learning/training/invariants.ts';
import { trainingSection } from '../../../../src/protocols/learning/training/options.ts';
import { workersPerRound } from '../../../../src/protocols/learning/training/participation.ts';
import {
  completeRoundsCountAll,
  countedUpdatesWereSent,
  replacementsSelected,
} from '../../../../src/protocols/learning/work-sharing/invariants.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const blobs = new BlobStore(sha256Node);
const context = {
  read: (blob: BlobRef) => blobs.get(blob),
  write: (bytes: Uint8Array) => blobs.put(bytes),
} as TaskContext;
const admitted = ['worker-00', 'worker-01', 'worker-02', 'worker-03'];
const files = new Map([
  ['a.csv', Buffer.from('worker,from,to\n0,0,2\n1,0,2\n2,1,2')],
  ['bad.csv', Buffer.from('a,b')],
]);
const prepared = (words: object): ValueMap =>
  decodeSection(
    trainingSection,
    { model: 'bowl', ...words },
    { bootstrap: 1, aggregator: 1, worker: 8, client: 1 },
    blobs,
    files,
  );

it.each<[object, string]>([
  [{ selection: {} }, 'how many train'],
  [{ selection: { fraction: '0%' } }, 'selects no worker'],
  [{ selection: { workers: 2, stragglerPenalty: 1 } }, 'add by: oort'],
  [{ selection: { availability: 'bad.csv' } }, 'bad.csv: no line names'],
  [{ selection: { workers: 2 }, aggregate: 'krum', byzantine: 1 }, 'rum'],
  [{ earlyStopping: {} }, 'a patience, a target or both'],
  [{ earlyStopping: { target: 0.9 } }, 'needs metric'],
  [{ earlyStopping: { metric: 'accuracy', target: 90 } }, 'between 0 and 1'],
])('refuses %j', (words, message) => expect(() => prepared(words)).toThrow(message));

it('a fraction is rounded up, and lies between the least number and all workers', () => {
  const selection = { by: 'random', fraction: 0.1, workers: 3 } as const;
  expect([2, 10, 41].map((count) => workersPerRound({ selection }, count))).toEqual([2, 3, 5]);
});

describe.each(['random', 'oort'])('a draw by %s', (by) => {
  const options = prepared({ selection: { by, workers: 3, availability: 'a.csv' } })['selection']!;
  const draw = (more: ValueMap = {}) =>
    selectTask.run(
      { options, seed: 1, round: 1, atUs: 0, admitted, earlier: null, wanted: 3, history: null, ...more },
      context,
    ) as DrawnWorkers;

  it('takes available workers, and adds to earlier draws', () => {
    expect(draw()).toMatchObject({ count: 2, added: 2, away: 1 });
    const later = draw({ earlier: draw().list, atUs: 1_500_000 });
    expect(later).toMatchObject({ count: 3, added: 1, away: 0 });
    expect(decode(context.read(later.list))).toEqual([['worker-00'], ['worker-01'], ['worker-02']]);
  });

  it('spares workers by their devices, and takes those that decline only for places that are left', () => {
    const sparing = prepared({ selection: { by, workers: 1, devices: {} } })['selection']!;
    const [fit, dear, low] = ['worker-00', 'worker-01', 'worker-02'];
    const devices = [
      { node: dear, device: { ...fitReport, isMetered: true } },
      { node: low, device: { ...fitReport, duty: 'declining' } },
    ];
    const drawn = (round: number, wanted: number) =>
      (
        decode(
          context.read(draw({ options: sparing, admitted: [fit, dear, low], devices, round, wanted }).list),
        ) as string[][]
      ).flat();
    const singles = Array.from({ length: 500 }, (_, round) => drawn(round + 1, 1)[0]);
    // The metered worker costs four times as much, so its chance is a fifth.
    expect(Math.abs(singles.filter((worker) => worker === dear).length - 100)).toBeLessThan(30);
    expect([singles.includes(low), drawn(1, 2), drawn(1, 3)]).toEqual([false, [fit, dear], [fit, dear, low]]);
  });

  it('is noted with the workers that did not deliver', () => {
    const input = { history: null, round: 1, selected: draw().list, trials: [['worker-01', 1, 7, 20]], waitedUs: 90 };
    const { history } = noteTrialsTask.run(input, context) as { history: BlobRef };
    expect(decode(context.read(history))).toMatchObject({
      trials: [
        ['worker-00', 1, 0, 90],
        ['worker-01', 1, 7, 20],
      ],
    });
    expect(noteTrialsTask.run({ ...input, history }, context)).not.toEqual({ history });
    expect(() => noteTrialsTask.run({ ...input, history: input.selected }, context)).toThrow('no table');
  });
});

it.each<[EarlyStopping, number[], string]>([
  [{ patience: 2 }, [5, 6, 4, 4, 5], 'the loss did not improve for 2 rounds'],
  [{ patience: 2, minDelta: 1 }, [5, 4.5, 4], 'the loss did not improve for 2 rounds'],
  [{ metric: 'accuracy', target: 0.9, patience: 1 }, [0.1, 0.8, 0.9], 'the accuracy reached its target of 0.9'],
])('%j ends after the last of %j', (options, scores, words) => {
  let best: Best | undefined;
  const ends = scores.map((score, index) => {
    const progress = progressAfter(options, best, index + 1, { accuracy: score, loss: score });
    best = progress.best;
    return progress.earlyEnd && describeEarlyStop(progress.earlyEnd, options);
  });
  expect(ends).toEqual([...scores.slice(1).map(() => undefined), words]);
});

describe('the ledger', () => {
  const blob: BlobRef = { blob: 'a'.repeat(64), bytes: 100_000_000 };
  const best = { metric: 'accuracy', round: 999_990, score: 0.123 } as const;
  const resumed = { round: 999_990, modelBefore: blob, carried: { state: blob, broadcast: blob, history: blob, best } };
  const selection = { round: 999_991, draw: 1, size: 2, count: 2, list: blob, atUs: 1e11 };
  const after = (ledger: CheckpointState, ...decrees: LogCommand[]): CheckpointState =>
    decrees.reduce(
      (one, decree) => applyEntry(one, { index: 1, term: 1, decree, model: blob } as CommitteeEntry),
      ledger,
    );
  const selected = after(
    firstLedger(),
    { kind: 'trainingBegun', model: { digest: blob.blob, bytes: blob.bytes }, resumed },
    { kind: 'workersAdmitted', workers: admitted, among: 4 },
    { kind: 'workersSelected', selection },
  );

  it('continues an earlier training, and takes each draw once', () => {
    expect(after(selected, { kind: 'workersSelected', selection: { ...selection, size: 3 } })).toMatchObject({
      ...resumed,
      selection,
    });
    expect(quorumBaseOf(selected)).toBe(2);
  });

  it.each([selected, after(selected, { kind: 'trainingStopped', reason: 'x'.repeat(512) })])(
    'fits a checkpoint, whole (%#)',
    (ledger) => {
      const full = { ...ledger, list: blob, earlyEnd: 'patience' } as const;
      const parts = committeeLog.split(full) as { header: ValueMap; rows: readonly Value[] };
      expect(encode(parts.header).length).toBeLessThan(950);
      expect(committeeLog.joined({ index: 1, term: 1 }, parts)).toEqual(full);
    },
  );
});

describe('promises', () => {
  type Said = readonly [kind: string, data: ValueMap, node?: string];
  function lastOf<State extends Value>(property: Property<State>, ...said: readonly Said[]): unknown {
    const state = property.start();
    const watched = said.filter(([kind]) => property.watches.includes(kind));
    return watched
      .map(([kind, data, node = 'aggregator-00'], at) => property.observe(state, observed(at, node, kind, data)))
      .at(-1);
  }
  const counting = (count: number): Said[] => [
    ...admitted.flatMap((worker): Said[] => [
      ['worker-admitted', { worker }],
      ['update-sent', { round: 1, update: 'u' }, worker],
    ]),
    ['workers-selected', { round: 1, draw: 1, workers: admitted.slice(0, 2) }],
    [
      'round-proposed',
      {
        round: 1,
        draw: 1,
        complete: true,
        updates: admitted.slice(0, count).map((worker) => ({ worker, update: 'u' })),
      },
    ],
  ];

  it('a complete round counts the selected workers, and no others', () => {
    expect(lastOf(countedUpdatesWereSent, ...counting(2))).toEqual(satisfied);
    expect(lastOf(completeRoundsCountAll, ...counting(2))).toEqual(satisfied);
    expect(JSON.stringify(lastOf(countedUpdatesWereSent, ...counting(3)))).toContain(
      'worker-02, which was not selected',
    );
    expect(JSON.stringify(lastOf(completeRoundsCountAll, ...counting(1)))).toContain('worker-01 is not in it');
  });

  it('a round has one state', () => {
    const closed = (blob: string): Said => [
      'round-closed',
      { round: 1, weights: 'w', carried: { state: { blob, bytes: 4 } } },
    ];
    expect(JSON.stringify(lastOf(oneModelPerRound, closed('a'), closed('b')))).toContain('round 1 has two models');
  });

  it('a first draw is no replacement, and a last round no early end', () => {
    expect([lastOf(replacementsSelected, ...counting(2)), lastOf(finishedEarly, ['training-finished', {}])]).toEqual([
      unmet,
      unmet,
    ]);
  });
});
