/** The times that timers and disks give to the steps of a written path of one node. */
import { expect, test } from 'vitest';
import { timesAtPace, timesOfPath } from '../../../src/checker/actors/path-clocks.ts';
import { stepGapUs } from '../../../src/checker/actors/path-times.ts';

const system = { nodes: [{ states: { stateOf: (state) => state } }] };

/** `arms` is the delay of the node's timer. `timers` and `saves` say what is pending after the step. */
const toSteps = (steps) =>
  steps.map(({ kind = 'deliver', arms, isDrawn = false, timers = arms ? ['t'] : [], saves = 0 }, index) => ({
    index,
    node: 0,
    move: { kind, about: 't' },
    step: {
      armed: arms ? [{ id: 't', delayUs: arms * stepGapUs, isDrawn }] : [],
      nodeAfter: { timers: timers.map((id) => [id]), saves: Array.from({ length: saves }) },
    },
  }));

/** The times after the first step, in gaps. */
const measure = ({ times }) => times.map((atUs) => (atUs - times[0]) / stepGapUs);
const solve = (...steps) => measure(timesOfPath(system, toSteps(steps), steps.length));
const waiting = { timers: ['t'] };

test('a timer fires exactly its delay after it was last armed, unless that delay is drawn', () => {
  expect(solve({ arms: 10 }, waiting, { kind: 'fire' })).toEqual([0, 1, 10]);
  expect(solve({ arms: 10 }, { arms: 20 }, { kind: 'fire' })).toEqual([0, 1, 21]);
  expect(() => solve({ arms: 10, isDrawn: true }, { kind: 'fire' })).toThrow('draws for itself');
});

test.each([
  ['cancelled', {}],
  ['armed again', { arms: 10 }],
  ['pending at the end', waiting],
])('a timer that is %s must not have been due before', (_, last) => {
  expect(solve({ arms: 4 }, waiting, last)).toEqual([0, 1, 2]);
  expect(() => solve({ arms: 1.5 }, waiting, last)).toThrow('cannot keep the order');
});

test('a disk answers saves one after another, and a crash drops those under way', () => {
  // A save takes two gaps more than the path has steps.
  const queued = [{ saves: 1 }, { saves: 2 }, { kind: 'saved', saves: 1 }, { kind: 'saved' }];
  const crashed = [{ saves: 1 }, { kind: 'crash' }, { saves: 1 }, { kind: 'saved' }];
  const pace = (steps) => measure(timesAtPace(system, toSteps(steps), stepGapUs, 6 * stepGapUs));
  expect([solve(...queued), pace(queued)]).toEqual([
    [0, 1, 6, 12],
    [0, 1, 6, 12],
  ]);
  expect([solve(...crashed), pace(crashed)]).toEqual([
    [0, 1, 2, 8],
    [0, 1, 2, 8],
  ]);
});

test('at a pace, a timer is punctual even if it then overtakes a step', () => {
  const steps = toSteps([{ arms: 3 }, waiting, { kind: 'fire' }, {}]);
  expect(measure(timesAtPace(system, steps, 5 * stepGapUs, 1))).toEqual([0, 5, 3, 10]);
});
