/** What a user's program sees of a node that runs inside it. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import type {
  GivenInputOf,
  ObservationOf,
  OperationNameOf,
  ResultOf,
} from '../../../authoring/actors/handlers/role-types.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { NodeEnd } from '../node-end.ts';

/** How long a caller waits. The end of the wait does not undo the operation. */
export interface CallOptions {
  /** 10,000 by default; `Infinity` waits as long as the node runs. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Which observations a reader gets. */
export interface ObservationOptions<Labels extends boolean = boolean> {
  /** Adds `label-gained` and `label-lost`, by which a program can wait for a leader. */
  readonly labels?: Labels;
  /** All since `startNode`, which is the default, or only those that are still to come. */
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
  /** The URL of its HTTP API, and the token that changes need; undefined if it serves none. */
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
   * What the role observes, in order. The loop ends with the node, and throws the
   * error of a crash, or `ObservationsMissed`.
   */
  observations<Labels extends boolean = false>(
    options?: ObservationOptions<Labels>,
  ): AsyncGenerator<NodeObservation<Role, Labels>, void>;
  /** Shuts the node down gracefully, and gives `ended`. It may be called again. */
  stop(): Promise<RunningNodeEnd>;
  /** Runs the role's `leave` handler, waits for its saves, and stops. */
  leave(): Promise<RunningNodeEnd>;
}
