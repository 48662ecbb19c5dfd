import { expect, it } from 'vitest';
import { search, type Values } from './secure-sum-search.ts';

it('three clients keep their secrets from a lying server', () => {
  expect(search({ clients: 3 })).toEqual({ states: 11_114, violated: [], isUnmasked: true });
});

it.each<[Values, string]>([
  [{ bug: 'trusting', sums: 1 }, 'shares are revealed for one list of survivors only'],
  [{ bug: 'unplanned', colluders: 1, sums: 1 }, 'the server never can restore both secrets of an honest client'],
  [{ bug: 'unplanned', colluders: 2, sums: 1 }, 'the server never can restore both secrets of an honest client'],
  [
    { bug: 'unplanned', colluders: 1, sums: 1, protocol: 'lightsecagg' },
    'an unmasked sum has threshold − colluders honest updates',
  ],
  [{ bug: 'forgetful', colluders: 1 }, 'no update is in two unmasked sums'],
])('with %j the check finds a violation', (values, property) => {
  expect(search({ clients: 3, ...values }).violated).toContain(property);
});
