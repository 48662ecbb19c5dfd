/** What Orrery refuses beside sites and privacy, because it cannot guard it in a user's own roles. */
import { expect, it } from 'vitest';
import { guardedHooks, refuseUnguardable } from '../../../../src/protocols/learning/own-roles/guarded-section.ts';

const sites = { dataset: 'sites' };
const noised = { privacy: { mechanism: 'dp-sgd' } };
const jobsWith = (fields) => [{ name: 'plain' }, { name: 'own', ...fields }];

it.each([
  ['dp-fedavg needs masks', { privacy: { mechanism: 'dp-fedavg' } }, {}],
  ['the job own can read rows', noised, { on: 'train' }],
  ['the predictor own can read rows', noised, { isPredictor: true }],
  ['the job own can read rows', { ...noised, ...sites }, { asksTrainer: true }],
  ['DP-SGD needs whole rows', { ...noised, partition: 'vertical' }, {}],
  ['fltrust trains on rows', { ...noised, aggregate: 'fltrust' }, {}],
  ['declare the shape of the data', { ...noised, ...sites }, {}],
  ['none can be public', { ...sites, publicRows: 1 }, {}],
  ['each site has whole rows', { ...sites, partition: 'vertical' }, {}],
  ['reads the test rows', sites, { on: 'test' }],
  ['reads the public rows', sites, { on: 'public' }],
  ['cannot promise consents', { consent: {} }, {}],
])('"%s" is the refusal of %j with a job of %j', (reason, raw, job) => {
  expect(() => refuseUnguardable(raw, jobsWith(job))).toThrow(reason);
});

it.each([
  [noised, {}],
  [noised, { asksTrainer: true }],
  [{ ...sites, consent: {} }, { on: 'heldOut' }],
  [{ aggregate: 'fltrust' }, { on: 'test' }],
])('%j with a job of %j is accepted', (raw, job) => {
  expect(() => refuseUnguardable(raw, jobsWith(job))).not.toThrow();
});

it('privacy on dealt rows cannot be deployed', () => {
  expect(guardedHooks.undeployable(noised, {})).toContain('privacy would protect nobody');
  expect(guardedHooks.undeployable({}, {})).toBeUndefined();
});
