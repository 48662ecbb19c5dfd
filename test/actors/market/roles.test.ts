/** The parties on a real validator. The shipped scenarios show cheating and disputes. */
import { expect, test } from 'vitest';
import { jobFrom } from '../../../src/protocols/market/exchange/tasks.ts';
import { stateDigest } from '../../../src/protocols/market/work-proof/terms.ts';
import { stateAfter } from '../../../src/protocols/market/work-proof/training.ts';
import { nothingLearned, story } from './stories.ts';

const { work, state } = jobFrom(
  { kind: 'surrogate', seed: 1, steps: 4, stepGas: 100_000, batch: 1, hidden: 1, rate: 1 },
  undefined,
);
const truth = stateDigest(stateAfter(work, state, { first: 0, steps: 4 }));

const cut = (from: string, to: string, observe: string) => ({
  id: `${from}-to-${to}`,
  at: { observe },
  gate: { from: { [from]: 'all' }, to: { [to]: 'all' } },
});

test('an honest job brings the requester the true model, and each party books its effort', async () => {
  const { seen, fields, honestLosses, seed } = await story({});
  expect(seen('job-concluded'), seed).toMatchObject([{ status: 'settled', state: truth }]);
  expect(fields('lease-attested', 'finding'), seed).toEqual(['sound', 'sound']);
  const gasOn = (on: string) =>
    seen('effort-spent').reduce((sum, data) => sum + (data['on'] === on ? Number(data['gas']) : 0), 0);
  expect(['training', 'opening', 'check'].map(gasOn), seed).toEqual([400_000, 400_000, 2 * 280_000]);
  expect([honestLosses, seen('order-refused')], seed).toEqual([[], []]);
});

test('a requester that gets no result reads it from the chain', async () => {
  const { seen, fields, seed } = await story({ faults: [cut('provider', 'requester', 'lease-committed')] });
  expect(fields('dispute-opened', 'subject'), seed).toEqual(['delivery']);
  expect(seen('job-concluded'), seed).toMatchObject([{ status: 'settled', state: truth }]);
});

test('auditors that get no opening repeat the lease', async () => {
  const { seen, fields, seed } = await story({ faults: [cut('provider', 'auditor', 'lease-committed')] });
  expect(seen('lease-checked'), seed).toMatchObject([
    { by: 'repetition', isSound: true },
    { by: 'repetition', isSound: true },
  ]);
  expect(fields('lease-ended', 'outcome'), seed).toEqual(['paid']);
});

test('auditors repeat in time a lease that its worker skipped', async () => {
  const set = {
    'market.steps': 32,
    'market.tactics.patient': false,
    'market.tactics.skip': '100%',
    'market.strategies': { workers: { lazy: 1 } },
    'ledger.market.newcomerSpeed': 80_000,
    'ledger.market.leaseBlocks': 80,
    'simplex.emptyBlockAfter': '100ms',
  };
  const faults = [cut('provider', 'auditor', 'lease-committed')];
  const { fields, seed } = await story(
    { faults, device: { speed: '1 MFLOP/s', spread: 0 }, limits: { virtualTime: '7s' } },
    { set },
    nothingLearned,
  );
  expect(fields('lease-checked', 'isSound'), seed).toContain(false);
  expect(fields('dispute-opened', 'lease'), seed).toContain(1);
});

test('auditors that get nothing say so in time', async () => {
  const faults = [cut('provider', 'auditor', 'lease-committed'), cut('requester', 'auditor', 'lease-committed')];
  const { fields, seed } = await story({ faults });
  expect(fields('lease-attested', 'finding'), seed).toEqual(['unavailable', 'unavailable']);
});

test('a requester that repeats a lease convicts a cheater whose auditors do not check', async () => {
  const set = {
    'market.recheck': '100%',
    'market.tactics.patient': false,
    'market.strategies': { workers: { lazy: 1 }, auditors: { 'lazy-verifier': 2 } },
  };
  const { fields, seed } = await story({}, { set }, nothingLearned);
  expect([fields('dispute-opened', 'subject'), fields('lease-ended', 'outcome')], seed).toEqual([
    ['lease'],
    ['refuted'],
  ]);
});

const jumping = (role: string, jump: string) => ({
  faults: [{ id: 'jump', at: '100ms', clock: { nodes: { [role]: 'all' }, jump } }],
});

test.each([
  ['provider', '-23h'],
  ['requester', '23h'],
])('a consent is valid although the clock of the %s is off by %s', async (role, jump) => {
  const { seen, fields, seed } = await story(jumping(role, jump));
  expect([seen('offer-declined'), fields('job-concluded', 'status')], seed).toEqual([[], ['settled']]);
});

test.each([
  ['expired', jumping('provider', '25h'), expect.stringMatching(/ended at 1970-01-0.* If the clock is wrong, set it/u)],
  ['notYetValid', jumping('provider', '-25h'), expect.stringMatching(/begins only at 1970-01-01.* set it/u)],
  ['unavailable', { faults: [cut('requester', 'provider', 'job-drafted')] }, undefined],
])('a provider declines an offer as %s, and is not paused', async (reason, sections, warning) => {
  const { seen, fields, seed } = await story(sections, {}, nothingLearned);
  expect(fields('offer-declined', 'reason')[0], seed).toBe(reason);
  expect(fields('offer-declined', 'warning')[0], seed).toEqual(warning);
  expect([seen('lease-begun'), seen('member-moved')], seed).toEqual([[], []]);
});

test('a provider takes the job that it has declined, once its clock is set', async () => {
  const setting = { id: 'set', at: { observe: 'offer-declined' }, clock: { nodes: { provider: 'all' }, jump: '25h' } };
  const faults = [...jumping('provider', '-25h').faults, setting];
  const { fields, seed } = await story({ faults }, { set: { 'ledger.market.sweepBlocks': 10 } });
  expect(fields('offer-declined', 'reason')[0], seed).toBe('notYetValid');
  expect(fields('job-concluded', 'status'), seed).toEqual(['settled']);
});

test('after a revocation the running lease is paid, and no other begins', async () => {
  const { seen, fields, seed } = await story({ requesters: { revokeAt: 8 } }, { set: { 'market.workerStake': 1_000 } });
  expect(fields('lease-ended', 'outcome'), seed).toEqual(['paid']);
  expect(seen('job-closed'), seed).toMatchObject([{ status: 'failed', reason: 'consentRevoked', done: 2 }]);
});
