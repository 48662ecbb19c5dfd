/** A run takes a saved warm start only if it would have simulated exactly that start. */
import { expect, test } from 'vitest';
import { WarmStarts } from '../../src/run/warm-starts.ts';

const pause = (atUs) => ({ id: 'one', trigger: { kind: 'time', atUs }, effect: { kind: 'pause', forUs: 1 } });
const scenario = { seed: 1, warm: { seed: 1, untilUs: 100 }, roles: {}, faults: [], nodes: { worker: [0] } };
const supplies = [{}, {}];

function keepStart(size = { inputs: 1, blobBytes: 1 }) {
  const starts = new WarmStarts();
  starts.slotOf(scenario, supplies).keep('start', size);
  return starts;
}

test.each([
  ['another seed', { seed: 2 }, 'start'],
  ['a fault from the end of the start on', { faults: [pause(100)] }, 'start'],
  ['a later fault and one during the start', { faults: [pause(100), pause(99)] }, undefined],
  ['another seed of the start', { warm: { seed: 2, untilUs: 100 } }, undefined],
  ['other nodes', { nodes: { worker: [0, 1] } }, undefined],
  ['no warm start', { warm: undefined }, undefined],
])('a run with %s gets the saved start only if it is the same', (_, changes, saved) => {
  expect(keepStart().slotOf({ ...scenario, ...changes }, supplies)?.saved).toBe(saved);
});

test('a start is forgotten as soon as any of the supplies of its run is another', () => {
  expect(keepStart().slotOf(scenario, [supplies[0], {}]).saved).toBeUndefined();
});

test('the starts together stay within both limits', () => {
  const slot = keepStart({ inputs: 99_999, blobBytes: 256 * 2 ** 20 - 1 }).slotOf(scenario, supplies);
  expect(
    [
      [1, 1],
      [2, 1],
      [1, 2],
    ].map(([inputs, blobBytes]) => slot.fits({ inputs, blobBytes })),
  ).toEqual([true, false, false]);
});
