import { describe, expect, it } from 'vitest';
import { blobOf, modelNumber, roundCommand } from '../../../../src/apps/learning/models/round-commit/seat.ts';
import type { CommitteeEntry } from '../../../../src/protocols/learning/round-commit/committee.ts';
import {
  applyEntry,
  changedWorkers,
  countTakingPart,
  firstLedger,
  takesPart,
  takingPart,
} from '../../../../src/protocols/learning/round-commit/ledger.ts';
import type { CheckpointState, LogCommand } from '../../../../src/protocols/learning/round-commit/messages.ts';
import { workersMax } from '../../../../src/protocols/learning/round-commit/sizes.ts';

/** What decrees add up to, one entry each. */
const ledgerOf = (...decrees: readonly LogCommand[]) =>
  decrees.reduce((ledger, decree) => {
    const model = 'model' in decree ? blobOf(decree.model) : null;
    const index = ledger.index + 1;
    return applyEntry(ledger, {
      index,
      term: 1,
      decree,
      evidence: null,
      verified: true,
      stored: true,
      model,
      disputed: false,
    });
  }, firstLedger());

const begun = (model: number): LogCommand => ({ kind: 'trainingBegun', model: modelNumber(model) });
const admitted = (among: number, ...workers: string[]): LogCommand => ({ kind: 'workersAdmitted', workers, among });
const removed = (worker: string, reason: 'left' | 'equivocation' = 'left'): LogCommand => ({
  kind: 'workerRemoved',
  worker,
  reason,
});
const stopped = (reason: string): LogCommand => ({ kind: 'trainingStopped', reason });

describe('the ledger', () => {
  it('counts every entry, and begins once', () => {
    const ledger = ledgerOf({ kind: 'termBegun' }, begun(1), begun(2));
    expect(ledger).toMatchObject({ index: 3, term: 1, round: 0, model: blobOf(modelNumber(1)) });
  });

  it('closes rounds one after another, each once, and none before the training began', () => {
    const ledger = ledgerOf(begun(1), roundCommand(2, 1), roundCommand(3, 1), roundCommand(4, 3), roundCommand(5, 2));
    expect(ledger).toMatchObject({ round: 2, model: blobOf(modelNumber(5)), index: 5 });
    expect(ledgerOf(roundCommand(2, 1))).toMatchObject({ round: 0, model: null });
  });

  it('keeps workers in the order of admission, whoever goes', () => {
    const ledger = ledgerOf(
      admitted(2, 'worker-01', 'worker-00'),
      removed('worker-01'),
      admitted(3, 'worker-02', 'worker-00'),
    );
    expect(ledger.workers).toEqual([
      { worker: 'worker-01', among: 2, removed: 'left' },
      { worker: 'worker-00', among: 2, removed: '' },
      { worker: 'worker-02', among: 3, removed: '' },
    ]);
    expect(takingPart(ledger)).toEqual(['worker-00', 'worker-02']);
  });

  it('admits again who left, in its place, but nobody who was turned out', () => {
    const back = ledgerOf(admitted(1, 'worker-00'), removed('worker-00'), admitted(4, 'worker-00'));
    expect(back.workers).toEqual([{ worker: 'worker-00', among: 4, removed: '' }]);
    const out = ledgerOf(admitted(1, 'worker-00'), removed('worker-00', 'equivocation'), admitted(4, 'worker-00'));
    expect(takingPart(out)).toEqual([]);
    const twice = ledgerOf(admitted(1, 'worker-00'), removed('worker-00', 'equivocation'), removed('worker-00'));
    expect(twice.workers[0]!.removed).toBe('equivocation');
  });

  it('stays as it is once the training is stopped', () => {
    const ledger = ledgerOf(
      begun(1),
      stopped('a client asked'),
      roundCommand(2, 1),
      admitted(1, 'worker-00'),
      stopped('another'),
    );
    expect(ledger).toMatchObject({ round: 0, stopReason: 'a client asked', workers: [], index: 5 });
  });

  it('never has more workers than a checkpoint can name', () => {
    const names = Array.from({ length: workersMax + 3 }, (_, number) => `worker-${String(number).padStart(4, '0')}`);
    expect(ledgerOf(admitted(1, ...names)).workers).toHaveLength(workersMax);
  });
});

it('ledgers that branch from one another answer as their rows do', () => {
  const names = ['worker-00', 'worker-01', 'worker-02'];
  const decrees = names.flatMap((worker): LogCommand[] => [
    admitted(3, worker),
    { kind: 'workerRemoved', worker, reason: 'left' },
  ]);
  const explore = (path: readonly CheckpointState[]): void => {
    const ledger = path.at(-1)!;
    for (const decree of path.length > 4 ? [] : decrees) {
      explore([...path, applyEntry(ledger, { index: path.length, term: 1, decree, model: null } as CommitteeEntry)]);
    }
    const present = takingPart(ledger);
    expect([countTakingPart(ledger), names.filter((name) => takesPart(ledger, name))]).toEqual([
      present.length,
      present.toSorted(),
    ]);
    for (const earlier of path) {
      const changed = ledger.workers.filter(
        ({ worker }) => present.includes(worker) !== takingPart(earlier).includes(worker),
      );
      expect(changedWorkers(earlier, ledger)).toEqual(changed);
    }
  };
  explore([firstLedger()]);
});
