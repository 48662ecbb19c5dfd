/** The skeleton of a run: what caused a step, what came before it, and what is forgotten. */
import { describe, expect, it } from 'vitest';
import { causalPast, directCauses } from '../../../src/analysis/explain/causal-past.ts';
import { StepLog } from '../../../src/analysis/explain/step-log.ts';
import type { InputEvent } from '../../../src/kernel/contract.ts';

const note = (log: StepLog, sequence: number, node: string, event: InputEvent, cause: number | null = null): void =>
  log.note(sequence, sequence * 10, node, { at: 0, mono: 0, dice: 0, event }, cause);

/** Two nodes: a-00 saves, tells b-00, dies and comes back; b-00 hears of it late. Steps are every third record. */
function story(): StepLog {
  const log = new StepLog();
  note(log, 0, 'a-00', { type: 'start', incarnation: 0 });
  note(log, 3, 'b-00', { type: 'start', incarnation: 0 });
  note(log, 6, 'a-00', { type: 'tick' }, 0);
  log.command(6, 'a-00', { type: 'save', key: 'vote', value: 1, ticket: 't1' });
  log.command(6, 'a-00', { type: 'compute', task: 'merge', key: 'r1', input: null });
  note(log, 9, 'a-00', { type: 'saved', key: 'vote', ticket: 't1' });
  note(log, 12, 'b-00', { type: 'Told', from: 'a-00', message: { kind: 'Told' } }, 9);
  note(log, 15, 'a-00', { type: 'computed', task: 'merge', key: 'r1', result: null });
  note(log, 18, 'a-00', { type: 'start', incarnation: 1 });
  note(log, 21, 'a-00', { type: 'restored', records: {}, damaged: [] });
  return log;
}

describe('the direct cause of a step', () => {
  it.each([
    [0, 'none', null, null],
    [6, 'timer', 0, 0],
    [9, 'save', 6, 6],
    [12, 'message', 9, 3],
    [15, 'task', 6, 9],
    [18, 'life', 15, null],
    [21, 'none', null, 18],
  ] as const)('of step %d is told by kind, with the step before it', (sequence, causedBy, cause, previous) => {
    expect(story().step(sequence)).toMatchObject({ sequence, at: sequence * 10, causedBy, cause, previous });
  });

  it('is not there for what is no step, and lookups by node find the last one', () => {
    const log = story();
    expect(log.step(7)).toBeUndefined();
    expect(log.lastUpTo(14)?.sequence).toBe(12);
    expect(log.lastUpTo(14, 'a-00')?.sequence).toBe(9);
    expect(log.lastUpTo(2, 'b-00')).toBeUndefined();
  });
});

describe('the causal past', () => {
  it('goes through messages, saves, tasks, program order and lives', () => {
    const log = story();
    const steps = Array.from({ length: log.size }, (_, place) => log.at(place));
    const past = (of: number): number[] => {
      const { lastSteps, size } = causalPast(log, [of]);
      const found = steps.filter(({ sequence, node }) => sequence <= (lastSteps.get(node) ?? -1));
      expect(found).toHaveLength(size);
      return found.map(({ sequence }) => sequence);
    };
    expect(past(12)).toEqual([0, 3, 6, 9, 12]);
    expect(past(21)).toEqual([0, 6, 9, 15, 18, 21]);
    expect(past(3)).toEqual([3]);
  });

  it('follows direct causes, and from what was restored to the start', () => {
    const log = story();
    expect([...directCauses(log, log.step(21)!, 10)].map(({ sequence }) => sequence)).toEqual([18, 15, 6, 0]);
    expect([...directCauses(log, log.step(12)!, 2)].map(({ sequence }) => sequence)).toEqual([9, 6]);
  });
});

describe('a long run', () => {
  it('forgets its oldest steps, says how many, and keeps the rest findable', () => {
    const log = new StepLog(100_000); // two chunks of 65,536
    const steps = 65_536 * 4 + 10;
    for (let step = 0; step < steps; step += 1) {
      note(log, step * 2, 'a-00', { type: 'tick' }, step === 0 ? null : (step - 1) * 2);
    }
    expect(log.forgotten).toBe(65_536 * 3);
    expect(log.size).toBe(65_536 + 10);
    expect(log.step(0)).toBeUndefined();
    expect(log.step(log.forgotten * 2)).toMatchObject({ sequence: log.forgotten * 2, cause: log.forgotten * 2 - 2 });
    expect(log.step((steps - 1) * 2)?.at).toBe((steps - 1) * 20);
    expect(causalPast(log, [(steps - 1) * 2]).size).toBe(log.size);
  });
});
