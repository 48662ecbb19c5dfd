import { expect, it } from 'vitest';
import { readHttpSettings, standardLimits } from '../../../src/platform/http/limits.ts';

it('has the published limits as a preset', () => {
  expect(readHttpSettings('published')).toMatchObject({
    perAddress: { perSecond: 5, burst: 10 },
    perIdentity: { perSecond: 2, burst: 10 },
    jobs: 2,
    bodyBytes: 10_485_760,
    headerBytes: 8_192,
    greylistMs: 600_000,
    banMs: 1_800_000,
  });
});

it('reads changes, with or without a preset', () => {
  expect(readHttpSettings('published, jobs=off, ban = 2h')).toMatchObject({
    jobs: null,
    banMs: 7_200_000,
    greylistMs: 600_000,
  });
  expect(readHttpSettings('perAddress=0.5/s burst 3,perIdentity=20/s, body=4 KiB, memory=75%, wait=0s')).toEqual({
    perAddress: { perSecond: 0.5, burst: 3 },
    perIdentity: { perSecond: 20, burst: 40 },
    bodyBytes: 4_096,
    memory: 0.75,
    waitMs: 0,
  });
});

it.each([
  ['strict', '"strict" is not understood: begin with one of standard, published, off'],
  ['jobs=1, off', '"off" is not understood'],
  ['constructor=1', 'is not understood'],
  ['perAddress=0/s', 'perAddress must be a rate such as'],
  ['ban=soon', 'ban must be a duration'],
  ['connections=0', 'connections must be a number'],
  ['receive=0s', 'receive must be a duration from 100ms'],
])('says what is wrong with %s', (text, words) => {
  expect(readHttpSettings(text)).toContain(words);
});

it('by default has a turn within the wait for a request of every connection, even under pressure', () => {
  const { connections, waitMs, underPressure } = standardLimits;
  expect(underPressure).toMatchObject({
    perSecond: expect.toSatisfy((rate: number) => connections / rate < waitMs / 1_000),
  });
});
