/**
 * How an auditor judges a *lease*, the span of a job's training steps that one worker has taken. The worker's
 * checkpoints divide the lease into *segments*, of which the random beacon samples some. The auditor checks the
 * worker's *opening* of each: its first state and its matrix products (protocols/market/work-proof/audits.ts). If an
 * opening is late or unreadable, the auditor trains the whole lease again.
 *
 * trials.ts has the sealed audits of version 2 of the market's rules (`ledger.market.rules`).
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  auditResponseOf,
  exposureOf,
  falseSegmentOf,
  trainedSteps,
  type Exposure,
} from '../../../protocols/market/economy/strategies.ts';
import type { Lease } from '../../../protocols/market/entries.ts';
import { drawCheckSeed } from '../../../protocols/market/exchange/acts.ts';
import { bundleBatchesMax } from '../../../protocols/market/exchange/messages.ts';
import { checkTask, type Checked } from '../../../protocols/market/exchange/tasks.ts';
import { repetitionBlocks } from '../../../protocols/market/jobs/duties.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { pickWitnessLimit } from '../../../protocols/market/work-proof/referee.ts';
import { segmentOf } from '../../../protocols/market/work-proof/terms.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { ensureLeaseRepeated } from '../party/disputing.ts';
import {
  bundleLabel,
  ensureFitChecked,
  fetchBundle,
  fetchOpening,
  fetchState,
  isFetchOverdue,
} from '../party/exchange.ts';
import {
  decideOnce,
  ensureComputed,
  ensureSaved,
  ensureVaultResult,
  heldStateOf,
  itemOf,
  putState,
  stateLabel,
} from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobTransaction, type PendingTransaction } from '../party/state.ts';
import type { AuditorState } from './state.ts';

type At = JobScopeOf<AuditorState>;

/** A number names a false segment by its place among the sampled ones. `lease` says that the final result is false. */
type Verdict = 'sound' | 'unavailable' | 'lease' | number;

export const fetchLeaseBundle = (at: At): BlobRef | undefined => fetchBundle(at, [at.job.lease!.node, at.job.node]);
export const fetchStartState = (at: At): BlobRef | undefined =>
  fetchState(at, at.job.artifact, [at.job.lease!.node, at.job.node, at.job.holder]);

/** Fetches the opening of a sampled segment, and checks it with a random seed from the vault. */
function ensureOpeningChecked(at: At, bundle: BlobRef | undefined, place: number): Checked | undefined {
  const { step } = at;
  const { lease, terms } = at.job;
  const { parameters, workload } = at.own.state;
  const { challenge, ends } = lease!;
  const opening = fetchOpening(at, place);
  if (bundle === undefined || opening === undefined) return undefined;
  const drawing = drawCheckSeed.call({ name: step.profile.self, challenge: challenge!.seed, opening: opening.blob });
  const seed = ensureVaultResult<BlobRef>(at, `seed ${place}`, drawing);
  const span = segmentOf(lease!, parameters.segments, challenge!.segments[place]!);
  if (seed === undefined) return undefined;
  const input = { bundle, stepGas: terms.stepGas, span, opening, ...ends[place]!, seed, share: workload.checkCost };
  const result = ensureComputed(
    at,
    `checked ${place}`,
    checkTask,
    { ...input, ...pickWitnessLimit(parameters) },
    'check',
  );
  if (result !== undefined && result.state !== null) putState(at, result.state);
  return result;
}

/** Trains the lease again. It blames a segment if it can, since the auditors that confirmed it are then slashed too. */
function judgeByRepetition(at: At, bundle: BlobRef | undefined): Verdict | undefined {
  const { challenge, ends, result } = at.job.lease!;
  const state = fetchStartState(at);
  const fit = bundle && state && ensureFitChecked(at, bundle, state);
  // The gas of such a lease does not bound the time that a repetition takes.
  if (fit === 'stepGasTooLow') return 'unavailable';
  const checkpoints = fit && ensureLeaseRepeated(at, bundle!, state!);
  if (checkpoints === undefined) return undefined;
  const sampled = challenge!.segments.map((index, place) => {
    putState(at, checkpoints[index]!);
    return {
      starts: checkpoints[index]!.blob === ends[place]!.before,
      ends: checkpoints[index + 1]!.blob === ends[place]!.after,
    };
  });
  const wrong = sampled.findIndex((segment) => segment.starts && !segment.ends);
  if (wrong >= 0) return wrong;
  if (checkpoints.at(-1)!.blob !== result) return 'lease';
  // The auditor confirms only what it could defend in a dispute.
  return fit === 'fits' && sampled.every(({ starts }) => starts) ? 'sound' : 'unavailable';
}

/**
 * Checks the lease, and returns undefined while that takes. The openings may take a third of `reviewBlocks`, and the
 * last third is kept for the transaction. The deadline has further blocks for training the lease again.
 */
