/** On which persons a site must assume that it has trained, after its data have changed. */
import { expect, test } from 'vitest';
import { carryOver } from '../../../../src/ml/data/sites/training-history.ts';

const history = { trained: [1, 2, 3, 4], untrained: [5], departedGroups: [] };
const persons = { areRows: false, judgesSingly: false };
const rows = { areRows: true, judgesSingly: false };
const singly = { areRows: true, judgesSingly: true };

test.each([
  ['no row has left', rows, [1, 2, 3, 4], false],
  ['one row has left', rows, [1, 2, 3], true],
  ['half of the persons have left', persons, [1, 2], false],
  ['most persons have left', persons, [1], true],
  ['all but one have left under privacy', singly, [1], false],
  ['all have left under privacy', singly, [], true],
])('whether a new key may be a renamed one is decided if %s', (_, rules, staying, isRenamed) => {
  expect(carryOver(history, new Set([...staying, 5, 9]), rules)).toMatchObject({
    trained: isRenamed ? [...staying, 9] : staying,
    untrained: isRenamed ? [5] : [5, 9],
  });
});

test('a person who returns is known by the group of their key, except under privacy', () => {
  const without = carryOver({ ...history, trained: [1, 2, 3, 266] }, new Set([1, 2, 3]), persons);
  expect(without).toEqual({ trained: [1, 2, 3], untrained: [], departedGroups: [10] });
  const present = new Set([1, 3, 266, 267]);
  expect(carryOver(without, present, persons)).toEqual({
    trained: [1, 3, 266],
    untrained: [267],
    departedGroups: [2, 10],
  });
  expect(carryOver(without, present, singly).untrained).toEqual([266, 267]);
});

test('a site that has not trained takes no key for trained, also under privacy', () => {
  expect(carryOver({ ...history, trained: [] }, new Set([9]), singly).trained).toEqual([]);
});
