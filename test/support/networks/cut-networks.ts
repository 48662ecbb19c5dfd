/** A small network with the cuts that it must survive. Each system lists its own in test/actors/SYSTEM/cases.ts. */

export interface CutNetwork {
  readonly name: string;
  /** A scenario without faults and expectations. */
  readonly words: Readonly<Record<string, unknown>> & { readonly nodes: Readonly<Record<string, number>> };
  /** The observations which show that the work is done. */
  readonly goal: { readonly kind: string; readonly count: number; readonly where?: object };
  /** A moment at which the work is under way. */
  readonly midway: string | object;
  /** Cuts of nodes from one role, if other nodes can take over: they last for good. `role:state` selects by state. */
  readonly lasting: Cuts;
  /** Cuts of nodes that the goal needs: they heal after `healsAfter`. */
  readonly healing: Cuts;
  readonly healsAfter: string;
}

type Cuts = Readonly<Record<string, readonly string[]>>;
