/**
 * An auditor's calls in a trial, which is the audit under version 2 of the rules. The auditor computes the lease's
 * checkpoints, and commits to their root in a seal so that no other auditor can copy it. It then unseals the root, and
 * disputes a result that differs.
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { firstDifference, publishedCheckpoints } from '../../../protocols/market/audits/seals.ts';
import { trialResponseOf, unseals } from '../../../protocols/market/economy/strategies.ts';
import type { Seat } from '../../../protocols/market/entries.ts';
import { bundleBatchesMax } from '../../../protocols/market/exchange/messages.ts';
import { sealFinding, signWithSecret } from '../../../protocols/market/exchange/trial-acts.ts';
import { sitsInTrial } from '../../../protocols/market/jobs/duties.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { ensureLeaseRepeated } from '../party/disputing.ts';
import { bundleLabel, ensureFitChecked, isFetchOverdue } from '../party/exchange.ts';
import {
  decideOnce,
  ensureSaved,
  ensureVaultResult,
  heldStateOf,
  itemOf,
  putState,
  stateLabel,
} from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobTransaction, jobTransactionSignedBy, type PendingTransaction } from '../party/state.ts';
import { exposureTo, fetchLeaseBundle, fetchStartState, prepareFinding } from './audits.ts';
import type { AuditorState } from './state.ts';

type At = JobScopeOf<AuditorState>;

/** The checkpoints that the auditor claims to be correct. */
type TrialFinding = readonly Digest[] | 'unavailable';

const findingLabel = 'true checkpoints';

const rootOf = (truth: TrialFinding): Digest | null => (truth === 'unavailable' ? null : rootOfCheckpoints(truth));
const seatOf = ({ job, own }: At): Seat => job.lease!.seats.find(({ account }) => account === own.state.account)!;

/** Puts the states into the folder, and returns their digests. */
function putCheckpoints(at: At, states: readonly BlobRef[]): Digest[] {
  for (const state of states) putState(at, state);
  return states.map(({ blob }) => blob);
}

/** Trains the lease again. Inputs that do not fit count as unavailable, since the auditor could not defend a root. */
function recomputeCheckpoints(at: At): TrialFinding | undefined {
  const bundle = fetchLeaseBundle(at);
  const state = fetchStartState(at);
  const fit = bundle && state && ensureFitChecked(at, bundle, state);
  if (fit === undefined) return undefined;
  if (fit !== 'fits') return 'unavailable';
  const states = ensureLeaseRepeated(at, bundle!, state!);
  return states && putCheckpoints(at, states);
}

/** Checks the lease honestly. It gives up on missing inputs when only a third of `reviewBlocks` is left. */
function checkLease(at: At): TrialFinding | undefined {
  const { deadline, lease, terms } = at.job;
  if (terms.batches > bundleBatchesMax) return 'unavailable';
  const truth = recomputeCheckpoints(at);
  if (truth !== undefined) {
    at.step.observe('lease-checked', { job: at.job.id, lease: lease!.number, by: 'repetition', isSound: null });
    return truth;
  }
  const lacks = fetchLeaseBundle(at) === undefined || heldStateOf(at, lease!.artifact) === undefined;
  const isLate = 3 * (deadline - at.step.height) <= at.own.state.parameters.reviewBlocks;
  return lacks && isLate && isFetchOverdue(at) ? 'unavailable' : undefined;
}

/**
 * Chooses the finding by the auditor's strategy. A colluder confirms whatever a cheating friend shows, since no message
 * tells it of a planted error.
 */
function chooseFinding(at: At): TrialFinding | undefined {
  const lease = at.job.lease!;
  const { player, account } = at.own.state;
  const response = trialResponseOf(player);
  if (response === 'dispute') return [lease.artifact];
  if (response !== 'check') return publishedCheckpoints(lease);
  const exposure = exposureTo(at.own.state, lease);
  if (exposure === null || (exposure === 'mixed' && player.tactics.cautious)) return checkLease(at);
  at.step.observe('work-falsified', { account, job: at.job.id, lease: lease.number });
  return publishedCheckpoints(lease);
}

