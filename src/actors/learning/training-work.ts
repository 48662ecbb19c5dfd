/**
 * How a live node shows a training in its status and metrics. The view follows the round, the phase and the accuracy
 * from what the node's actor observes, sends and hears.
 */
import type { WorkDefinition, WorkProgress, WorkView } from '../../authoring/actors/system.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { PooledEvaluation } from '../../protocols/learning/training/site-figures.ts';

/** The field that holds the round number, by kind of observation or sent message. */
const roundKeys: Readonly<Record<string, string>> = {
  'round-opened': 'round',
  'round-closed': 'round',
  'training-finished': 'rounds',
  'training-stopped': 'round',
  'update-sent': 'round',
  HeartbeatSent: 'round',
  'client-started': 'round',
  'client-finished': 'rounds',
  'model-received': 'round',
};

/** What observations say about whether the training runs. */
const phaseByKind: Readonly<Record<string, WorkProgress['phase']>> = {
  'training-started': 'running',
  'round-opened': 'running',
  'update-sent': 'running',
  'client-started': 'running',
  'training-finished': 'finished',
  'training-stopped': 'stopped',
};

class TrainingView implements WorkView {
  #round: number | null = null;
  #accuracy: number | null = null;
  #metrics: WorkProgress['metrics'];
  #phase: WorkProgress['phase'] = 'unknown';
  /** Whether the node is a client that follows the training, and so learns of rounds from the aggregators. */
  #follows = false;
  #reason: string | undefined;
  /** A site may complete an update after it has received the last model. */
  #hasModel = false;

  observed(kind: string, data: ValueMap): void {
    if (kind === 'client-started') this.#follows = true;
    if (kind === 'client-finished') this.#phase = data['stopped'] === true ? 'stopped' : 'finished';
    else if (!this.#hasModel) this.#phase = phaseByKind[kind] ?? this.#phase;
    if (kind === 'round-evaluated') this.#accuracy = numberOf(data['accuracy']) ?? this.#accuracy;
    if (kind === 'site-evaluated' && !('owner' in data)) this.#show(Object.entries(data['figures'] ?? {}));
    if (kind === 'evaluation-committed') this.#showPooled(data);
    if (kind === 'model-received') {
      this.#phase = 'stopped' in data ? 'stopped' : 'finished';
      this.#hasModel = true;
      this.#showPooled((data['evaluation'] ?? {}) as ValueMap);
    }
    if (kind === 'client-finished' && typeof data['reason'] === 'string') this.#reason = data['reason'];
    this.#noteRound(kind, data);
  }

  #showPooled({ loss, accuracy, metrics }: ValueMap): void {
    this.#show([['loss', loss], ['accuracy', accuracy], ...Object.entries(metrics ?? {})]);
  }

  #show(figures: readonly (readonly [string, unknown])[]): void {
    const numbers = figures.filter((entry): entry is [string, number] => Number.isFinite(entry[1]));
    if (numbers.length === 0) return;
    this.#metrics = Object.fromEntries(numbers);
    this.#accuracy = this.#metrics['accuracy'] ?? null;
  }

  sent(message: Message): void {
    this.#noteRound(message.kind, message);
  }

  #noteRound(kind: string, data: ValueMap): void {
    const round = numberOf(data[roundKeys[kind] ?? '']);
    // Of the rounds that a client was told, the last one counts: a higher one before it may have been forged.
    if (round !== undefined) this.#round = this.#follows ? round : Math.max(this.#round ?? 0, round);
  }

  /**
   * A client trusts aggregators' reports. They are read from the messages, because its actor emits no observation for
   * them.
   */
  heard(from: NodeId, { kind, round, accuracy, evaluation }: Message): void {
    if (kind !== 'RoundReported' || !this.#follows || parseNodeId(from)?.role !== 'aggregator') return;
    this.#round = numberOf(round) ?? this.#round;
    if (evaluation === undefined) this.#accuracy = numberOf(accuracy) ?? this.#accuracy;
    else this.#show((evaluation as PooledEvaluation).means.map(({ name, mean }) => [name, mean]));
  }

  get state(): WorkProgress {
    return {
      phase: this.#phase,
      round: this.#round,
      quality: this.#accuracy,
      ...(this.#reason !== undefined && { reason: this.#reason }),
      ...(this.#metrics && { metrics: this.#metrics }),
    };
  }
}

const numberOf = (value: Value | undefined): number | undefined => (typeof value === 'number' ? value : undefined);

export const trainingWork: WorkDefinition = {
  name: 'training',
  // With `stopping`, the client follows the training until it hears of any round, and then stops it.
  asker: { role: 'client', section: 'client', stopping: { stopAfterRound: 0 } },
  quality: { name: 'accuracy', about: 'Of the last model that it evaluated or was told of, from 0 to 1.' },
  gauges: {
    orrery_round: {
      figure: 'round',
      about: 'The newest round of the training that the node takes part in or follows.',
    },
    orrery_model_accuracy_ratio: {
      figure: 'quality',
      about: 'Accuracy of the last model that the node evaluated or was told of.',
    },
  },
  results: [
    'model.safetensors',
    'best-model.safetensors',
    'metrics.json',
    'artifact.json',
    'statistics.json',
    'statistics.txt',
  ],
  leaving: 'site-left',
  releasing: 'site-released',
  follow: () => new TrainingView(),
};
