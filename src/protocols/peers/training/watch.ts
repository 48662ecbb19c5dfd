/** The result of a run of peers: that of the training which closed a round last. */
import type {
  DeliveredResult,
  OrderedWork,
  OrderedWorkWatch,
  BlobReader,
} from '../../../authoring/protocols/results/result.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { describeDocument, stateResult } from '../../learning/result/file-result.ts';
import type { Workload } from './options.ts';
import { makeModelFile, makePeerResult, type TalliedModel } from './result.ts';

type Closed = { weights: string; model?: TalliedModel };

const { isKind } = observing<{
  'peer-round-closed': Closed;
  'peer-training-blocked': { reason: string };
}>();

class PeersWatch implements OrderedWorkWatch {
  #last: Closed | undefined;
  #isOrdered: boolean;
  /** Why the training could not go on, if no round has closed since. */
  #obstacle: string | undefined;

  constructor({ rounds }: Workload) {
    this.#isOrdered = rounds > 0;
  }

  observe(observation: Observation): void {
    const { kind, data, honest } = observation;
    if (!honest) return;
    if (kind === 'world-operation-ended' && data['outcome'] === 'answered') {
      if (data['name'] === 'training.start') this.#isOrdered = true;
      if (data['name'] === 'training.stop') this.#isOrdered = false;
    } else if (isKind(observation, 'peer-training-blocked')) {
      this.#obstacle = observation.data.reason;
    } else if (isKind(observation, 'peer-round-closed')) {
      this.#obstacle = undefined;
      this.#last = observation.data;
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
      return { measures, ...(this.#isOrdered && { whyFruitless: 'no worker contributed to a round' }) };
    }
    const { model } = this.#last;
    if (model === undefined) return { measures };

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
