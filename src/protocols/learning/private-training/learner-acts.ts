/**
 * Lists the acts that the local learner (../learner/local-learner.ts) needs. An *act* is a function that runs inside a
 * node's vault (kernel/vault.ts).
 */
import type { AnyAct } from '../../../crypto/acts.ts';
import { grantScore } from './site-score.ts';
import { countSpending } from './step-count.ts';
import { applyWithdrawals, chargeSite, openShard, sealShard } from './worker-acts.ts';

/** The vault's acts for trainings and scores. A role that takes revocations also needs `revokeSubject`. */
export const learnerActs: readonly AnyAct[] = [
  sealShard,
  applyWithdrawals,
  openShard,
  chargeSite,
  grantScore,
  countSpending,
];
