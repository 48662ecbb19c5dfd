/** Updates the metrics of a live node from the entries of its journal. */
import type { InputEvent, Message } from '../../../kernel/contract.ts';
import type { InputTaken, JournalEntry } from '../host/journal-entry.ts';
import type { NodeWatcher } from '../host/watcher.ts';
import type { MetricName } from './metric-table.ts';
import type { Metrics } from './metrics.ts';

/** The inputs that answer a command of the node. */
const answers: Readonly<Record<string, MetricName>> = {
  saved: 'orrery_save_duration_seconds',
  saveFailed: 'orrery_save_duration_seconds',
  computed: 'orrery_task_duration_seconds',
  computeFailed: 'orrery_task_duration_seconds',
};

/** Host events by name; every other input that is not a message is a timer, and its name is defined by a chart. */
const hostEvents = new Set([
  'restored',
  'linkUp',
  'linkDown',
  'sendRefused',
  'deviceRead',
  'rosterChanged',
  ...Object.keys(answers),
]);

export class MetricWatcher implements NodeWatcher {
  readonly #metrics: Metrics;
  /** The start times of unanswered commands, by the key that identifies each. */
  readonly #wished = new Map<string, number>();
  #stepBeganMs = 0;
  #lives = 0;

  constructor(metrics: Metrics, role: string) {
    this.#metrics = metrics;
    metrics.note('orrery_node_info', 1, role);
  }

  readonly settled = (): void => {
    this.#metrics.note('orrery_step_duration_seconds', (performance.now() - this.#stepBeganMs) / 1_000);
  };

  readonly wrote = (entry: JournalEntry): void => {
    const metrics = this.#metrics;
    switch (entry.entry) {
      case 'life':
        this.#wished.clear();
        metrics.count('orrery_lives_total', '', entry.incarnation + 1 - this.#lives);
        this.#lives = entry.incarnation + 1;
        return;
      case 'input':
        return this.#tookInput(entry);
      case 'command':
        return this.#wish(entry.command as unknown as Message);
      case 'sent':
        metrics.count('orrery_frames_sent_total', entry.message.kind);
        return metrics.count('orrery_frames_sent_bytes_total', '', entry.sizeBytes);
      case 'fate':
        return metrics.count('orrery_frames_hindered_total', entry.fate);
      case 'rejected':
        return metrics.count('orrery_rejected_total', entry.reason);
      default:
        return undefined; // The node view reports the actor's own observations.
    }
  };

  #tookInput({ input: { event }, frame }: InputTaken): void {
    this.#stepBeganMs = performance.now();
    const { type } = event;
    this.#metrics.count('orrery_inputs_total', frame !== undefined || hostEvents.has(type) ? type : 'timer');
    const duration = answers[type];
    if (duration === undefined) return;
    const key = keyOfWish(event);
    const since = this.#wished.get(key);
    this.#wished.delete(key);
    if (since !== undefined) this.#metrics.note(duration, (performance.now() - since) / 1_000);
    if (type === 'saveFailed') this.#metrics.count('orrery_saves_failed_total', String(event['reason']));
    if (type === 'computeFailed') this.#metrics.count('orrery_tasks_failed_total');
  }

  #wish(command: Message): void {
    const { type } = command;
    if (type === 'save' || type === 'compute') this.#wished.set(keyOfWish(command), performance.now());
  }
}

/** Identifies a save by key and ticket, a task by name and key. */
function keyOfWish({ task, key, ticket }: InputEvent | Message): string {
  return task === undefined ? `save ${String(key)} ${String(ticket)}` : `task ${String(task)} ${String(key)}`;
}
