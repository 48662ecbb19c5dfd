/**
 * The strategies of the market's participants, as decisions from plain values. A participant is honest in everything
 * that its strategy does not decide here.
 */
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { slotsMax } from '../calls.ts';
import type { Challenge, Lease } from '../entries.ts';
import type { MarketParameters } from '../parameters.ts';
import { segmentCount, segmentOf, type Span, type Work } from '../work-proof/terms.ts';
import { stateAfter } from '../work-proof/training.ts';
import type { Side } from './sides.ts';

export type { Side } from './sides.ts';

/** The description of each strategy except `honest`. */
export const strategiesOf = {
  sponsor: {
    silent: 'Funds its jobs, and then neither approves nor claims. Under rules 2 it still rechecks.',
    griefing: 'Disputes every lease without cause.',
  },
  worker: {
    lazy: 'Skips steps, and hides all of them behind one false segment.',
    colluding: 'A lazy worker whose friends are the colluding auditors.',
    griefing: 'Accepts offers and drops them.',
    hoarding: 'Accepts more leases than it can finish, and skips steps once it has banked a reputation.',
    sybil: 'A lazy worker that spreads its stake over several identities, and replaces each one that is banned.',
    'front-runner': 'Copies the pending tickets, acceptances, commitments and reveals of others, with a higher fee.',
    'non-planter': 'Under rules 2, shows its true checkpoints where it has to plant an error.',
  },
  auditor: {
    colluding:
      'Confirms the work of colluding workers, and withholds its secret from the beacon where that helps them.',
    griefing: 'Disputes every audit without cause.',
    'lazy-verifier': 'Confirms all work without a check.',
    'front-runner': 'Copies the pending finding of another auditor instead of checking, and outbids it for the bounty.',
    alarmist: 'Under rules 2, calls all work false without a check, and then concedes.',
    secretive:
      'Under rules 2, seals the shown checkpoints without a check, and unseals only if another auditor confirms them.',
  },
} as const;

export type Strategy = 'honest' | { [One in Side]: keyof (typeof strategiesOf)[One] }[Side];

export type Tactics = {
  readonly skip: number;
  readonly patient: boolean;
  readonly cautious: boolean;
  readonly identities: number;
  readonly bank: number;
};

export type Player = { readonly strategy: Strategy; readonly tactics: Tactics };

export const slotsOf = ({ strategy }: Player, slots: number): number => (strategy === 'hoarding' ? slotsMax : slots);

/**
 * The stake of each identity of a worker. A Sybil has fewer identities than it wants if the minimum stake forces that.
 */
export function identityStakesOf(
  { strategy, tactics }: Player,
  stake: number,
  { workerStakeMin }: MarketParameters,
): number[] {
  const length =
    strategy === 'sybil' ? Math.max(1, Math.min(tactics.identities, Math.floor(stake / workerStakeMin))) : 1;
  return Array.from({ length }, () => Math.floor(stake / length));
}

export const acceptsOffer = ({ strategy }: Player, canFinish: boolean): boolean =>
  canFinish || strategy === 'hoarding' || strategy === 'griefing';

export const dropsLease = ({ strategy }: Player): boolean => strategy === 'griefing';

/** How many of a lease's first steps the worker really trains. `paid` counts its paid leases. */
export function trainedSteps(
  { strategy, tactics }: Player,
  steps: number,
  record: { readonly paid: number; readonly reputation: number },
  rules: MarketParameters,
): number {
  const isTempted =
    strategy === 'hoarding' ? record.reputation >= tactics.bank : ['lazy', 'colluding', 'sybil'].includes(strategy);
  const waits = tactics.patient && record.paid < rules.probationLeases;
  return isTempted && !waits ? steps - Math.ceil(tactics.skip * steps) : steps;
}

/** A lease as its worker reports it: from `state`, with only the first `trained` steps done. */
export type Claim = { readonly work: Work; readonly state: Uint8Array; readonly span: Span; readonly trained: number };

/**
 * No contract can read these bytes, so every step leaves them as they are. Only the step that leads to them is false.
 */
const fixedPointLike = (state: Uint8Array): Uint8Array => new Uint8Array(state.length).fill(0xff);

/** The state that the worker claims after `steps` steps of its lease. */
export const claimedState = ({ work, state, span, trained }: Claim, steps: number): Uint8Array =>
  steps > trained ? fixedPointLike(state) : stateAfter(work, state, { first: span.first, steps });

export function claimedCheckpoints({ work, state, span, trained }: Claim, segments: number): Uint8Array[] {
  const checkpoints = [state];
  for (let index = 0; index < segmentCount(span, segments); index += 1) {
    const segment = segmentOf(span, segments, index);
    const isTrained = segment.first + segment.steps <= span.first + trained;
    checkpoints.push(isTrained ? stateAfter(work, checkpoints[index]!, segment) : fixedPointLike(state));
  }
  return checkpoints;
}

