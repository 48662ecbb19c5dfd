/**
 * The state of a client. It saves no request: after a restart, those of the scenario begin again and those of its owner
 * are gone.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Sampling } from '../../ml/transformer/sampling.ts';
import type { Experience } from '../../protocols/inference/deadlines.ts';
import type { Ending } from '../../protocols/inference/observations.ts';
import type { InferenceOptions } from '../../protocols/inference/options.ts';
import type { Watch } from '../../protocols/inference/placement/view.ts';
import type { PlannedRequest } from '../../protocols/inference/requests.ts';
import type { Transcript } from '../../protocols/inference/transcript.ts';
import type { InferenceStep } from './chart.ts';
import type { ClientReceipts } from './receipts/client.ts';

export interface Request extends Transcript {
  readonly id: string;
  /** Whether the node's owner made it. Its tokens are then in no observation. */
  readonly isPrivate: boolean;
  readonly promptTokens: number;
  readonly tokensMax: number;
  readonly sampling: Sampling;
  readonly begunAt: Micros;
  firstTokenAt: Micros | null;
  lastTokenAt: Micros;
  longestPauseUs: Micros;
  /** When it left the queue, or last got a result. */
  advancedAt: Micros;
  /** Servers that it has lost since its last released token. */
  setbacks: number;
  /** From its start or a setback to the next released token, checkers do not wait for a full window. */
  isHurried: boolean;
}

/** A request of the owner that has ended, until the owner has had time to read it. */
export type Ended = {
  readonly id: string;
  readonly tokens: readonly number[];
  readonly end: Ending;
  readonly words: string;
  readonly at: Micros;
};

export interface Client extends ClientReceipts {
  readonly self: NodeId;
  readonly incarnation: number;
  readonly options: InferenceOptions;
  placement: Watch;
  /** Requests of the scenario that have yet to begin, by time. */
  planned: readonly PlannedRequest[];
  /** The running requests are drafts, which a step changes in place. */
  running: readonly Request[];
  waiting: readonly Request[];
  ended: readonly Ended[];
  /** The owner's operations that wait for a token; one for each request. */
  readers: readonly { readonly operation: string; readonly request: string; readonly from: number }[];
  /** The tasks that turn released tokens into text. */
  decodings: readonly { readonly key: string; readonly request: string; readonly index: number }[];
  /** How many requests and sessions it has named. */
  named: number;
  experience: Readonly<Record<NodeId, Experience & { readonly learnedAt: Micros }>>;
  /** From a lack of room on the servers to the next end of a request, no waiting request begins. */
  isCrowded: boolean;
  /** The time of its latest step. */
  settledAt: Micros;
}

export type ClientStep = InferenceStep<Client>;

/** A name that no earlier incarnation has used. */
export function nextName(step: ClientStep): string {
  const { state } = step;
  step.set({ named: state.named + 1 });
  return `${state.incarnation}.${state.named}`;
}
