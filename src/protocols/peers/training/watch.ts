/** The result of a run of peers: that of the training which closed a round last. */
import type {
  DeliveredResult,
  OrderedWork,
  OrderedWorkWatch,
  BlobReader,
} from '../../../authoring/protocols/results/result.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { describeDocument, makeFileResult, stateResult } from '../../learning/result/file-result.ts';
import type { Workload } from './options.ts';
import { makeModelFile, makePeerResult, type TalliedModel } from './result.ts';

type Closed = { round: number; weights: string; workers: readonly string[]; model?: TalliedModel };

const { isKind } = observing<{
  'peer-round-closed': Closed;
  'dataset-distributed': Pick<Closed, 'workers'>;
  'peer-training-blocked': { reason: string };
}>();

class PeersWatch implements OrderedWorkWatch {
  readonly #isFull: boolean;
  /** For a brief result: by coordinator, the rounds of each of its workers. */
  readonly #rounds = new Map<string, Map<string, number>>();
  #last: (Closed & { readonly rounds: ReadonlyMap<string, number> }) | undefined;
  #isOrdered: boolean;
  /** Why the training could not go on, if no round has closed since. */
  #obstacle: string | undefined;

  constructor({ result, rounds }: Workload) {
    this.#isFull = result === 'full';
    this.#isOrdered = rounds > 0;
  }

  observe(observation: Observation): void {
    const { kind, node, data, honest } = observation;
    if (!honest) return;
    if (kind === 'world-operation-ended' && data['outcome'] === 'answered') {
      if (data['name'] === 'training.start') this.#isOrdered = true;
      if (data['name'] === 'training.stop') this.#isOrdered = false;
    } else if (isKind(observation, 'peer-training-blocked')) {
      this.#obstacle = observation.data.reason;
    } else if (isKind(observation, 'dataset-distributed')) {
      this.#rounds.set(node, new Map(observation.data.workers.map((worker) => [worker, 0])));
    } else if (isKind(observation, 'peer-round-closed')) {
      const rounds = this.#rounds.get(node) ?? new Map<string, number>();
      if (observation.data.round === 1) for (const worker of rounds.keys()) rounds.set(worker, 0);
      for (const worker of observation.data.workers) rounds.set(worker, (rounds.get(worker) ?? 0) + 1);
      this.#rounds.set(node, rounds);
      this.#obstacle = undefined;
      this.#last = { ...observation.data, rounds };
    }
  }

  get model(): string | null {
    return this.#last?.weights ?? null;
  }

  end(measures: DeliveredResult['measures'], readBlob: BlobReader): DeliveredResult {
    const result = this.#deliver(measures, readBlob);
    return this.#obstacle === undefined
      ? result
      : { ...result, warnings: [`The training was held up: ${this.#obstacle}.`] };
  }

  #deliver(measures: DeliveredResult['measures'], readBlob: BlobReader): DeliveredResult {
    if (this.#last === undefined) {
      return { measures, ...(this.#isFull && this.#isOrdered && { whyFruitless: 'no worker contributed to a round' }) };
    }
    const { round, rounds, model } = this.#last;
    if (model === undefined) {
      const contributions = [...rounds].map(([site, count]) => ({ site, rounds: count, weight: 0 }));
      const note = "For the model's file, its recall by class and each peer's share, write peerWork.result: full.";
      return { measures, stated: stateResult(makeFileResult({ round, contributions, note })) };
    }

    const isGone = [model.weights, model.tally.test, model.description].some((ref) => ref && !readBlob(ref.blob));
    if (isGone) return { measures };
    const read = ({ blob }: BlobRef): Uint8Array => readBlob(blob)!;
    return { measures, stated: stateResult(makePeerResult(model, read)), modelFile: makeModelFile(model, read) };
  }
}

/** What a run states of its peers' training. */
export const peersWork: OrderedWork = {
  watch: ({ peerWork }) => peerWork && new PeersWatch(peerWork as Workload),
  describe: describeDocument,
};
