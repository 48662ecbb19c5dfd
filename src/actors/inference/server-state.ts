/** The state of a server of layers. It saves nothing of its sessions: their clients can replay them. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Past } from '../../ml/transformer/task-inputs.ts';
import type { LayerStep, LayerStepDone } from '../../protocols/inference/messages.ts';
import type { InferenceOptions } from '../../protocols/inference/options.ts';
import type { Placement } from '../../protocols/inference/placement/state.ts';
import type { Earnings } from '../../protocols/inference/receipts/earnings.ts';
import type { InferenceStep } from './chart.ts';
import type { Settling } from './receipts/settling.ts';

export type Session = {
  readonly client: NodeId;
  readonly id: string;
  readonly from: number;
  readonly to: number;
  /** The number of its latest step, and its tokens after that step. */
  readonly step: number;
  readonly tokens: number;
  readonly past: Past | null;
  /** The result of the latest step, once it is computed. A client that repeats the step gets this result again. */
  readonly result: LayerStepDone | null;
  readonly heardAt: Micros;
};

/** A step of `count` tokens that the server has taken on. */
export type Job = { readonly client: NodeId; readonly step: LayerStep; readonly count: number };

export interface Server {
  readonly self: NodeId;
  readonly options: InferenceOptions;
  placement: Placement;
  receipts: Earnings;
  settling: Settling;
  sessions: readonly Session[];
  /** At most one for each session. */
  queue: readonly Job[];
  /** What is being computed, and how many batches have begun. */
  batch: readonly Job[];
  batches: number;
}

export type ServerStep = InferenceStep<Server>;
