/** An auditor in a trial: it finds the true checkpoints, seals their root, unseals it, and disputes another one. */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { firstDifference, publishedCheckpoints } from '../../../protocols/market/audits/seals.ts';
import { trialResponseOf, unseals } from '../../../protocols/market/economy/strategies.ts';
import type { Seat } from '../../../protocols/market/entries.ts';
import { bundleBatchesMax } from '../../../protocols/market/exchange/messages.ts';
import { checkFitTask } from '../../../protocols/market/exchange/tasks.ts';
import { sealFinding, signWithSecret } from '../../../protocols/market/exchange/trial-acts.ts';
import { sitsInTrial } from '../../../protocols/market/jobs/duties.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { repeatedLease } from '../party/disputing.ts';
import { bundleLabel, hasAskedInVain } from '../party/exchange.ts';
import { askedOfVault, decided, itemOf, keeps, made, putState, stateLabel, stateOf } from '../party/folders.ts';
import type { CaseOf } from '../party/role.ts';
import { wishIn, wishOf, type Wish } from '../party/state.ts';
import { artifactOf, bundleOf, exposureTo, findingOf } from './audits.ts';
import type { State } from './state.ts';

type At = CaseOf<State>;

/** The checkpoints that the auditor holds to be true. */
type Truth = readonly Digest[] | 'unavailable';

const truthLabel = 'true checkpoints';

const rootOf = (truth: Truth): Digest | null => (truth === 'unavailable' ? null : rootOfCheckpoints(truth));
const seatOf = ({ job, own }: At): Seat => job.lease!.seats.find(({ account }) => account === own.state.account)!;

function heldDigests(at: At, states: readonly BlobRef[]): Digest[] {
  for (const state of states) putState(at, state);
  return states.map(({ blob }) => blob);
}

/** It names no root that it could not defend. */
function byRepetition(at: At): Truth | undefined {
  const bundle = bundleOf(at);
  const state = artifactOf(at);
  const fit = bundle && state && made(at, 'fit', checkFitTask, { bundle, state, stepGas: at.job.terms.stepGas });
  if (fit === undefined) return undefined;
  if (fit !== 'fits') return 'unavailable';
  const states = repeatedLease(at, bundle!, state!);
  return states && heldDigests(at, states);
}

/** It keeps a third of the blocks of the review for its call. */
function checkedTruth(at: At): Truth | undefined {
  const { deadline, lease, terms } = at.job;
  if (terms.batches > bundleBatchesMax) return 'unavailable';
  const truth = byRepetition(at);
  if (truth !== undefined) {
    at.step.observe('lease-checked', { job: at.job.id, lease: lease!.number, by: 'repetition', isSound: null });
    return truth;
  }
  const lacks = bundleOf(at) === undefined || stateOf(at, lease!.artifact) === undefined;
  const isLate = 3 * (deadline - at.step.height) <= at.own.state.parameters.reviewBlocks;
  return lacks && isLate && hasAskedInVain(at) ? 'unavailable' : undefined;
}

/** A colluder confirms what a cheating friend shows, since no message tells it of a plant. */
function claimedTruth(at: At): Truth | undefined {
  const lease = at.job.lease!;
  const { player, account } = at.own.state;
  const response = trialResponseOf(player);
  if (response === 'dispute') return [lease.artifact];
  if (response !== 'check') return publishedCheckpoints(lease);
  const exposure = exposureTo(at.own.state, lease);
  if (exposure === null || (exposure === 'mixed' && player.tactics.cautious)) return checkedTruth(at);
  at.step.observe('work-falsified', { account, job: at.job.id, lease: lease.number });
  return publishedCheckpoints(lease);
}

function sealFor(at: At, root: Digest | null): Digest | undefined {
  const finding = { job: at.job.id, lease: at.job.lease!.number, root };
  return askedOfVault(at, `seal of ${root}`, sealFinding.call({ name: at.step.profile.self, ...finding }));
}

/** The finding, and what a dispute about it needs, are on the disk before the seal is sent. */
function ownSeal(at: At): Digest | undefined {
  const truth = itemOf<Truth>(at, truthLabel) ?? claimedTruth(at);
  if (truth === undefined) return undefined;
  decided(at, truthLabel, () => truth);
  const evidence = truth === 'unavailable' ? [] : [bundleLabel, ...truth.map(stateLabel)];
  const held = evidence.filter((label) => itemOf(at, label) !== undefined);
  return keeps(at, truthLabel, ...held) ? sealFor(at, rootOf(truth)) : undefined;
}

function sealingOf(at: At): Wish | undefined {
  const { seats, number: lease } = at.job.lease!;
  const copies = trialResponseOf(at.own.state.player) === 'copy';
  const seal = copies ? seats.find((seat) => seat.seal !== undefined)?.seal : ownSeal(at);
  return seal === undefined ? undefined : wishOf(at, { type: 'seal', job: at.job.id, lease, seal });
}

/** The root behind its seal. After a lost disk it tries the two that need no work, and then repeats the lease. */
function sealedRoot(at: At): Digest | null | undefined {
  const kept = itemOf<Truth>(at, truthLabel) ?? 'unavailable';
  for (const root of [rootOf(kept), null, at.job.lease!.trial!.shown]) {
    const seal = sealFor(at, root);
    if (seal === undefined) return undefined;
    if (seal === seatOf(at).seal) return root;
  }
  const repeated = trialResponseOf(at.own.state.player) === 'check' ? byRepetition(at) : undefined;
  return repeated && rootOf(repeated);
}

function unsealingOf(at: At): Wish | undefined {
  const lease = at.job.lease!;
  const root = unseals(at.own.state.player, lease) ? sealedRoot(at) : undefined;
  if (root === undefined) return undefined;
  const call = { type: 'unseal', job: at.job.id, lease: lease.number, root } as const;
  return wishIn(at, 'unseal', (ordered) => signWithSecret.call({ ...ordered, call }));
}

/** The first segment that differs begins with a true state, so an auditor that has checked wins its dispute. */
function dissentOf(at: At): Wish | undefined {
  const lease = at.job.lease!;
  const { player } = at.own.state;
  const of = { job: at.job.id, lease: lease.number };
  const concession = wishOf(at, { type: 'attest', ...of, finding: 'sound' });
  if (player.strategy === 'griefing') return wishOf(at, { type: 'dispute', ...of, about: 0 });
  if (trialResponseOf(player) !== 'check') return concession;
  const kept = itemOf<Truth>(at, truthLabel) ?? 'unavailable';
  const truth = kept === 'unavailable' ? byRepetition(at) : kept;
  if (truth === undefined || truth === 'unavailable') return undefined;
  const segment = firstDifference(truth, publishedCheckpoints(lease));
  if (segment === null) return concession;
  return wishOf(at, { type: 'dispute', ...of, about: lease.challenge!.segments.indexOf(segment) });
}

/** The call that an open seat owes, under either rules. */
export function auditOf(at: At): Wish | undefined {
  const lease = at.job.lease!;
  if (!sitsInTrial(lease, at.own.state.account)) return findingOf(at);
  if (lease.result !== null) return dissentOf(at);
  return lease.trial!.turn === 'seal' ? sealingOf(at) : unsealingOf(at);
}
