/** The interface through which a user's program controls a node that runs in its own process. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import type {
  GivenInputOf,
  ObservationOf,
  OperationNameOf,
  ResultOf,
} from '../../../authoring/actors/handlers/role-types.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { NodeEnd } from '../node-end.ts';

/** How long a caller waits. Giving up the wait does not undo the operation. */
export interface CallOptions {
  /** 10,000 by default; `Infinity` waits as long as the node runs. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Which observations a reader gets. */
export interface ObservationOptions<Labels extends boolean = boolean> {
  /** Adds `label-gained` and `label-lost`, by which a program can wait for a leader. */
  readonly labels?: Labels;
  /** `start`, the default, yields all observations since `startNode`. `now` yields only future observations. */
  readonly from?: 'start' | 'now';
  /** Makes the loop throw the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** An observation of a role or, with `Labels`, a change of its labels. `at` counts microseconds since 1970. */
export type NodeObservation<Role = RoleDefinition, Labels extends boolean = false> = {
  readonly node: NodeId;
  readonly at: number;
} & (
  | ObservationOf<Role>
  | (Labels extends true
      ? { readonly kind: 'label-gained' | 'label-lost'; readonly data: { readonly label: string } }
      : never)
);

/** How a node of `startNode` ended. */
export interface RunningNodeEnd extends NodeEnd {
  /** The error of a crash. It names the node and the event, and its `cause` is what the role threw. */
  readonly error?: Error;
}

/** A node that `startNode` has started. `await using` stops it at the end of the block. */
export interface RunningNode<Role = RoleDefinition> extends AsyncDisposable {
  readonly id: NodeId;
  /** The URL of the node's HTTP API, and the token that changing requests need; undefined if the node serves no API. */
  readonly control: { readonly address: string; readonly token: string | undefined } | undefined;
  /** Resolves when the node has ended and released its folder. It never rejects. */
  readonly ended: Promise<RunningNodeEnd>;
  /** Calls an operation. Rejects with `CallDeclined` or `OutcomeUnknown`. */
  call<Name extends OperationNameOf<Role>>(
    name: Name,
    ...rest: Record<never, never> extends GivenInputOf<Role, Name>
      ? [input?: GivenInputOf<Role, Name>, options?: CallOptions]
      : [input: GivenInputOf<Role, Name>, options?: CallOptions]
  ): Promise<ResultOf<Role, Name>>;
  /**
   * Yields the role's observations in order. The loop ends when the node does. It throws the error of a crash, or
   * `ObservationsMissed`.
   */
  observations<Labels extends boolean = false>(
    options?: ObservationOptions<Labels>,
  ): AsyncGenerator<NodeObservation<Role, Labels>, void>;
  /** Shuts the node down gracefully, and returns `ended`. It may be called repeatedly. */
  stop(): Promise<RunningNodeEnd>;
  /** Runs the role's `leave` handler, waits for its saves, and stops. */
  leave(): Promise<RunningNodeEnd>;
}
