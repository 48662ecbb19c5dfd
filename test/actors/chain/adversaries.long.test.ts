/** Bad input of every kind is refused with a reason, and liars do no more harm together with crashes. */
import { expect, test } from 'vitest';
import { honestly, seed, withLiar } from '../../support/chain/lying-validators.ts';

const recovers = { eventually: 'every validator finalizes a block within f + 2 views of the last fault' };

const underForgery = {
  nodes: { validator: 4, 'light-client': 2 },
  ledger: { leaders: Array.from({ length: 64 }, (_, view) => (view % 2 === 0 ? 'validator-03' : 'validator-00')) },
  // A short period ends each muting soon, so that the next forgery is looked at.
  chain: { statusEvery: '10ms', snapshotEvery: 5, keepBlocks: 5 },
  lightClients: { transfers: { payers: 2, count: 40, every: '30ms' } },
  limits: { virtualTime: '6s' },
  expect: [
    { sometimes: 'block-finalized' },
    { eventually: 'every transfer is confirmed' },
    { eventually: 'every validator has the blocks that were final 3 s before the end' },
  ],
};

test(`the forger is refused, and transfers go on (seed ${seed})`, async () => {
  const unseen = new Set([
    'badBlock',
    'badCertificate',
    'badEvidence',
    'badSignature',
    'badVoteSignature',
    'duplicate',
    'malformedVote',
    'muted',
    'noQuorum',
    'rateLimited',
    'tooFarAhead',
    'proposal badSignature',
    'proposal blockTooLarge',
    'proposal wrongParent',
    'proposal wrongState',
  ]);
  // Forgeries are drawn, so one run may miss some.
  for (let attempt = 0; attempt < 20 && unseen.size > 0; attempt += 1) {
    const run = await withLiar({ as: 'forger' }, underForgery, attempt);
    expect(run.findings).toEqual([]);
    for (const reason of Object.keys(run.execution.rejected)) unseen.delete(reason);
    for (const reason of honestly(run, 'proposal-refused', 'reason')) unseen.delete(`proposal ${String(reason)}`);
  }
  expect([...unseen]).toEqual([]);
});

const adversaries = [
  'conflicter',
  'equivocator',
  'forger',
  'forker',
  'impersonator',
  'nullifier',
  'outdated',
  'validator-twins',
];

test.each(adversaries)(`the %s with crashes and partitions (seed ${seed})`, async (as) => {
  const run = await withLiar(
    { as },
    {
      ledger: { signatures: seed % 2 === 0 ? 'ed25519' : 'bls' },
      simplex: { delta: '250ms' },
      network: { profile: 'wan' },
      disk: { save: '20ms' },
      chaos: { until: '8s', strikes: '6..20', lasting: '50ms..2s', atOnce: { validator: 'all' }, recovery: '0s' },
      limits: { virtualTime: '30s' },
      expect: [{ sometimes: 'block-finalized' }, recovers],
    },
  );
  expect(run.findings).toEqual([]);
});
