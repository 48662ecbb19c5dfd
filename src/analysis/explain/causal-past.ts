/**
 * The causal past of some steps: all steps that happened before them.
 *
 * Happened-before is Lamport's relation ("Time, Clocks, and the Ordering of Events in a Distributed System", CACM
 * 21(7), 1978): the steps of one incarnation of a node are ordered, and a send precedes its receipt. Here, also, arming
 * a timer precedes its firing, a request precedes its response, and the end of an incarnation precedes the start of the
 * next, which reads the same disk.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { LoggedStep, StepLog } from './step-log.ts';

/**
 * A causal past that contains a step contains all earlier steps of that node. So, like a vector clock, it is described
 * by one step per node.
 */
export interface CausalPast {
  /** The sequence number of each node's last step in the past. */
  readonly lastSteps: ReadonlyMap<NodeId, number>;
  /** The number of its steps that the log still has. */
  readonly size: number;
}

/** All steps that happened before one of `from`, those included. */
export function causalPast(log: StepLog, from: Iterable<number>): CausalPast {
  const lastSteps = new Map<NodeId, number>();
  const awaited = new Set(from);
  let size = 0;
  let earlier = log.size;
  // The walk goes back in time, until the past has a step of every node, and therefore all earlier steps.
  while (earlier > 0 && lastSteps.size < log.nodeCount) {
    earlier -= 1;
    const { sequence, node, cause } = log.at(earlier);
    if (awaited.delete(sequence) && !lastSteps.has(node)) lastSteps.set(node, sequence);
    if (!lastSteps.has(node)) continue;
    size += 1;
    if (cause !== null) awaited.add(cause);
  }
  return { lastSteps, size: size + earlier };
}

/**
 * The chain of direct causes of a step, nearest first and without the step itself, at most `depth` long; looked up as
 * it is read.
 */
export function* directCauses(
  log: StepLog,
  effectStep: LoggedStep,
  depth: number,
): Generator<LoggedStep, void, undefined> {
  let step = effectStep;
  for (let place = 0; place < depth; place += 1) {
    // A `restored` event is caused by the start before it.
    const before = step.cause ?? (step.event === 'restored' ? step.previous : null);
    const cause = before === null ? undefined : log.step(before);
    if (cause === undefined) return;
    yield cause;
    step = cause;
  }
}