function judgeLease(at: At): Verdict | undefined {
  const { step } = at;
  const { id, deadline, lease, terms } = at.job;
  const { parameters } = at.own.state;
  if (terms.batches > bundleBatchesMax) return 'unavailable';
  const bundle = fetchLeaseBundle(at);
  const left = deadline - step.height;
  const { reviewBlocks } = parameters;
  // Version 2 of the rules has no openings.
  const findings = hasRules2(parameters)
    ? ['unreadable']
    : lease!.ends.map((_, place) => ensureOpeningChecked(at, bundle, place)?.finding);
  const observeVerdict = (by: string, verdict: Verdict): Verdict => {
    step.observe('lease-checked', { job: id, lease: lease!.number, by, isSound: verdict === 'sound' });
    return verdict;
  };
  if (findings.includes('wrong')) return observeVerdict('openings', findings.indexOf('wrong'));
  if (findings.every((finding) => finding === 'sound')) return observeVerdict('openings', 'sound');
  const spare = left - repetitionBlocks(lease!, terms.stepGas, parameters);
  const areOpeningsDue = !hasRules2(parameters) && 3 * spare <= 2 * reviewBlocks;
  const isOpeningLate = areOpeningsDue && lease!.ends.some((_, place) => !fetchOpening(at, place));
  if (isOpeningLate || findings.includes('unreadable')) {
    const verdict = judgeByRepetition(at, bundle);
    if (verdict !== undefined) return observeVerdict('repetition', verdict);
  }

  const lacksInputs = bundle === undefined || heldStateOf(at, lease!.artifact) === undefined;
  const isLate = 3 * left <= reviewBlocks;
  return lacksInputs && isLate && isFetchOverdue(at) ? 'unavailable' : undefined;
}

/**
 * Who would see the false segment of a colluding provider, whose tactics this auditor knows. Null if the provider does
 * not collude with this auditor, or has not cheated.
 */
export function exposureTo({ player, parameters, friends, ringKeys }: AuditorState, lease: Lease): Exposure | null {
  if (!friends.includes(lease.node) || lease.result === lease.artifact) return null;
  const paid = lease.challenge!.cause === 'probation' ? 0 : parameters.probationLeases;
  const trained = trainedSteps(player, lease.steps, { paid, reputation: 0 }, parameters);
  const falseSegment = falseSegmentOf({ state: new Uint8Array(1), span: lease, trained }, parameters.segments);
  return falseSegment === null
    ? null
    : exposureOf(lease.challenge!, falseSegment, (account) => ringKeys.includes(account), parameters);
}

/**
 * Reaches a verdict as the auditor's strategy says. An auditor that copies sees no pending calls, since it is a light
 * client. So it waits for another's confirmation on the ledger, or until half of the time has passed.
 */
function reachVerdict(at: At): Verdict | undefined {
  const { step } = at;
  const { id, deadline, lease } = at.job;
  const { state } = at.own;
  const exposure = exposureTo(state, lease!);
  const response = auditResponseOf(state.player, exposure);
  if (response === 'check' || (response === 'dispute' && exposure !== null)) return judgeLease(at);
  if (response === 'dispute') return 0;
  const waits =
    !lease!.seats.some(({ finding }) => finding === 'sound') &&
    2 * (deadline - step.height) > state.parameters.reviewBlocks;
  if (response === 'copy' && waits) return undefined;
  if (exposure !== null && exposure !== 'unseen') {
    step.observe('work-falsified', { account: state.account, job: id, lease: lease!.number });
  }
  return 'sound';
}

/** Returns `attest` or `dispute`, once the auditor has a verdict and has saved what a dispute would need. */
export function prepareFinding(at: At): PendingTransaction | undefined {
  const { id: job } = at.job;
  const { number: lease, ends, artifact } = at.job.lease!;
  const verdict = itemOf<Verdict>(at, 'verdict') ?? reachVerdict(at);
  if (verdict === undefined) return undefined;
  decideOnce(at, 'verdict', () => verdict);
  const labels = [bundleLabel, ...[artifact, ...ends.map(({ before }) => before)].map(stateLabel)];
  const held = labels.filter((label) => itemOf(at, label) !== undefined);
  if (verdict !== 'unavailable' && !ensureSaved(at, ...held)) return undefined;
  if (verdict === 'sound' || verdict === 'unavailable') {
    return jobTransaction(at, { type: 'attest', job, lease, finding: verdict });
  }
  return jobTransaction(at, { type: 'dispute', job, lease, about: verdict });
}

/**
 * Makes sure that the auditor has the first state of each dispute in which it takes part. If it never checked the
 * lease, or has lost its disk, it computes that state from the lease's start.
 */
export function ensureDisputeStates(step: ChainStep, own: Own<AuditorState>): void {
  for (const id of Object.keys(own.state.folders).sort()) {
    const { job } = own.state.folders[id]!;
    const { account } = own.state;
    if (job?.dispute?.challenger !== account && job?.dispute?.defenders.includes(account) !== true) continue;
    const at = { step, own, job: job! };
    const bundle = fetchLeaseBundle(at);
    if (heldStateOf(at, job!.dispute!.whole.before) !== undefined) continue;
    const state = fetchStartState(at);
    if (bundle === undefined || state === undefined) continue;
    for (const checkpoint of ensureLeaseRepeated(at, bundle, state) ?? []) putState(at, checkpoint);
  }
}