function ensureSealComputed(at: At, root: Digest | null): Digest | undefined {
  const finding = { job: at.job.id, lease: at.job.lease!.number, root };
  return ensureVaultResult(at, `seal of ${root}`, sealFinding.call({ name: at.step.profile.self, ...finding }));
}

/** Returns the seal of the auditor's finding, once the finding and what a dispute would need are on the disk. */
function ensureOwnSeal(at: At): Digest | undefined {
  const truth = itemOf<TrialFinding>(at, findingLabel) ?? chooseFinding(at);
  if (truth === undefined) return undefined;
  decideOnce(at, findingLabel, () => truth);
  const evidence = truth === 'unavailable' ? [] : [bundleLabel, ...truth.map(stateLabel)];
  const held = evidence.filter((label) => itemOf(at, label) !== undefined);
  return ensureSaved(at, findingLabel, ...held) ? ensureSealComputed(at, rootOf(truth)) : undefined;
}

function prepareSeal(at: At): PendingTransaction | undefined {
  const { seats, number: lease } = at.job.lease!;
  const copies = trialResponseOf(at.own.state.player) === 'copy';
  const seal = copies ? seats.find((seat) => seat.seal !== undefined)?.seal : ensureOwnSeal(at);
  return seal === undefined ? undefined : jobTransaction(at, { type: 'seal', job: at.job.id, lease, seal });
}

/** A `root` of null is the finding that the inputs were unavailable. */
type RootSearch = { readonly kind: 'found'; readonly root: Digest | null } | { readonly kind: 'pending' };

/**
 * Finds the root behind the auditor's seal. If the disk has lost the finding, it tries the two roots that need no work,
 * which are null and the one that the provider showed. Then it trains the lease again.
 */
function findSealedRoot(at: At): RootSearch {
  const kept = itemOf<TrialFinding>(at, findingLabel) ?? 'unavailable';
  for (const root of [rootOf(kept), null, at.job.lease!.trial!.shown]) {
    const seal = ensureSealComputed(at, root);
    if (seal === undefined) return { kind: 'pending' };
    if (seal === seatOf(at).seal) return { kind: 'found', root };
  }
  const repeated = trialResponseOf(at.own.state.player) === 'check' ? recomputeCheckpoints(at) : undefined;
  return repeated === undefined ? { kind: 'pending' } : { kind: 'found', root: rootOf(repeated) };
}

function prepareUnseal(at: At): PendingTransaction | undefined {
  const lease = at.job.lease!;
  if (!unseals(at.own.state.player, lease)) return undefined;
  const search = findSealedRoot(at);
  if (search.kind === 'pending') return undefined;
  const call = { type: 'unseal', job: at.job.id, lease: lease.number, root: search.root } as const;
  return jobTransactionSignedBy(at, 'unseal', (ordered) => signWithSecret.call({ ...ordered, call }));
}

/**
 * Disputes the revealed result, or concedes. It disputes the first segment that differs from its own checkpoints: that
 * segment begins with a correct state, so an auditor that has checked wins.
 */
function prepareDissent(at: At): PendingTransaction | undefined {
  const lease = at.job.lease!;
  const { player } = at.own.state;
  const of = { job: at.job.id, lease: lease.number };
  const concession = jobTransaction(at, { type: 'attest', ...of, finding: 'sound' });
  if (player.strategy === 'griefing') return jobTransaction(at, { type: 'dispute', ...of, about: 0 });
  if (trialResponseOf(player) !== 'check') return concession;
  const kept = itemOf<TrialFinding>(at, findingLabel) ?? 'unavailable';
  const truth = kept === 'unavailable' ? recomputeCheckpoints(at) : kept;
  if (truth === undefined || truth === 'unavailable') return undefined;
  const segment = firstDifference(truth, publishedCheckpoints(lease));
  if (segment === null) return concession;
  return jobTransaction(at, { type: 'dispute', ...of, about: lease.challenge!.segments.indexOf(segment) });
}

/** Prepares the transaction that the auditor owes for its seat, with or without a trial. */
export function prepareAudit(at: At): PendingTransaction | undefined {
  const lease = at.job.lease!;
  if (!sitsInTrial(lease, at.own.state.account)) return prepareFinding(at);
  if (lease.result !== null) return prepareDissent(at);
  return lease.trial!.turn === 'seal' ? prepareSeal(at) : prepareUnseal(at);
}
