/** Properties of the market, judged from what validators observe. They share no code with the transitions. */
import type { Property } from '../../kernel/properties.ts';
import {
  auditorsLoseForCause,
  auditorsLoseShares,
  challengesComeLater,
  panelsAreFull,
  withholdingAudits,
} from './invariants/audits.ts';
import {
  challengersHaveStanding,
  depositsAreLocked,
  depositsFollowPay,
  refereeDecides,
} from './invariants/disputes.ts';
import {
  deadlinesHold,
  disputesEnd,
  escrowEnds,
  lifeCycle,
  noJobStandsStill,
  reviewsEnd,
  rightParty,
} from './invariants/jobs.ts';
import { consentIsValid, leasesEndOnce, paidBySteps, slashedOnce } from './invariants/leases.ts';
import { speedIsMeasured, stakeStaysBonded, targetsFollowSchedule, ticketsMeetTargets } from './invariants/members.ts';
import { convictsAreRedone } from './invariants/redo.ts';
import { findingsAreBlind, onlyCheckingIsPaid, plantsAreDrawn } from './invariants/trials.ts';

export const marketInvariants: readonly Property[] = [
  lifeCycle,
  rightParty,
  deadlinesHold,
  noJobStandsStill,
  reviewsEnd,
  disputesEnd,
  escrowEnds,
  consentIsValid,
  leasesEndOnce,
  paidBySteps,
  slashedOnce,
  convictsAreRedone,
  challengesComeLater,
  withholdingAudits,
  panelsAreFull,
  auditorsLoseForCause,
  auditorsLoseShares,
  challengersHaveStanding,
  depositsFollowPay,
  depositsAreLocked,
  refereeDecides,
  ticketsMeetTargets,
  targetsFollowSchedule,
  speedIsMeasured,
  stakeStaysBonded,
  findingsAreBlind,
  plantsAreDrawn,
  onlyCheckingIsPaid,
];
