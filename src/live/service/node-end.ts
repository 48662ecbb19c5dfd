/** The public type `NodeEnd`. It has its own file so that users' compilers do not need the types of libp2p. */
import type { Abort } from '../../kernel/verdicts/aborts.ts';

/** How a live node ended. */
export interface NodeEnd {
  /** Its actor reached a final state, it was shut down, or its actor threw. */
  readonly how: 'finished' | 'stopped' | 'crashed';
  /** The error of a crash; otherwise empty. */
  readonly words: string;
  /** @internal Set if the crash is no bug: the machine lacked something, or a task took too long. */
  readonly abort?: Abort;
}
