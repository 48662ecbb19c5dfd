/** Coverage of intent: a watched role steps as the role does, and what it took adds up in any order. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { watchRole } from '../../src/authoring/actors/chart/watched.ts';
import type { RoleDefinition } from '../../src/authoring/actors/define.ts';
import { IntentTally, IntentWatch, type IntentSeen } from '../../src/host/intent.ts';
import { persistSnapshot, limitMicrosteps, startStep, step } from '../../src/host/step.ts';
import type { ChartSnapshot } from '../../src/host/stepper/stepper.ts';
import type { InputEvent } from '../../src/kernel/contract.ts';
import { numberedKey, drawDice, seedKey, withBuggify } from '../../src/kernel/draws.ts';
import { lamp } from '../authoring/actors/chart/charts.ts';

const events: readonly InputEvent[] = [
  { type: 'press' },
  { type: 'saved', key: 'switch/0', ticket: 'mine' },
  { type: 'saved', key: 'other', ticket: '' },
  { type: 'glare' },
  { type: 'xstate.after.soon.lamp.light.on' },
];

/** Steps a role through events of a list; gives everything that it asked for and became. */
function course(role: RoleDefinition, places: readonly number[]): unknown[] {
  limitMicrosteps(role.machine);
  const dice = (index: number) => withBuggify(drawDice(numberedKey(seedKey(5, 0), index)), { run: 77, share: 1 });
  const first = startStep(role, { self: 'planted-00', incarnation: 0, config: {}, at: 0, mono: 0, dice: dice(0) });
  let snapshot: ChartSnapshot = first.snapshot;
  const seen: unknown[] = [first.commands, persistSnapshot(role, snapshot)];
  for (const [index, place] of places.entries()) {
    const result = step(role, 'planted-00', snapshot, {
      at: index,
      mono: index,
      dice: dice(index + 1),
      event: events[place]!,
    });
    snapshot = result.snapshot;
    seen.push(result.commands, persistSnapshot(role, snapshot));
  }
  return seen;
}

const courses = fc.array(fc.nat({ max: events.length - 1 }), { maxLength: 12 });

/** What one course shows of the lamp. */
function seenOn(places: readonly number[]): IntentSeen {
  const watch = new IntentWatch();
  course(watch.honestRole(lamp), places);
  return watch.take();
}

const tallyOf = (seen: readonly IntentSeen[]) => {
  const tally = new IntentTally(new Map([[lamp.name, lamp]]));
  for (const one of seen) tally.add(one);
  return tally.tallies();
};

describe('a watched role', () => {
  it('takes the steps of the role, and asks for the same', async () => {
    await fc.assert(
      fc.property(courses, (places) => {
        expect(course(watchRole(lamp), places)).toEqual(course(lamp, places));
      }),
    );
  });

  it('shows what was taken, how guards answered, which points fired, and what was saved', () => {
    const [tally] = tallyOf([seenOn([0, 2, 1, 4, 0])]);
    const transition = (name: string) => tally!.transitions.find((one) => one.name === name)!;
    expect(transition('light.off → light.waiting on press').runs).toBe(1);
    expect(transition('light.waiting → light.on on saved if isSwitch')).toMatchObject({
      runs: 1,
      guard: { seenTrue: 1, seenFalse: 1 },
    });
    expect(transition('light.off → light.broken on press if isWorn')).toMatchObject({
      runs: 0,
      guard: { seenTrue: 0, seenFalse: 1 },
    });
    expect(transition('light.on → light.off on glare if not(isWorn)')).toMatchObject({
      runs: 0,
      guard: { seenTrue: 0, seenFalse: 0 },
    });
    expect(tally!.states.filter(({ runs }) => runs === 0).map(({ name }) => name)).toEqual([
      'light.broken',
      'wear.old',
    ]);
    expect(tally!.points.map(({ name, runs }) => [name, runs])).toEqual([
      ['dim', 0],
      ['flicker', 1],
    ]);
    expect(tally!.saves).toEqual(['switch']);
  });

  it('sees guards that are made of guards', () => {
    const [tally] = tallyOf([seenOn([0, 1, 3])]);
    expect(tally!.transitions.find(({ name }) => name.includes('glare'))).toMatchObject({
      runs: 1,
      guard: { seenTrue: 1, seenFalse: 0 },
    });
  });

  it('forgets a run when it has been asked for it', () => {
    const watch = new IntentWatch();
    course(watch.honestRole(lamp), [0]);
    expect(Object.keys(watch.take())).toEqual([lamp.name]);
    expect(watch.take()).toEqual({});
  });
});

describe('a tally of runs', () => {
  it('is the same in any order', async () => {
    await fc.assert(
      fc.property(fc.array(courses, { maxLength: 6 }), fc.iterator(fc.nat()), (all, shuffle) => {
        const seen = all.map(seenOn);
        const shuffled = seen
          .map((one) => ({ one, rank: shuffle.next().value }))
          .sort((a, b) => a.rank - b.rank)
          .map(({ one }) => one);
        expect(tallyOf(shuffled)).toEqual(tallyOf(seen));
      }),
      { numRuns: 40 },
    );
  });

  it('counts runs, and leaves out roles that nobody had', () => {
    const seen = seenOn([0]);
    const [tally] = tallyOf([seen, seen, {}]);
    expect(tally!.runs).toBe(2);
    expect(tallyOf([{ elsewhere: seen[lamp.name]! }])).toEqual([]);
  });
});
