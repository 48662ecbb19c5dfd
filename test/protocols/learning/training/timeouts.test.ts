/** Which time-outs grow with the model and the line, and by how much. */
import { expect, test } from 'vitest';
import {
  modelsAndUpdate,
  trainerTimeoutOf,
  withDefaultTimeouts,
  withStretchedTimeouts,
} from '../../../../src/protocols/learning/training/timeouts.ts';

const second = 1_000_000;

test('sites stretch the time-outs that are not written, for the slower of their line and 20 Mbit/s', () => {
  const written = new Set([
    'training.roundTimeout',
    'training.secureAggregation.stepTimeout',
    'committee.electionTimeout',
  ]);
  const complete = (section, bandwidthBitsPerSecond = 1e9) =>
    withDefaultTimeouts(section, { isWritten: (path) => written.has(path.join('.')), bandwidthBitsPerSecond });
  const stretched = ['joinTimeout', 'resendAfter', 'deviationMin', 'trainerTimeout'];
  expect(complete({ dataset: 'sites' })).toEqual({ dataset: 'sites', bandwidth: 20e6, stretched });
  expect(complete({ dataset: 'sites' }, 1e6).bandwidth).toBe(1e6);
  expect(complete({ bandwidth: 5e9 })).toEqual({ bandwidth: 5e9, stretched });
  expect(complete({ dataset: 'digits' })).toEqual({ dataset: 'digits' });
});

test('a trainer has two minutes, or two hours if that time-out is stretched, unless one is written', () => {
  const stretched = ['trainerTimeout'];
  const sections = [{}, { stretched: ['roundTimeout'] }, { stretched }, { stretched, trainerTimeout: 5 }];
  expect(sections.map(trainerTimeoutOf)).toEqual([120 * second, 120 * second, 7_200 * second, 5]);
});

/** Its model has 25 MB, which take 10 s on the line and 0.25 s to handle. */
const training = {
  model: { name: 'bowl', dimensions: 6_250_000 },
  compression: null,
  bandwidth: 20e6,
  roundTimeout: second,
  joinTimeout: second,
  deviationMin: second,
};

test('a stretched time-out allows for the transfers to all workers, and any other stays', () => {
  const stretch = (...stretched) => withStretchedTimeouts({ ...training, stretched }, { worker: 4 });
  expect(stretch('roundTimeout', 'resendAfter')).toMatchObject({
    roundTimeout: (1 + 10 + 3 * 41) * second,
    joinTimeout: second,
    computingMaxUs: 240 * second,
    electionAllowanceUs: 0,
    firstPace: { bytes: 25e6, smoothedUs: 41 * second, deviationUs: 10.25 * second },
  });
  const others = stretch('joinTimeout', 'deviationMin', 'electionTimeout');
  expect(others).toMatchObject({
    roundTimeout: second,
    joinTimeout: 22 * second,
    deviationMin: 2.125 * second,
    electionAllowanceUs: 950_000,
  });
  expect([others.computingMaxUs, others.firstPace]).toEqual([undefined, undefined]);
});

test('an allowance is at most a week, and a bandwidth of zero is refused', () => {
  const stretch = (bandwidth) =>
    withStretchedTimeouts({ ...training, bandwidth, stretched: ['roundTimeout'] }, { worker: 4 });
  expect(stretch(1).roundTimeout).toBe((1 + 7 * 86_400) * second);
  expect(() => stretch(0)).toThrow('greater than 0');
});

test('a round carries a model for each peer and one update', () => {
  expect(modelsAndUpdate(100, 130, 3, 'worker')).toMatchObject({ bytes: 430, largestBytes: 130 });
});
