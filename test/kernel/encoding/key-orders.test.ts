import { expect, test } from 'vitest';
import { KeyOrders } from '../../../src/kernel/encoding/key-orders.ts';

/** Orders that count how many keys were encoded. */
function counted(): { readonly keysOf: (keys: readonly string[]) => readonly string[]; readonly asked: () => number } {
  let asked = 0;
  const orders = new KeyOrders((key) => {
    asked += 1;
    return new TextEncoder().encode(key);
  });
  return { keysOf: (keys) => orders.of(Object.fromEntries(keys.map((key) => [key, 0]))).keys, asked: () => asked };
}

test('a row of keys is put in order once, whatever begins as it does', () => {
  const { keysOf, asked } = counted();
  for (let time = 0; time < 3; time += 1) {
    expect(keysOf(['b', 'a'])).toEqual(['a', 'b']);
    expect(keysOf(['b'])).toEqual(['b']);
    expect(keysOf(['b', 'a', 'c'])).toEqual(['a', 'b', 'c']);
    expect(keysOf([])).toEqual([]);
  }
  expect(asked()).toBe(6);
});

test('each key is encoded where it stands in order', () => {
  const { encoded } = new KeyOrders((key) => new TextEncoder().encode(key)).of({ bb: 1, a: 2 });
  expect(encoded?.map((bytes) => new TextDecoder().decode(bytes))).toEqual(['a', 'bb']);
});

test('long keys, which a peer may send without end, are not remembered', () => {
  const { keysOf, asked } = counted();
  expect(keysOf(['b'.repeat(65), 'a'])).toEqual(['a', 'b'.repeat(65)]);
  expect(asked()).toBe(0);
});

test('long rows are not remembered, and of the others only so many', () => {
  const { keysOf, asked } = counted();
  const long = Array.from({ length: 13 }, (_, index) => String.fromCharCode(110 - index));
  expect(keysOf(long)).toEqual([...long].sort());
  expect(asked()).toBe(0);
  for (let index = 0; index < 20_000; index += 1) keysOf([`key-${index}`]);
  expect(keysOf(['key-19999'])).toEqual(['key-19999']);
  expect(asked()).toBe(20_000);
  keysOf(['key-0']);
  expect(asked()).toBe(20_001);
});
