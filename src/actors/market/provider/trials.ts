/**
 * A provider's calls under version 2 of the rules, where an audit is a trial. The provider hides its commitment, and
 * first shows its auditors checkpoints in which it may have planted an error. An auditor that confirms such an error
 * has not checked.
 */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { withPlantedError } from '../../../protocols/market/audits/seals.ts';
import { plantsErrors } from '../../../protocols/market/economy/strategies.ts';
import type { Trained } from '../../../protocols/market/exchange/tasks.ts';
import { drawPlant, signWithSecret, type Plant } from '../../../protocols/market/exchange/trial-acts.ts';
import { revealOf } from '../../../protocols/market/jobs/duties.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { ensureVaultResult } from '../party/folders.ts';
import { jobTransaction, jobTransactionSignedBy, type JobScope, type PendingTransaction } from '../party/state.ts';

/** The `commit` whose root the vault hides with a secret. */
export function hiddenCommitOf(scope: JobScope, root: Digest): PendingTransaction {
  const call = { type: 'commit', job: scope.job.id, lease: scope.job.lease!.number, root } as const;
  return jobTransactionSignedBy(scope, 'commit', (ordered) => signWithSecret.call({ ...ordered, call }));
}

/** Has the vault draw the segment, if any, in which the provider plants an error. */
function ensurePlantDrawn(scope: JobScope): Plant | undefined {
  const { number: lease, challenge } = scope.job.lease!;
  const { plantRateBps = 0 } = scope.own.state.parameters;
  const input = { name: scope.step.profile.self, job: scope.job.id, lease, challenge: challenge!, plantRateBps };
  return plantsErrors(scope.own.state.player)
    ? ensureVaultResult(scope, 'plant', drawPlant.call(input))
    : { segment: null };
}

/** Returns `show` while the trial awaits the checkpoints, and after that the `reveal` of the committed ones. */
export function prepareShowOrReveal(scope: JobScope, trained: Trained): PendingTransaction | undefined {
  const job = scope.job.id;
  const lease = scope.job.lease!;
  const digests = trained.checkpoints.map(({ blob }) => blob);
  if (lease.trial?.turn === 'show') {
    const plant = ensurePlantDrawn(scope);
    if (plant === undefined) return undefined;
    const checkpoints = withPlantedError(digests, plant.segment);
    return jobTransaction(scope, { type: 'show', job, lease: lease.number, checkpoints });
  }
  return jobTransactionSignedBy(scope, 'reveal', (ordered) => {
    const call = { ...revealOf(job, lease, digests), root: rootOfCheckpoints(digests) };
    return signWithSecret.call({ ...ordered, call });
  });
}
