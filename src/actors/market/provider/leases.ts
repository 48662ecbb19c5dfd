/**
 * A provider's work on a lease: it trains, commits to its checkpoints, reveals the result, and opens the segments that
 * the auditors sample.
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decayed } from '../../../protocols/chain/ledger/reputation.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { dropsLease, exposureOf, reveals, trainedSteps } from '../../../protocols/market/economy/strategies.ts';
import { openTask, trainTask, type Trained } from '../../../protocols/market/exchange/tasks.ts';
import { revealOf } from '../../../protocols/market/jobs/duties.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { segmentOf } from '../../../protocols/market/work-proof/terms.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { trainedLabel } from '../party/disputing.ts';
import { bundleLabel, fetchBundle, fetchState } from '../party/exchange.ts';
import { decideOnce, ensureComputed, ensureSaved, itemOf, putState, stateLabel } from '../party/folders.ts';
import type { JobScopeOf } from '../party/role.ts';
import { jobTransactionSignedBy, signerFor, type JobScope, type PendingTransaction } from '../party/state.ts';
import type { ProviderState } from './state.ts';
import { hiddenCommitOf, prepareShowOrReveal } from './trials.ts';

const digestsOf = ({ checkpoints }: Trained): Digest[] => checkpoints.map(({ blob }) => blob);

/**
 * Fetches the lease's inputs and starts its training, or puts the checkpoints into the folder once it has ended.
 * Training is deterministic, so a provider that has lost its disk reaches the checkpoints of its commitment again.
 */
function ensureTrained(scope: JobScopeOf<ProviderState>): void {
  const { step, job } = scope;
  const { member, reputation, ledger, player, parameters, making, workload } = scope.own.state;
  const { artifact, first, steps } = job.lease!;
  const bundle = fetchBundle(scope, [job.node]);
  const state = fetchState(scope, artifact, [job.holder, job.node]);
  const trained = itemOf<Trained>(scope, trainedLabel);
  if (trained !== undefined) return trained.checkpoints.forEach((checkpoint) => putState(scope, checkpoint));
  const busy = Object.values(making).filter(({ label }) => label === trainedLabel).length;
  if (bundle === undefined || state === undefined || member === null || busy >= workload.slots) return;
  decideOnce(scope, 'begun', () => {
    step.observe('training-begun', {
      provider: step.profile.self,
      job: job.id,
      lease: job.lease!.number,
      first,
      steps,
    });
    return true;
  });
  const record = {
    paid: member.paid,
    reputation: reputation === null ? 0 : decayed(reputation, step.height, ledger).score,
  };
  const input = { bundle, stepGas: job.terms.stepGas, state, span: { first, steps }, segments: parameters.segments };
  ensureComputed(
    scope,
    trainedLabel,
    trainTask,
    { ...input, trained: trainedSteps(player, steps, record, parameters) },
    'training',
  );
}

/** Trains each lease of the provider, whatever its status, since the checkpoints are needed until the lease ends. */
export function trainLeases(step: ChainStep, own: Own<ProviderState>): void {
  if (dropsLease(own.state.player)) return;
  for (const id of Object.keys(own.state.folders).sort()) {
    const { job } = own.state.folders[id]!;
    if (job?.lease?.worker === own.state.account) ensureTrained({ step, own, job });
  }
}

/** Returns `commit` once the training has ended and its result is on the disk. */
export function prepareCommit(scope: JobScopeOf<ProviderState>): PendingTransaction | undefined {
  const { step } = scope;
  const { id: job, lease } = scope.job;
  const { account } = scope.own.state;
  const trained = itemOf<Trained>(scope, trainedLabel);
  if (trained === undefined) return undefined;
  if (!ensureSaved(scope, trainedLabel, stateLabel(trained.checkpoints.at(-1)!.blob))) return undefined;
  const root = decideOnce(scope, 'root', () => {
    if (trained.falseSegment !== null) step.observe('work-falsified', { account, job, lease: lease!.number });
    return rootOfCheckpoints(digestsOf(trained));
  });
  if (hasRules2(scope.own.state.parameters)) return hiddenCommitOf(scope, root);
  return jobTransactionSignedBy(scope, 'commit', signerFor({ type: 'commit', job, lease: lease!.number, root }));
}

/** Returns `reveal`, unless a cheater would rather not. It starts the openings too, so that auditors need not wait. */
export function prepareReveal(scope: JobScopeOf<ProviderState>): PendingTransaction | undefined {
  const { id, lease } = scope.job;
  const { player, parameters, friendKeys } = scope.own.state;
  const trained = itemOf<Trained>(scope, trainedLabel);
  const challenge = lease!.challenge!;
  if (trained === undefined) return undefined;
  const exposure = exposureOf(challenge, trained.falseSegment, (auditor) => friendKeys.includes(auditor), parameters);
  if (!reveals(player, exposure)) return undefined;
  if (hasRules2(parameters)) return prepareShowOrReveal(scope, trained);
  for (const place of challenge.segments.keys()) ensureOpening(scope, place);
  return jobTransactionSignedBy(scope, 'reveal', (ordered) =>
    signerFor(revealOf(id, lease!, digestsOf(trained)))(ordered),
  );
}

/**
 * Computes the opening of a sampled segment, which exists only before version 2 of the rules. From its false segment
 * on, a cheater opens no steps and gives the bare state, without matrix products. That costs nothing, and an auditor
 * accepts it.
 */
export function ensureOpening(scope: JobScope, place: number): BlobRef | undefined {
  const { lease, terms } = scope.job;
  const { parameters } = scope.own.state;
  const trained = itemOf<Trained>(scope, trainedLabel);
  const bundle = itemOf<BlobRef>(scope, bundleLabel);
  if (trained === undefined || bundle === undefined || hasRules2(parameters)) return undefined;
  const index = lease!.challenge!.segments[place]!;
  const { first, steps } = segmentOf(lease!, parameters.segments, index);
  const span = { first, steps: index >= (trained.falseSegment ?? Infinity) ? 0 : steps };
  const input = { bundle, stepGas: terms.stepGas, state: trained.checkpoints[index]!, span };
  return ensureComputed(scope, `opened ${place}`, openTask, input, 'opening');
}