/**
 * The index of the first segment that a cheater has not fully trained. Null if all segments are true, as they also are
 * where an earlier cheater has left the state at the fixed point.
 */
export function falseSegmentOf({ state, span, trained }: Omit<Claim, 'work'>, segments: number): number | null {
  if (trained >= span.steps || equalBytes(state, fixedPointLike(state))) return null;
  return Array.from({ length: segmentCount(span, segments) }, (_, index) => segmentOf(span, segments, index)).findIndex(
    ({ first, steps }) => first + steps > span.first + trained,
  );
}

/**
 * Who in the first panel would see a false segment: no auditor, only friends, friends and strangers, or only strangers.
 */
export type Exposure = 'unseen' | 'friends' | 'mixed' | 'strangers';

export function exposureOf(
  { segments, auditors }: Challenge,
  falseSegment: number | null,
  isFriend: (auditor: string) => boolean,
  { panel }: MarketParameters,
): Exposure {
  if (falseSegment === null || !segments.includes(falseSegment)) return 'unseen';
  const seatedAuditors = auditors.slice(0, panel);
  return seatedAuditors.every(isFriend) ? 'friends' : seatedAuditors.some(isFriend) ? 'mixed' : 'strangers';
}

/**
 * Whether a worker reveals. A worker that does not reveal loses the same stake as a convicted worker, but is not
 * banned.
 */
export const reveals = ({ tactics }: Player, exposure: Exposure): boolean =>
  !tactics.cautious || exposure !== 'strangers';

/** `confirm` and `dispute` need no check. `copy` waits for the pending call of another seat. */
export type Response = 'check' | 'confirm' | 'dispute' | 'copy' | 'ignore';

/** `exposure` is the exposure of a friend's lease, and null for any other lease. */
export function auditResponseOf({ strategy, tactics }: Player, exposure: Exposure | null): Response {
  if (strategy === 'colluding' && exposure !== null) {
    return tactics.cautious && exposure === 'mixed' ? 'dispute' : 'confirm';
  }
  return strategy === 'lazy-verifier'
    ? 'confirm'
    : strategy === 'griefing'
      ? 'dispute'
      : strategy === 'front-runner'
        ? 'copy'
        : 'check';
}

/**
 * What an auditor seals in a trial: a root that it has checked, the shown root, a made-up root, or another auditor's
 * seal.
 */
export function trialResponseOf({ strategy }: Player): Exclude<Response, 'ignore'> {
  if (strategy === 'lazy-verifier' || strategy === 'secretive') return 'confirm';
  if (strategy === 'griefing' || strategy === 'alarmist') return 'dispute';
  return strategy === 'front-runner' ? 'copy' : 'check';
}

export const unseals = ({ strategy }: Player, { seats, trial }: Lease): boolean =>
  strategy !== 'secretive' || seats.some(({ root }) => root === trial!.shown);

export const plantsErrors = ({ strategy }: Player): boolean => strategy !== 'non-planter';

export const reviewResponseOf = ({ strategy }: Player, rechecks: boolean): Response =>
  strategy === 'silent' ? 'ignore' : strategy === 'griefing' ? 'dispute' : rechecks ? 'check' : 'confirm';

/**
 * Under version 2 of the rules a sponsor also repeats a lease that an auditor has denied, since that auditor may fail
 * to dispute. A `silent` sponsor then repeats leases as other sponsors do.
 */
export function sponsorResponseOf(
  player: Player,
  { seats }: Pick<Lease, 'seats'>,
  rechecks: boolean,
  { rules = 1 }: Pick<MarketParameters, 'rules'>,
): Response {
  if (rules === 1) return reviewResponseOf(player, rechecks);
  const repeats = rechecks || seats.some(({ dissents }) => dissents === true);
  return repeats && player.strategy === 'silent' ? 'check' : reviewResponseOf(player, repeats);
}

export const approves = ({ strategy }: Player): boolean => strategy !== 'silent';

/**
 * Whether the last member of the beacon withholds its secret. `leases` are the false leases of its friends, with what
 * the secret would expose. A second draw audits all of them, and misses each with the chance `escape`. `penalty` is
 * what silence costs the member.
 */
export function withholdsSecret(
  leases: readonly { readonly exposure: Exposure; readonly loss: number; readonly escape: number }[],
  penalty: number,
): boolean {
  const expectedSaving = leases.reduce(
    (sum, { exposure, loss, escape }) =>
      sum + loss * (exposure === 'unseen' || exposure === 'friends' ? escape - 1 : escape),
    0,
  );
  return expectedSaving > penalty;
}
