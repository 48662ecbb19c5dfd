/** The parts of the real system that the roles of this hunt run. A plant replaces some of them. */
import { primitivesPure } from '../../../src/crypto/primitives-pure.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import type { Micros } from '../../../src/kernel/time.ts';
import { auditOf } from '../../../src/protocols/chain/ledger/audit.ts';
import { eventWords } from '../../../src/protocols/chain/ledger/events.ts';
import type { Action } from '../../../src/protocols/chain/ledger/transactions.ts';
import { bitmapOf, nullifyBallot, quorumIn, type ValidatorSet } from '../../../src/protocols/chain/simplex/votes.ts';
import type { MarketRules } from '../../../src/protocols/market/books.ts';
import type { Call } from '../../../src/protocols/market/calls.ts';
import { dutyOf } from '../../../src/protocols/market/jobs/duties.ts';
import { ticketChallenge } from '../../../src/protocols/market/members/admission.ts';
import { soundRules } from '../../../src/protocols/market/rules.ts';
import { execute } from '../../../src/protocols/market/vm/machine.ts';
import { checkSegment } from '../../../src/protocols/market/work-proof/audits.ts';
import { faultOfBudget, type Budget } from '../../../src/protocols/personal-data/budget.ts';

/** The time between two blocks. */
export const blockUs = 100_000;

export const soundParts = {
  /** A node offers its wall clock, which the sound rules do not read. */
  rulesAt: (_now: Micros): MarketRules => soundRules,
  auditOf,
  /** The events that the documentation lists. */
  catalogue: Object.keys(eventWords),

  dutyOf,
  ticketChallenge,
  checkSegment,
  actionOf: (call: Call): Action => ({ type: 'market', call }),

  execute,
  /** `signers` are in the order in which their votes arrived. */
  isQuorum: (set: ValidatorSet, signers: readonly number[]): boolean =>
    quorumIn(set, { ballot: nullifyBallot(set.epoch, 1), signers: bitmapOf(set, signers), signatures: [] }) !==
    undefined,

  /** `record` is null if the disk cannot read it. `first` is the budget with which the person enrolled. */
  budgetIn: (record: Value, first: Budget): Budget | null =>
    faultOfBudget(primitivesPure, record, first.owner) === undefined ? (record as Budget) : null,
};

export type Parts = typeof soundParts;
