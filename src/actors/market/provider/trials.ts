/** A provider under rules 2: it hides its commitment, and shows its auditors checkpoints that may hold a plant. */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { withPlantedError } from '../../../protocols/market/audits/seals.ts';
import { plantsErrors } from '../../../protocols/market/economy/strategies.ts';
import type { Trained } from '../../../protocols/market/exchange/tasks.ts';
import { drawPlant, signWithSecret, type Plant } from '../../../protocols/market/exchange/trial-acts.ts';
import { revealOf } from '../../../protocols/market/jobs/duties.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { askedOfVault } from '../party/folders.ts';
import { wishIn, wishOf, type Case, type Wish } from '../party/state.ts';

export function hiddenCommitOf(at: Case, root: Digest): Wish {
  const call = { type: 'commit', job: at.job.id, lease: at.job.lease!.number, root } as const;
  return wishIn(at, 'commit', (ordered) => signWithSecret.call({ ...ordered, call }));
}

function plantIn(at: Case): Plant | undefined {
  const { number: lease, challenge } = at.job.lease!;
  const { plantRateBps = 0 } = at.own.state.parameters;
  const input = { name: at.step.profile.self, job: at.job.id, lease, challenge: challenge!, plantRateBps };
  return plantsErrors(at.own.state.player) ? askedOfVault(at, 'plant', drawPlant.call(input)) : { segment: null };
}

export function showOrReveal(at: Case, trained: Trained): Wish | undefined {
  const job = at.job.id;
  const lease = at.job.lease!;
  const digests = trained.checkpoints.map(({ blob }) => blob);
  if (lease.trial?.turn === 'show') {
    const plant = plantIn(at);
    if (plant === undefined) return undefined;
    const checkpoints = withPlantedError(digests, plant.segment);
    return wishOf(at, { type: 'show', job, lease: lease.number, checkpoints });
  }
  return wishIn(at, 'reveal', (ordered) => {
    const call = { ...revealOf(job, lease, digests), root: rootOfCheckpoints(digests) };
    return signWithSecret.call({ ...ordered, call });
  });
}
