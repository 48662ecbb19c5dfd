/** An auditor's finding: by the worker's openings, or by repeating the lease where it gets none that it can read. */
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
import { checkFitTask, checkTask, type Checked } from '../../../protocols/market/exchange/tasks.ts';
import { repetitionBlocks } from '../../../protocols/market/jobs/duties.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { segmentOf } from '../../../protocols/market/work-proof/terms.ts';
import type { Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { repeatedLease } from '../party/disputing.ts';
import { bundleLabel, fetchedBundle, fetchedOpening, fetchedState, hasAskedInVain } from '../party/exchange.ts';
import { askedOfVault, decided, itemOf, keeps, made, putState, stateLabel, stateOf } from '../party/folders.ts';
import type { CaseOf } from '../party/role.ts';
import { wishOf, type Wish } from '../party/state.ts';
import type { State } from './state.ts';

type At = CaseOf<State>;

/** A number is the place of a false segment, and `lease` says that the result is false. */
type Verdict = 'sound' | 'unavailable' | 'lease' | number;

export const bundleOf = (at: At): BlobRef | undefined => fetchedBundle(at, [at.job.lease!.node, at.job.node]);
export const artifactOf = (at: At): BlobRef | undefined =>
  fetchedState(at, at.job.artifact, [at.job.lease!.node, at.job.node, at.job.holder]);

function checked(at: At, bundle: BlobRef | undefined, place: number): Checked | undefined {
  const {
    step,
    job: {
      lease,
      terms: { stepGas },
    },
    own: {
      state: { parameters, workload },
    },
  } = at;
  const { challenge, ends } = lease!;
  const opening = fetchedOpening(at, place);
  if (bundle === undefined || opening === undefined) return undefined;
  const drawing = drawCheckSeed.call({ name: step.profile.self, challenge: challenge!.seed, opening: opening.blob });
  const seed = askedOfVault<BlobRef>(at, `seed ${place}`, drawing);
  const span = segmentOf(lease!, parameters.segments, challenge!.segments[place]!);
  const input = seed && { bundle, stepGas, span, opening, ...ends[place]!, seed, share: workload.checkCost };
  const result = input && made(at, `checked ${place}`, checkTask, input, 'check');
  if (result !== undefined && result.state !== null) putState(at, result.state);
  return result;
}

/** It prefers to dispute a segment, because those that confirmed it are then slashed too. */
function byRepetition(at: At, bundle: BlobRef | undefined): Verdict | undefined {
  const { challenge, ends, result } = at.job.lease!;
  const state = artifactOf(at);
  const fit = bundle && state && made(at, 'fit', checkFitTask, { bundle, state, stepGas: at.job.terms.stepGas });
  // The gas of such a lease does not bound the time that a repetition takes.
  if (fit === 'stepGasTooLow') return 'unavailable';
  const checkpoints = fit && repeatedLease(at, bundle!, state!);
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
  // It confirms only what it can defend.
  return fit === 'fits' && sampled.every(({ starts }) => starts) ? 'sound' : 'unavailable';
}

/**
 * Of the blocks for a review, a third is for the openings and a third is kept for the call. The lease's own time is for
 * repeating it.
 */
function judged(at: At): Verdict | undefined {
  const {
    step,
    job: { id, deadline, lease, terms },
    own: {
      state: { parameters },
    },
  } = at;
  if (terms.batches > bundleBatchesMax) return 'unavailable';
  const bundle = bundleOf(at);
  const left = deadline - step.height;
  const { reviewBlocks } = parameters;
  // Rules 2 have no openings.
  const findings = hasRules2(parameters)
    ? ['unreadable']
    : lease!.ends.map((_, place) => checked(at, bundle, place)?.finding);
  const told = (by: string, verdict: Verdict | undefined): Verdict | undefined => {
    if (verdict !== undefined) {
      step.observe('lease-checked', { job: id, lease: lease!.number, by, isSound: verdict === 'sound' });
    }
    return verdict;
  };
  if (findings.includes('wrong')) return told('openings', findings.indexOf('wrong'));
  if (findings.every((finding) => finding === 'sound')) return told('openings', 'sound');
  const spare = left - repetitionBlocks(lease!, terms.stepGas, parameters);
  const isMissing = (): boolean => lease!.ends.some((_, place) => !fetchedOpening(at, place));
  const isLate = !hasRules2(parameters) && 3 * spare <= 2 * reviewBlocks && isMissing();
  const verdict = isLate || findings.includes('unreadable') ? told('repetition', byRepetition(at, bundle)) : undefined;
  const lacks = bundle === undefined || stateOf(at, lease!.artifact) === undefined;
  return verdict ?? (lacks && 3 * left <= reviewBlocks && hasAskedInVain(at) ? 'unavailable' : undefined);
}

/**
 * A colluder knows its friend's tactics, and so which segment is false. Null if the lease is no friend's, or is true.
 */
export function exposureTo({ player, parameters, friends, ringKeys }: State, lease: Lease): Exposure | null {
  if (!friends.includes(lease.node) || lease.result === lease.artifact) return null;
  const paid = lease.challenge!.cause === 'probation' ? 0 : parameters.probationLeases;
  const trained = trainedSteps(player, lease.steps, { paid, reputation: 0 }, parameters);
  const falseSegment = falseSegmentOf({ state: new Uint8Array(1), span: lease, trained }, parameters.segments);
  return falseSegment === null
    ? null
    : exposureOf(lease.challenge!, falseSegment, (account) => ringKeys.includes(account), parameters);
}

/**
 * A light client sees no pending calls, so a front-runner copies final findings, and confirms when half of the time has
 * passed.
 */
function verdictOf(at: At): Verdict | undefined {
  const {
    step,
    job: { id, deadline, lease },
    own: { state },
  } = at;
  const exposure = exposureTo(state, lease!);
  const response = auditResponseOf(state.player, exposure);
  if (response === 'check' || (response === 'dispute' && exposure !== null)) return judged(at);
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

/** What a dispute needs is on the disk before the call. */
export function findingOf(at: At): Wish | undefined {
  const { id: job } = at.job;
  const { number: lease, ends, artifact } = at.job.lease!;
  const verdict = itemOf<Verdict>(at, 'verdict') ?? verdictOf(at);
  if (verdict === undefined) return undefined;
  decided(at, 'verdict', () => verdict);
  const labels = [bundleLabel, ...[artifact, ...ends.map(({ before }) => before)].map(stateLabel)];
  if (verdict !== 'unavailable' && !keeps(at, ...labels.filter((label) => itemOf(at, label) !== undefined))) {
    return undefined;
  }
  if (verdict === 'sound' || verdict === 'unavailable') {
    return wishOf(at, { type: 'attest', job, lease, finding: verdict });
  }
  return wishOf(at, { type: 'dispute', job, lease, about: verdict });
}

/**
 * A party to a dispute that lacks its first state, because it never checked or lost its disk, computes it from the
 * lease's start.
 */
export function prepareDefences(step: Step, own: Own<State>): void {
  for (const id of Object.keys(own.state.folders).sort()) {
    const { job } = own.state.folders[id]!;
    const { account } = own.state;
    if (job?.dispute?.challenger !== account && job?.dispute?.defenders.includes(account) !== true) continue;
    const at = { step, own, job: job! };
    const bundle = bundleOf(at);
    if (stateOf(at, job!.dispute!.whole.before) !== undefined) continue;
    const state = artifactOf(at);
    for (const checkpoint of (bundle && state && repeatedLease(at, bundle, state)) ?? []) putState(at, checkpoint);
  }
}
