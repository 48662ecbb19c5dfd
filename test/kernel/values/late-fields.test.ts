/** Fields that are worked out when they are read: nobody can tell them from others. */
import { describe, expect, it } from 'vitest';
import { encode } from '../../../src/kernel/codec.ts';
import { addLate } from '../../../src/kernel/values/late-fields.ts';

describe('a late field', () => {
  it('is made by the first who reads it, and once', () => {
    let made = 0;
    const given = addLate({ name: 'ring' }, ['digits'], () => `${(made += 1)}`);
    expect(Object.keys(given)).toEqual(['name', 'digits']);
    expect(made).toBe(0);
    const plain = { name: 'ring', digits: '1' };
    expect([given.digits, { ...given }, structuredClone(given)]).toEqual(['1', plain, plain]);
    expect(made).toBe(1);
  });

  it('may be nothing at all, and is still made once', () => {
    let made = 0;
    const given = addLate({}, ['nothing'], () => void (made += 1));
    expect([given.nothing, given.nothing, made]).toEqual([undefined, undefined, 1]);
  });

  it('is made for each object and name by itself, and also where nobody may change the object any more', () => {
    const [one, other] = [1, 2].map((factor) =>
      Object.freeze(addLate({}, ['a', 'bb'], (_given, name) => name.length * factor)),
    );
    expect([one, other]).toEqual([
      { a: 1, bb: 2 },
      { a: 2, bb: 4 },
    ]);
    expect(one!.bb).toBe(2);
  });

  it('can be added anew to an object that had one', () => {
    expect(
      addLate(
        addLate({}, ['a'], () => 1),
        ['a'],
        () => 2,
      ).a,
    ).toBe(2);
  });

  it('may encode something itself while it is encoded', () => {
    const digits = () => [...encode({ inner: 'value' })].join(' ');
    const around = (late: { readonly digits: string }) => encode({ before: 1, late, behind: 'after' });
    expect(around(addLate({}, ['digits'], digits))).toEqual(around({ digits: digits() }));
  });
});
