/** Warns of the failures of a strategy's functions that the training has outlived, which would otherwise hide a bug. */
import type { DeliveredResult } from '../../../authoring/protocols/results/result.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import type { StrategyOptions } from '../training/strategy.ts';

/** Follows one training. */
export class FailedFunctions {
  readonly #hasAlgorithm: boolean;
  #count = 0;
  #first: string | undefined;

  constructor({ strategy }: StrategyOptions) {
    this.#hasAlgorithm = strategy?.algorithm !== undefined;
  }

  observe({ kind, node, data, honest }: Observation): void {
    if (kind !== 'task-failed' || !this.#hasAlgorithm || !honest || data['reason'] === deviceFailed) return;
    this.#count += 1;
    this.#first ??= `at ${node}: ${printable(String(data['reason'])).replace(/\.$/u, '')}`;
  }

  get warnings(): Pick<DeliveredResult, 'warnings'> {
    if (this.#first === undefined) return {};
    return { warnings: [`warning: the strategy failed ${counted(this.#count, 'time')}, first ${this.#first}.`] };
  }
}
