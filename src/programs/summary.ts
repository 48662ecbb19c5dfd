/**
 * A small summary of a simulated process, such as its open handles and its last line of output. People and guided
 * searches read it in place of the journal of inputs.
 */
import type { ValueMap } from '../kernel/codec.ts';
import type { RecordCommand } from '../kernel/contract.ts';
import type { StepCommand } from '../kernel/step.ts';
import { cachedTicket } from '../kernel/storage/saves.ts';
import { logKind } from '../kernel/user-code/program-lines.ts';
import { programLimits } from './limits.ts';
import type { MachineInput } from './machine/machine.ts';

export type Summary = {
  /** The sockets, servers and requests that keep the process alive. */
  readonly openHandles: number;
  /** Calls such as `fsync` that wait for the disk. */
  readonly pendingSyncs: number;
  readonly lastLine: string;
  /** The latest observation of each kind. */
  readonly observed: Readonly<Record<string, ValueMap>>;
};

export const firstSummary: Summary = { openHandles: 0, pendingSyncs: 0, lastLine: '', observed: {} };

function withLatest(observed: Summary['observed'], { kind, data }: RecordCommand): Summary['observed'] {
  const hasRoom = Object.hasOwn(observed, kind) || Object.keys(observed).length < programLimits.summaryKindsMax;
  return hasRoom ? { ...observed, [kind]: data } : observed;
}

/** The summary after a step. If the step has changed nothing in it, `before` itself is returned. */
export function summaryAfter(
  before: Summary,
  { type }: MachineInput,
  commands: readonly StepCommand[],
  openHandles: number,
): Summary {
  let { pendingSyncs, lastLine, observed } = before;
  if (type === 'saved' || type === 'saveFailed') pendingSyncs = Math.max(0, pendingSyncs - 1);
  for (const command of commands) {
    if (command.type === 'save' && command.ticket !== cachedTicket) pendingSyncs += 1;
    if (command.type !== 'record') continue;
    if (command.kind === logKind) lastLine = String(command.data['line']);
    else observed = withLatest(observed, command);
  }
  const hasCounts = openHandles === before.openHandles && pendingSyncs === before.pendingSyncs;
  const isSame = hasCounts && lastLine === before.lastLine && observed === before.observed;
  return isSame ? before : { openHandles, pendingSyncs, lastLine, observed };
}
