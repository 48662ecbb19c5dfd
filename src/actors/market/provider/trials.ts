/** A provider under rules 2: it hides its commitment, and shows its auditors checkpoints that may hold a plant. */
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { revealOf } from '../../../protocols/market/duties.ts';
import { showTask, type Shown, type Trained } from '../../../protocols/market/exchange/tasks.ts';
import { drawPlant, signWithSecret, type Plant } from '../../../protocols/market/exchange/trial-acts.ts';
import { plantsErrors } from '../../../protocols/market/strategies.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { segmentOf } from '../../../protocols/market/work-proof/terms.ts';
import { bundleLabel } from '../party/exchange.ts';
import { askedOfVault, itemOf, made } from '../party/folders.ts';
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

/** The segments that are opened so far. They are opened in turn even without a plant, so that time betrays none. */
export function shownSegments(at: Case, { checkpoints, falseSegment }: Trained): Shown[] {
  const plant = plantIn(at);
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  if (plant === undefined || bundle === undefined) return [];
  const segments: Shown[] = [];
  for (const [index, end] of checkpoints.slice(1).entries()) {
    const { first, steps } = segmentOf(at.job.lease!, at.own.state.parameters.segments, index);
    const isSkipped = index >= (falseSegment ?? Infinity);
    const input = {
      bundle,
      stepGas: at.job.terms.stepGas,
      state: segments.at(-1)?.after ?? checkpoints[0]!,
      span: { first, steps: isSkipped ? 0 : steps },
      plants: index === plant.segment,
      claimed: isSkipped ? end : null,
    };
    const shown = made(at, `shown ${index}`, showTask, input, 'opening');
    if (shown === undefined) break;
    segments.push(shown);
  }
  return segments;
}

export function showOrReveal(at: Case, trained: Trained): Wish | undefined {
  const job = at.job.id;
  const lease = at.job.lease!;
  const digests = trained.checkpoints.map(({ blob }) => blob);
  if (lease.trial?.turn === 'show') {
    const checkpoints = [lease.artifact, ...shownSegments(at, trained).map(({ after }) => after.blob)];
    if (checkpoints.length < digests.length) return undefined;
    return wishOf(at, { type: 'show', job, lease: lease.number, checkpoints });
  }
  return wishIn(at, 'reveal', (ordered) => {
    const call = { ...revealOf(job, lease, digests), root: rootOfCheckpoints(digests) };
    return signWithSecret.call({ ...ordered, call });
  });
}
