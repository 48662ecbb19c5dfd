/**
 * The families of situations. Each is one measure of coverage. A corpus stores these numbers, so they must not change.
 */
export const families = {
  /** What a step was given, changed and sent: in effect, the branch that its handler took. */
  step: 0,
  /** The last few observations, and which of them came from the same node. */
  history: 1,
  /** One column of the abstract state (abstract-state.ts), such as the order of the nodes' terms. */
  column: 2,
  /** Two ways in which two nodes differ, such as a later term with a shorter log. */
  difference: 3,
  /** One cell of the abstract state, one change of a field, or one observation with its cause. */
  fact: 4,
  /** A step after which few more faults could damage replicated data (hazards.ts). */
  hazard: 5,
  /** What happens after a rare fact or a hazard. The archive chooses a follow-up only by way of that situation. */
  followUp: 6,
} as const;
