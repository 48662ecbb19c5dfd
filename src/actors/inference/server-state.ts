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

/** What a server keeps of one client's request between its layer steps. */
export type Session = {
  readonly client: NodeId;
  readonly id: string;
  /** The first layer that the session uses. `to` is the layer after its last. */
  readonly from: number;
  readonly to: number;
  /** The number of its latest `LayerStep`. `tokens` is how many tokens the session has after that step. */
  readonly step: number;
  readonly tokens: number;
  /** The inputs that these layers have had so far, which the next step builds on. Null before the first result. */
  readonly past: Past | null;
  /** The result of the latest step, once it is computed. A client that repeats the step gets this result again. */
  readonly result: LayerStepDone | null;
  readonly heardAt: Micros;
};

/** A `LayerStep` with `count` new tokens that the server has accepted, and not yet answered. */
export type Job = { readonly client: NodeId; readonly step: LayerStep; readonly count: number };

export interface Server {
  readonly self: NodeId;
  readonly options: InferenceOptions;
  placement: Placement;
  receipts: Earnings;
  /** The light client through which the server cashes its receipts. Null where there is no chain. */
  settling: Settling;
  sessions: readonly Session[];
  /** At most one for each session. */
  queue: readonly Job[];
  /** The jobs that are being computed. `batches` counts the batches so far, and so gives each task its own key. */
  batch: readonly Job[];
  batches: number;
}

export type ServerStep = InferenceStep<Server>;
