/** A node that has a carrier may use a direct link only within its machine. */
import { expect, test } from 'vitest';
import { nothingAroundCarrier } from '../../src/judge/around-carrier.ts';
import { observed } from '../support/simulations/observations.ts';

const property = nothingAroundCarrier({
  machines: [
    ['worker-00', 'tunnel-00'],
    ['server-00', 'tunnel-01'],
  ],
  carry: [{ nodes: ['worker-00'], over: 'tunnel', carriers: ['tunnel-00', 'tunnel-01'] }],
});

test.each([
  ['worker-00', 'server-00', false],
  ['server-00', 'worker-00', false],
  ['worker-00', 'tunnel-01', false],
  ['worker-00', 'tunnel-00', true],
  ['tunnel-00', 'tunnel-01', true],
])('where the worker has a carrier, a direct frame from %s to %s is allowed: %s', (from, to, holds) => {
  expect(property.observe(null, observed(1, from, 'world-link-used', { to, kind: 'Update' }))).toMatchObject({
    applies: true,
    holds,
  });
});
