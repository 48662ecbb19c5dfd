/** What a model declares about a system whose network is an intruder. */
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Budgets, CheckedSystem, ScenarioFrame } from '../actors/system.ts';

/** The intruder's powers. Counts are for one path, over all nodes together. */
export interface Intruder {
  /** Messages that it delivers, forwarded or composed. */
  readonly messages: number;
  /** How many of them a node may reject, changing its state but saying nothing. 0 by default. */
  readonly refusals?: number;
  /** Key pairs and nonces of its own: 1 of each by default. */
  readonly ownValues?: number;
  /** Nodes whose static keys it has from the start. It acts in their place. */
  readonly insiders?: readonly NodeId[];
  /** Further nodes whose static keys leak to it. 0 by default. */
  readonly leaks?: number;
  /** `afterwards`, the default: it delivers nothing after a leak. */
  readonly leakTime?: 'afterwards' | 'anytime';
  /** By name of field: plain values that it tries besides those that it has heard there. */
  readonly values?: Readonly<Record<string, readonly Value[]>>;
}

export interface IntrudedSystem extends Pick<
  CheckedSystem,
  'nodes' | 'properties' | 'crashing' | 'computes' | 'uniforms'
> {
  readonly intruder: Intruder;
  /** Both are 0 by default. */
  readonly budgets?: Pick<Budgets, 'crashes' | 'firings'>;
  readonly scenario?: Omit<ScenarioFrame, 'sometimes'>;
}

export function withDefaults(intruder: Intruder): Required<Intruder> {
  return { refusals: 0, ownValues: 1, insiders: [], leaks: 0, leakTime: 'afterwards', values: {}, ...intruder };
}

/** The budgets, for the output of a check. */
export function assumptionsOf({ intruder, budgets: { crashes = 0, firings = 0 } = {} }: IntrudedSystem): string[] {
  const { messages, refusals, ownValues, insiders, leaks, leakTime } = withDefaults(intruder);
  const leaked = leaks === 0 ? '0' : `${leaks} (${leakTime})`;
  return [
    `An intruder is the network${insiders.length === 0 ? '' : `, and has the key of ${insiders.join(' and ')}`}.`,
    `Budgets: messages=${messages} refusals=${refusals} ownValues=${ownValues} leaks=${leaked} crashes=${crashes} firings=${firings}`,
  ];
}
