/**
 * The state of a client. It saves no request: after a restart, the scenario's requests begin again, and the owner's
 * requests are gone.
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
  /** Whether the node's owner made the request. Its tokens then appear in no observation. */
  readonly isPrivate: boolean;
  readonly promptTokens: number;
  readonly tokensMax: number;
  readonly sampling: Sampling;
  readonly begunAt: Micros;
  firstTokenAt: Micros | null;
  lastTokenAt: Micros;
  longestPauseUs: Micros;
  /** When the request left the queue, or last got a result. */
  advancedAt: Micros;
  /** How many servers the request has lost since its last released token. */
  setbacks: number;
  /**
   * True from the request's start or a setback until the next released token. Checkers then do not wait for a full
   * window.
   */
  isHurried: boolean;
}

/** An ended request of the owner, which is kept until the owner has had time to read it. */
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
  /** The owner's operations that wait for a token, at most one for each request. */
  readers: readonly { readonly operation: string; readonly request: string; readonly from: number }[];
  /** The tasks that turn released tokens into text. */
  decodings: readonly { readonly key: string; readonly request: string; readonly index: number }[];
  /** How many names `nextName` has given to requests and sessions. */
  named: number;
  experience: Readonly<Record<NodeId, Experience & { readonly learnedAt: Micros }>>;
  /** Whether the servers have lacked room since a request last ended. While this is true, no waiting request begins. */
  isCrowded: boolean;
  /** The time of the client's latest step. */
  settledAt: Micros;
}

export type ClientStep = InferenceStep<Client>;

/** A name that no earlier incarnation has used. */
export function nextName(step: ClientStep): string {
  const { state } = step;
  step.set({ named: state.named + 1 });
  return `${state.incarnation}.${state.named}`;
}
