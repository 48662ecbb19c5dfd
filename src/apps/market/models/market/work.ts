/**
 * One tiny job of the VM, and every way in which a worker may do a lease of it: honestly, or with one step left out.
 */
import { memoizeByText } from '../../../../authoring/protocols/remembered.ts';
import type { Digest } from '../../../../protocols/chain/simplex/votes.ts';
import { hiddenRoot } from '../../../../protocols/market/audits/seals.ts';
import type { Lease } from '../../../../protocols/market/entries.ts';
import { rootOfCheckpoints } from '../../../../protocols/market/work-proof/commitments.ts';
import { makeJob } from '../../../../protocols/market/work-proof/kinds.ts';
import { segmentCount, segmentOf, stateDigest, termsOf } from '../../../../protocols/market/work-proof/terms.ts';
import { stateAfter } from '../../../../protocols/market/work-proof/training.ts';

export const stepsMost = 5;
/** All parties share this secret: the model tries every finding, so none has to be guessed. */
export const leaseSecret: Digest = '0'.repeat(64);

const { work, state: firstState } = makeJob('surrogate', { seed: 1, stepGas: 1_000_000 });
export { work };
export const terms = termsOf(work);
export const firstModel = stateDigest(firstState);

/**
 * Each step is taken or left out, so these are all the models that a job can reach. They stand in for the blobs that
 * nodes exchange.
 */
const models = new Map([[firstModel, firstState]]);
for (let first = 0; first < stepsMost; first += 1) {
  const reached = Array.from(models.values(), (state) => stateAfter(work, state, { first, steps: 1 }));
  for (const state of reached) models.set(stateDigest(state), state);
}

export const modelOf = (digest: Digest): Uint8Array => models.get(digest)!;

/**
 * `digests` are those of the model before each step of a lease, and after the last. `skipped` is the step that was left
 * out.
 */
type Training = {
  readonly skipped: number | null;
  readonly digests: Digest[];
  readonly checkpoints: Digest[];
  readonly root: Digest;
  /** The root hidden with the lease's secret, which a worker commits to from version 2 of the rules on. */
  readonly hidden: Digest;
};

const trainingsOfText = memoizeByText(1_024, (text): Training[] => {
  const [artifact, first, steps, segments] = JSON.parse(text) as [Digest, number, number, number];
  const span = { first, steps };
  return Array.from(new Set([null, first, first + steps - 1]), (skipped) => {
    const digests = [artifact];
    for (let step = first; step < first + steps; step += 1) {
      digests.push(
        stateDigest(stateAfter(work, modelOf(digests.at(-1)!), { first: step, steps: step === skipped ? 0 : 1 })),
      );
    }
    const starts = Array.from(
      { length: segmentCount(span, segments) },
      (_, index) => segmentOf(span, segments, index).first - first,
    );
    const checkpoints = [...starts, steps].map((done) => digests[done]!);
    const root = rootOfCheckpoints(checkpoints);
    return { skipped, digests, checkpoints, root, hidden: hiddenRoot(root, leaseSecret) };
  });
});

/** Lists the ways to train a lease: honestly, which comes first, and without its first or its last step. */
export const trainingsOf = ({ artifact, first, steps }: Lease, segments: number): Training[] =>
  trainingsOfText(JSON.stringify([artifact, first, steps, segments]));

/** Finds the training whose root the worker of a lease has committed to. */
export const committedIn = (lease: Lease, segments: number): Training | undefined =>
  trainingsOf(lease, segments).find(({ root, hidden }) => [root, hidden].includes(lease.commitment?.root ?? ''));
