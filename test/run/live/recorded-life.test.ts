/** The recording of one incarnation of a live node, from inputs and commands that the test writes. */
import { expect, test } from 'vitest';
import { LifeInRecording } from '../../../src/run/live/recorded-life.ts';

function take(life, at, event, fired) {
  life.enter(at);
  life.take({ input: { at, mono: at, dice: 0, event } }, fired);
}

test.each([
  [{ old: 0, a: 1 }, [], 0],
  [{ old: 0, a: 2 }, [], 1],
  [{ old: 0, a: 2, b: 3 }, [], 2],
  [{ a: 2, b: 3 }, [], 3],
  [{ a: 2 }, ['old'], 1],
])('a disk that has %j, with %j damaged, has kept %i of the unanswered saves', (records, damaged, kept) => {
  const life = new LifeInRecording('peer-00', 0);
  take(life, 1, { type: 'restored', records: { old: 0 }, damaged: [] });
  life.hear({ type: 'save', key: 'large', value: 9, ticket: 9, refused: 'tooLarge' });
  for (const [ticket, [key, value]] of [
    ['a', 1],
    ['a', 2],
    ['b', 3],
    ['old', null],
  ].entries()) {
    life.hear({ type: 'save', key, value, ticket });
  }
  take(life, 2, { type: 'saved', key: 'a', ticket: 0 });
  expect(life.recorded(9, { records, damaged }).savesKept).toBe(kept);
});

test('inputs keep their order whatever the clock says, and equal requests are answered in turn', () => {
  const life = new LifeInRecording('peer-00', 0);
  const task = { task: 'train', key: 'k' };
  for (let count = 0; count < 3; count += 1) life.hear({ type: 'compute', ...task });
  for (const at of [5, 4]) take(life, at, { type: 'computed', ...task });
  const { inputs, unheard } = life.recorded(9);
  expect(inputs).toMatchObject([
    { at: 5, occurrence: 0 },
    { at: 6, occurrence: 1, stamp: { at: 4 } },
  ]);
  expect(unheard).toEqual([{ source: inputs[0].source, occurrence: 2, until: 9 }]);
});

test('a timer that never fired is held back until it was cancelled, replaced or ended by the end of the life', () => {
  const life = new LifeInRecording('peer-00', 0);
  const arm = (id) => ({ type: 'arm', id, event: id });
  for (const id of ['cancelled', 'replaced', 'fired']) life.hear(arm(id), 1);
  take(life, 3, { type: 'fired' }, { id: 'fired', event: 'fired', generation: 1 });
  life.hear({ type: 'cancel', id: 'cancelled' });
  life.hear(arm('replaced'), 2);
  const { unheard } = life.recorded(9);
  expect(unheard.map(({ until }) => until)).toEqual([3, 3, 9]);
  const next = new LifeInRecording('peer-00', 1, life);
  next.hear(arm('replaced'), 1);
  expect(new Set([...unheard, ...next.recorded(20).unheard].map(({ source }) => source)).size).toBe(4);
});
