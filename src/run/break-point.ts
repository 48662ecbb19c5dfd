/**
 * Stops a run in the debugger at one event: `replay --break-at EVENT`.
 *
 * Node's inspector is opened on loopback only, the run waits until a debugger is attached, and the step of the actor
 * that is given the event stops before it begins. The debugger sees only the simulator's data, whose keys are derived
 * from the seed and are worthless elsewhere.
 */
import { stopAtNextStep } from '../host/step.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { JournalEntry, RunRecorder } from './recorder.ts';

export interface BreakPoint {
  /** Sequence number of an event, as reports and traces have it; a number between two inputs means the later one. */
  readonly event: number;
  /** Called with the place at which the run is about to stop. */
  readonly onBreak: (where: { readonly event: number; readonly node: NodeId; readonly type: string }) => void;
}

/** A recorder that forwards every call and, once, asks the next step to stop. */
export function breakingRecorder(recorder: RunRecorder, { event, onBreak }: BreakPoint): RunRecorder {
  let over = false;
  const appendInput = (entry: JournalEntry): void => {
    recorder.appendInput(entry);
    if (over || entry.sequence < event) return;
    over = true;
    onBreak({ event: entry.sequence, node: entry.node, type: entry.event.type });
    stopAtNextStep();
  };
  return {
    openTrace: (trace) => recorder.openTrace(trace),
    appendSegment: (segment) => recorder.appendSegment(segment),
    appendInput,
    observe: (observation) => recorder.observe(observation),
    writeScenario: (text) => recorder.writeScenario(text),
    writeModel: (bytes) => recorder.writeModel(bytes),
    finish: (verdict, hashes) => recorder.finish(verdict, hashes),
    abandon: () => recorder.abandon(),
    ...(recorder.witness === undefined ? {} : { witness: recorder.witness.bind(recorder) }),
  };
}

/**
 * Opens the inspector on 127.0.0.1 and waits for a debugger; does nothing where one is open already, as
 * under `node --inspect`. Gives the function that closes it again. Throws when the port is taken.
 */
export async function openInspector(port: number): Promise<() => void> {
  const inspector = await import('node:inspector');
  if (inspector.url() !== undefined) {
    withoutSignalHandlers(inspector.waitForDebugger);
    return () => {};
  }
  withoutSignalHandlers(() => {
    inspector.open(port, '127.0.0.1', false);
    if (inspector.url() === undefined) throw new Error(`the port ${port} of 127.0.0.1 is taken`);
    inspector.waitForDebugger();
  });
  return () => inspector.close();
}

/** Waiting blocks this thread, so no handler could run. Without handlers, a signal ends the process at once. */
function withoutSignalHandlers(wait: () => void): void {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const handlers = signals.flatMap((signal) => process.listeners(signal).map((handler) => ({ signal, handler })));
  for (const { signal, handler } of handlers) process.off(signal, handler);
  try {
    wait();
  } finally {
    for (const { signal, handler } of handlers) process.on(signal, handler);
  }
}
