/** Which keys a resumed training must not forget. */
import { expect, it } from 'vitest';
import { listProtections } from '../../../../src/protocols/learning/training/protections.ts';

const sites = { dataset: 'sites' };

it.each([
  ['privacy', {}, {}, true],
  ['privacy.delta', {}, {}, true],
  ['secureAggregation', {}, { privacy: { mechanism: 'dp-sgd' } }, true],
  ['secureAggregation', {}, { privacy: { mechanism: 'dp-fedavg' } }, false],
  ['secureAggregation.colluders', {}, { privacy: { mechanism: 'dp-fedavg' } }, true],
  ['siteMetrics', { siteMetrics: 'local' }, {}, true],
  ['siteMetrics', { siteMetrics: 'shared' }, {}, false],
  ['consent.withdrawals', {}, {}, true],
  ['consent', sites, {}, false],
  ['consent', {}, sites, false],
  ['person', sites, {}, true],
  ['person', {}, sites, false],
  ['consentColumns.research', { consentColumns: { research: 'yes' } }, {}, true],
  ['byzantine', { aggregate: 'krum' }, { aggregate: 'krum' }, true],
  ['byzantine', { aggregate: 'krum' }, { aggregate: 'mean' }, false],
])('that %s is a protection from %j to %j is %s', (key, earlier, now, isProtection) => {
  expect(listProtections(earlier, now).some(({ path }) => path.join('.') === key)).toBe(isProtection);
});
