/** The stubborn sets of single states, for written groups of actions. */
import { expect, test } from 'vitest';
import { conflict, StubbornSets } from '../../src/checker/stubborn-sets.ts';

const group = (parts) => ({ reads: [], writes: [], ...parts });

test('two groups conflict over a variable unless both read it or both add to it', () => {
  const uses = ['reads', 'writes', 'adds'];
  const listConflicts = (variable) =>
    uses.map((one) => uses.map((other) => conflict(group({ [one]: ['x'] }), group({ [other]: [variable] }))));
  expect(listConflicts('x')).toEqual([
    [false, true, true],
    [true, true, true],
    [true, true, false],
  ]);
  expect(listConflicts('y').flat()).not.toContain(true);
});

/** An action is the index of its group. A set that may put off other actions ends in a question mark. */
function listSets(groups, actions, property) {
  const reduction = {
    groups: groups.map(group),
    groupOf: (action) => action,
    awaits: (_, index) => groups[index].awaits ?? [],
  };
  const sets = new StubbornSets({ reduction }).of(null, actions, [property]);
  return sets.map(
    ({ positions, mayPutOff }) => positions.map((place) => actions[place]).join('') + (mayPutOff ? '?' : ''),
  );
}

test.each([
  ['one action alone can decide', [{ writes: ['x'] }, { writes: ['y'] }], [0, 1], { reads: ['x'] }, ['0']],
  [
    'a disabled action awaits another',
    [{ writes: ['x'], awaits: ['y'] }, { adds: ['y'] }, {}],
    [1, 2],
    { reads: ['x'] },
    ['1'],
  ],
  [
    'a disabled action has conflicts',
    [{ writes: ['x'], awaits: ['y'] }, { adds: ['y'] }, { reads: ['x'] }],
    [1, 2],
    { reads: ['x'] },
    ['1'],
  ],
  [
    'an enabled action has conflicts',
    [{ writes: ['x'] }, { reads: ['x'] }, {}],
    [0, 1, 2],
    { reads: ['x'] },
    ['2?', '01', '01?', '01?'],
  ],
  [
    'two actions are visible',
    [{ writes: ['x'] }, { adds: ['y'] }, {}],
    [0, 1, 2],
    { reads: ['x', 'y'] },
    ['2?', '01', '01?', '01?'],
  ],
  [
    'the property awaits one variable',
    [{ writes: ['x'] }, { writes: ['y'] }],
    [0, 1],
    { reads: ['x', 'y'], awaits: () => ['y'] },
    ['1'],
  ],
  ['nothing can decide any more', [{ writes: ['y'] }, { writes: ['z'] }], [0, 1], { reads: ['x'] }, ['0', '1']],
  ['the property declares nothing', [{ writes: ['y'] }, { writes: ['z'] }], [0, 1], {}, []],
])('a state in which %s has the right stubborn sets', (_, groups, actions, property, sets) => {
  expect(listSets(groups, actions, property)).toEqual(sets);
});
