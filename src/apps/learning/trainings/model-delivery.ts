/** Brings the results of every ended training into a node's folder `models`, also of those that the node missed. */
import { existsSync } from 'node:fs';
import { Changes } from '../../../live/service/supervisor/changes.ts';
import { pause, type ExchangeParts, type TrainingExchange } from './training-exchange.ts';
import type { TrainingEntry } from './training-list.ts';

interface DeliveryParts extends Pick<ExchangeParts, 'list' | 'files' | 'log'> {
  readonly exchange: TrainingExchange;
  /** False for the committee and the entrance. They keep their own files only if the results lack one of them. */
  readonly wantsModels: boolean;
}

/** Retries slow down to about one a minute. */
const doublingsMax = 8;

export class ModelDelivery {
  readonly #parts: DeliveryParts;
  readonly #changes = new Changes();
  readonly #delivered = new Set<number>();
  readonly #warned = new Set<number>();
  #turn = 1;

  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** The node has left the trainings before this one, and has staged its own results of them. */
  reach(turn: number): void {
    this.#turn = turn;
    this.#changes.announce();
  }

  async run(signal: AbortSignal): Promise<void> {
    let retries = 0;
    while (!signal.aborted) {
      const turn = this.#turn;
      const due = this.#parts.list.trainings.filter(({ number }) => number < turn && !this.#delivered.has(number));
      for (const training of due.toReversed()) await this.#tryToDeliver(training, signal);
      if (turn === this.#turn && !signal.aborted) {
        const isComplete = due.every(({ number }) => this.#delivered.has(number));
        await (isComplete ? this.#changes.next(signal) : this.#pause(retries, signal));
      }
      retries = turn === this.#turn ? retries + 1 : 0;
    }
  }

  async #pause(retries: number, signal: AbortSignal): Promise<void> {
    const woken = new AbortController();
    const either = AbortSignal.any([signal, woken.signal]);
    await Promise.race([pause(retries, either, doublingsMax), this.#changes.next(either)]);
    woken.abort();
  }

  /** A disk without room for an old model does not keep the node from training. */
  async #tryToDeliver(training: TrainingEntry, signal: AbortSignal): Promise<void> {
    const { number } = training;
    try {
      if (await this.#deliver(training, signal)) this.#delivered.add(number);
    } catch (error) {
      if (this.#warned.has(number)) return;
      this.#warned.add(number);
      const cause = (error as Error).message;
      this.#parts.log.say('warn', `cannot store the model of training ${number}, and keeps trying: ${cause}`);
    }
  }

  async #deliver(training: TrainingEntry, signal: AbortSignal): Promise<boolean> {
    const { files, exchange, log, wantsModels } = this.#parts;
    const { number } = training;
    const folder = files.modelFolder(training);
    if (existsSync(folder)) return true;
    if (!wantsModels) {
      const published = new Set(training.files.map(({ name }) => name));
      const own = await files.describeStaged(number);
      if (own.every(({ name }) => published.has(name))) files.dropStaged(number);
    } else if (!(await files.completeStaged(training, (file, path) => exchange.fetch(number, file, path, signal)))) {
      return false;
    }
    if (files.releaseStaged(training)) log.say('info', `the model of training ${number} is in ${folder}`);
    return true;
  }
}
