/** Which errors pass with time, and how long one waits for that. */
import { describe, expect, it } from 'vitest';
import { isAway, Patience, waitMs } from '../../../src/analysis/queue/outage.ts';

const errorOf = (code: string, message = 'some words'): Error => Object.assign(new Error(message), { code });

describe('an error', () => {
  it.each(['ECONNREFUSED', 'ENOTFOUND', 'EPIPE', '57P01', '57P03', '08006', '53300', '40P01'])(
    '%s passes with time',
    (code) => {
      expect(isAway(errorOf(code))).toBe(true);
    },
  );

  it.each(['42501', '28P01', '3D000', '42P01', '22P02', 'EACCES', 'ERR_ASSERTION'])('%s does not', (code) => {
    expect(isAway(errorOf(code, 'a timeout of some kind'))).toBe(false);
  });

  it('of the driver, which has no code, is known by its words', () => {
    expect(isAway(new Error('Connection terminated unexpectedly'))).toBe(true);
    expect(isAway(new Error('timeout exceeded when trying to connect'))).toBe(true);
    expect(isAway(new Error('Query read timeout'))).toBe(true);
    expect(isAway(new Error('a is not a function'))).toBe(false);
    expect(isAway('terminated')).toBe(false);
  });
});

describe('patience', () => {
  const patienceWith = (signal: AbortSignal, told: string[]): Patience =>
    new Patience({
      signal,
      tell: (words) => void told.push(words),
      inWords: () => 'it is down',
      shown: 'host:1/db',
      meanwhile: 'all is safe',
    });

  it('waits longer and longer, up to ten seconds', () => {
    const waits = Array.from({ length: 50 }, (_, tries) => waitMs(tries));
    expect(waits.slice(0, 4)).toEqual([250, 500, 1_000, 2_000]);
    expect(waits.every((wait, index) => wait >= (waits[index - 1] ?? 0) && wait <= 10_000)).toBe(true);
    expect(waits.at(-1)).toBe(10_000);
  });

  it('repeats what failed by an outage, and tells of its begin and end once', async () => {
    const told: string[] = [];
    const patience = patienceWith(new AbortController().signal, told);
    let tries = 0;
    const work = async (): Promise<string> => {
      tries += 1;
      if (tries < 3) throw errorOf('ECONNREFUSED');
      return 'done';
    };
    expect(await patience.through(work)).toBe('done');
    expect(tries).toBe(3);
    expect(told).toEqual([
      'The queue at host:1/db is unreachable (it is down); all is safe, and it is tried again until it is back.',
      expect.stringMatching(/^The queue at host:1\/db is back after \d+\.\d s\.$/u),
    ]);
  });

  it('throws at once what no time heals, and the last error when it is cut short', async () => {
    const told: string[] = [];
    const wrong = errorOf('42P01');
    await expect(patienceWith(new AbortController().signal, told).through(() => Promise.reject(wrong))).rejects.toBe(
      wrong,
    );
    const cut = new AbortController();
    const waiting = patienceWith(cut.signal, told).through(() => Promise.reject(errorOf('ECONNREFUSED')));
    cut.abort();
    await expect(waiting).rejects.toThrow('some words');
  });
});
