import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { encode } from '../../../src/kernel/codec.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { limits } from '../../../src/kernel/limits.ts';
import {
  appendTag,
  emptyLog,
  keepKeys,
  restoreLog,
  tagsPerKeyMax,
  takePages,
  type TagLog,
} from '../../../src/protocols/mixnet/tag-log.ts';

const tagOf = (number: number): string =>
  toHex(new Uint8Array(Uint32Array.of(Math.imul(number, 0x9e37_79b1), number).buffer));

function filled(count: number, key = '1.0', start = emptyLog): TagLog {
  let log = start;
  for (let number = 0; number < count; number += 1) log = appendTag(log, key, tagOf(number), tagsPerKeyMax) as TagLog;
  return log;
}

describe('the log of replay tags', () => {
  it('refuses exactly the tags that were written before a restart or have come since', async () => {
    const tag = fc.record({ key: fc.constantFrom('1.0', '2.0'), number: fc.nat(400) });
    const step = fc.oneof(
      { arbitrary: tag, weight: 60 },
      { arbitrary: fc.constant('write'), weight: 8 },
      fc.constant('restart'),
    );
    await fc.assert(
      fc.property(fc.array(step, { minLength: 500, maxLength: 700 }), (steps) => {
        let [log, known, durable] = [emptyLog, new Set<string>(), new Set<string>()];
        const disk: Record<string, Uint8Array> = {};
        for (const one of steps) {
          if (one === 'restart') {
            [log, known] = [restoreLog(disk, []).log, new Set(durable)];
          } else if (typeof one === 'string') {
            const taken = takePages(log);
            Object.assign(disk, Object.fromEntries(taken.pages));
            [log, durable] = [taken.log, new Set(known)];
          } else {
            const after = appendTag(log, one.key, tagOf(one.number), tagsPerKeyMax);
            if ((after === 'replayed') !== known.has(`${one.key} ${one.number}`)) return false;
            known.add(`${one.key} ${one.number}`);
            if (typeof after !== 'string') log = after;
          }
        }
        return true;
      }),
      { numRuns: 20 },
    );
  });

  it('writes one page for a new tag, and the pages of four full keys fit on a disk', () => {
    const { log, pages } = takePages(filled(1_300));
    expect(Math.max(...pages.map(([, bytes]) => encode(bytes).length))).toBeLessThanOrEqual(limits.inlineValueBytesMax);
    expect((4 * tagsPerKeyMax) / (pages[0]![1].length / 8)).toBeLessThan(limits.recordsPerNodeMax);
    const restored = restoreLog(Object.fromEntries(pages), []).log;
    for (const one of [log, restored]) {
      expect(
        takePages(appendTag(one, '1.0', tagOf(5_000), tagsPerKeyMax) as TagLog).pages.map(([record]) => record),
      ).toEqual(['mix-tags/1/1.0/10']);
    }
  });

  it('fails closed when a key is full, also after a restart, and other keys go on', () => {
    const { log } = restoreLog(Object.fromEntries(takePages(filled(130)).pages), []);
    expect([appendTag(log, '1.0', tagOf(130), 130), appendTag(log, '1.0', tagOf(0), 130)]).toEqual([
      'tagsFull',
      'replayed',
    ]);
    expect(appendTag(log, '2.0', tagOf(0), 130)).toHaveProperty('keys');
  });

  it('drops the tags and pages of a key together', () => {
    const { log, removed } = keepKeys(filled(3, '2.0', filled(130)), ['2.0']);
    expect(removed).toEqual(['mix-tags/1/1.0/0', 'mix-tags/1/1.0/1']);
    expect([Object.keys(log.keys), Object.keys(log.changed)]).toEqual([['2.0'], ['mix-tags/1/2.0/0']]);
  });

  it('names the keys whose pages are damaged or malformed', () => {
    const records = {
      'mix-tags/1/1.0/0': new Uint8Array(8),
      'mix-tags/1/2.0/0': new Uint8Array(9),
      'mix-tags/1/3.0/0': 7,
      other: 1,
    };
    expect(restoreLog(records, ['mix-tags/1/4.0/2', '$vault']).unsafe).toEqual(['2.0', '3.0', '4.0']);
  });
});
