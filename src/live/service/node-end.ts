/** The public type `NodeEnd`. It has its own file so that users' compilers do not need the types of libp2p. */

/** How a live node ended. */
export interface NodeEnd {
  /** Its actor reached a final state, it was shut down, or its actor threw. */
  readonly how: 'finished' | 'stopped' | 'crashed';
  /** The error of a crash; otherwise empty. */
  readonly words: string;
}
