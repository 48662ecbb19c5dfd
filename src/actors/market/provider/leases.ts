/** A provider's lease: it trains, commits, reveals, and opens the sampled segments. */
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
import type { Step } from '../../chain/client/step.ts';
import { trainedLabel } from '../party/disputing.ts';
import { bundleLabel, fetchedBundle, fetchedState } from '../party/exchange.ts';
import { decided, itemOf, keeps, made, putState, stateLabel } from '../party/folders.ts';
import type { CaseOf } from '../party/role.ts';
import { signing, wishIn, type Case, type Wish } from '../party/state.ts';
import type { State } from './state.ts';
import { hiddenCommitOf, showOrReveal } from './trials.ts';

const digestsOf = ({ checkpoints }: Trained): Digest[] => checkpoints.map(({ blob }) => blob);

/**
 * Training is deterministic, so a provider that has lost its disk fetches the inputs and reaches its commitment again.
 */
function train(at: CaseOf<State>): void {
  const {
    step,
    job,
    own: {
      state: { member, reputation, ledger, player, parameters, making, workload },
    },
  } = at;
  const { artifact, first, steps } = job.lease!;
  const bundle = fetchedBundle(at, [job.node]);
  const state = fetchedState(at, artifact, [job.holder, job.node]);
  const trained = itemOf<Trained>(at, trainedLabel);
  if (trained !== undefined) return trained.checkpoints.forEach((checkpoint) => putState(at, checkpoint));
  const busy = Object.values(making).filter(({ label }) => label === trainedLabel).length;
  if (bundle === undefined || state === undefined || member === null || busy >= workload.slots) return;
  decided(at, 'begun', () => {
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
  made(at, trainedLabel, trainTask, { ...input, trained: trainedSteps(player, steps, record, parameters) }, 'training');
}

/** A worker needs its checkpoints in every state of its lease. */
export function prepareLeases(step: Step, own: Own<State>): void {
  if (dropsLease(own.state.player)) return;
  for (const id of Object.keys(own.state.folders).sort()) {
    const { job } = own.state.folders[id]!;
    if (job?.lease?.worker === own.state.account) train({ step, own, job });
  }
}

export function commitOf(at: CaseOf<State>): Wish | undefined {
  const {
    step,
    job: { id: job, lease },
    own: {
      state: { account },
    },
  } = at;
  const trained = itemOf<Trained>(at, trainedLabel);
  if (trained === undefined || !keeps(at, trainedLabel, stateLabel(trained.checkpoints.at(-1)!.blob))) return undefined;
  const root = decided(at, 'root', () => {
    if (trained.falseSegment !== null) step.observe('work-falsified', { account, job, lease: lease!.number });
    return rootOfCheckpoints(digestsOf(trained));
  });
  if (hasRules2(at.own.state.parameters)) return hiddenCommitOf(at, root);
  return wishIn(at, 'commit', signing({ type: 'commit', job, lease: lease!.number, root }));
}

/** It begins the openings now, so that they are ready when the auditors ask. */
export function revealFor(at: CaseOf<State>): Wish | undefined {
  const {
    job: { id, lease },
    own: {
      state: { player, parameters, friendKeys },
    },
  } = at;
  const trained = itemOf<Trained>(at, trainedLabel);
  const challenge = lease!.challenge!;
  if (trained === undefined) return undefined;
  const exposure = exposureOf(challenge, trained.falseSegment, (auditor) => friendKeys.includes(auditor), parameters);
  if (!reveals(player, exposure)) return undefined;
  if (hasRules2(parameters)) return showOrReveal(at, trained);
  for (const place of challenge.segments.keys()) openingOf(at, place);
  return wishIn(at, 'reveal', (ordered) => signing(revealOf(id, lease!, digestsOf(trained)))(ordered));
}

/**
 * From its false segment on, a cheater gives the state without products. That costs it nothing, and an auditor accepts
 * it. Rules 2 have no openings.
 */
export function openingOf(at: Case, place: number): BlobRef | undefined {
  const {
    job: {
      lease,
      terms: { stepGas },
    },
    own: {
      state: { parameters },
    },
  } = at;
  const trained = itemOf<Trained>(at, trainedLabel);
  const bundle = itemOf<BlobRef>(at, bundleLabel);
  if (trained === undefined || bundle === undefined || hasRules2(parameters)) return undefined;
  const index = lease!.challenge!.segments[place]!;
  const { first, steps } = segmentOf(lease!, parameters.segments, index);
  const span = { first, steps: index >= (trained.falseSegment ?? Infinity) ? 0 : steps };
  return made(
    at,
    `opened ${place}`,
    openTask,
    { bundle, stepGas, state: trained.checkpoints[index]!, span },
    'opening',
  );
}
