/** Constant values are shared and measured once, so nothing that can change or fail to encode may pass for one. */
import { describe, expect, it } from 'vitest';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { encodedSize } from '../../../src/kernel/encoding/encoded-size.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { isConstant } from '../../../src/kernel/values/constant-values.ts';
import { freezeDeep } from '../../../src/kernel/values/plain-values.ts';
import { fromPlain, toPlain } from '../../../src/kernel/values/rich-values.ts';

const { freeze } = Object;
const entries = Array.from({ length: 20 }, (_, term) => freezeDeep({ term, command: 'é'.repeat(term) }, 'log'));

describe('constant values', () => {
  it.each<[string, unknown]>([
    ['an object that is frozen only at its top', freeze({ list: [] })],
    ['bytes', freeze(new Uint8Array())],
    ['a Map', freeze(new Map())],
    ['a tag', freeze({ $rich: 'BigInt', digits: '1' })],
    ['a BigInt', 1n],
    ['undefined', undefined],
    ['half a surrogate pair', '\uD800'],
    ['the key __proto__', freeze({ ['__proto__']: 1 })],
  ])('do not hold %s', (_, part) => {
    expect(isConstant(freeze([...entries]))).toBe(true);
    expect(isConstant(freeze([...entries, part]))).toBe(false);
  });

  it('are not read again when a log grows', () => {
    let reads = 0;
    const counted = freeze({
      get term(): number {
        reads += 1;
        return 1;
      },
    });
    const savedBytes = (log: Value): number => {
      expect(isConstant(fromPlain(freezeDeep(toPlain(log), 'log')))).toBe(true);
      return encodedSize(log);
    };
    savedBytes([counted, ...entries]);
    const longer = [counted, ...entries, { term: 300 }];
    const { length } = encode(longer);
    reads = 0;
    expect(savedBytes(longer)).toBe(length);
    expect(reads).toBe(0);
  });

  it('keep the limit on nesting when they grow by one level at a time', () => {
    let value: Value = null;
    for (let level = 1; level <= limits.valueDepthMax; level += 1) {
      value = freeze([value, ...entries.keys()]);
      expect(isConstant(value)).toBe(level <= limits.valueDepthMax / 2);
      expect(encodedSize(value)).toBe(encode(value).length);
    }
    expect(() => encodedSize([value])).toThrow('nests deeper');
  });
});
