/** The scenarios from which `orrery chain init` founds a chain if the user gives none. */
import type { ValueMap } from '../../../kernel/codec.ts';

/** An idle chain then makes at most two blocks a second, and a checkpoint lasts for five days or more. */
export const usualChain = {
  name: 'chain',
  about: 'Validators keep a ledger.',
  nodes: { validator: 4 },
  simplex: { delta: '1s', emptyBlockAfter: '500ms' },
  chain: { keepBlocks: 2_048 },
  ledger: { unbondingBlocks: 300_000 },
  expect: [{ sometimes: 'a transfer was finalized' }],
} satisfies ValueMap;

/** A block takes half a second or more. A deadline outlasts a restart, and a lost provider costs a job a minute. */
const deadlines = {
  offerBlocks: 60,
  leaseBlocks: 120,
  beaconBlocks: 60,
  moveBlocks: 120,
  reviewBlocks: 120,
  sweepBlocks: 120,
  leaveBlocks: 240,
};

/** Strangers can verify the chain from its genesis for 57 days or more. */
export const usualMarket = {
  ...usualChain,
  name: 'market',
  about: 'An open market for training.',
  nodes: { validator: 4, requester: 1, provider: 1, auditor: 3 },
  simplex: { ...usualChain.simplex, steadyBlocks: true },
  ledger: {
    open: true,
    unbondingBlocks: 10_000_000,
    balance: 10_000_000,
    balances: { founder: 1_000_000_000 },
    market: deadlines,
  },
  market: { jobs: 0, workerStake: 1_000_000 },
  requesters: { tuning: 'matched' },
  expect: [{ sometimes: 'member-joined' }],
} satisfies ValueMap;
