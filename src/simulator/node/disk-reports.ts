/**
 * Reports what a simulated disk does: to the judge its acknowledgements and the hits of faults, to a program its state.
 */
import { InvariantViolation } from '../../kernel/assert.ts';
import type { DiskState } from '../../kernel/storage/saves.ts';
import type { Micros } from '../../kernel/time.ts';
import type { SavedEvent } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { InputIntake } from './intake.ts';
import type { SimNode } from './sim-node.ts';
import { FileDisk, type Crash } from './storage.ts';

const lyingSyncFaultOf = (node: SimNode): string => node.diskFaultsThat((disk) => disk.lyingSync === true)[0] ?? '';

/** Marks a save as acknowledged, and tells the judge, which checks that the records survive a restart. */
export function acknowledgeDiskWrite(recorder: Recorder, node: SimNode, { revision }: SavedEvent): void {
  const { writes } = node.disk.acknowledge(revision, lyingSyncFaultOf(node));
  if (!recorder.watches('world-save-acknowledged')) return;
  for (const { key, value } of writes) {
    const data = { key, revision, ...(value === null ? { removed: true } : {}) };
    recorder.observe(node.id, 'world-save-acknowledged', data);
  }
}

export function recordCrashHits(recorder: Recorder, node: SimNode, { atStake, tornKeys, lies }: Crash): void {
  for (const fault of node.diskFaultsThat((disk) => disk.reorder === true)) {
    if (atStake > 0) recorder.hit(fault, 'reorder', node.id);
  }
  for (const fault of node.diskFaultsThat((disk) => disk.tornWrites === true)) {
    for (const _ of tornKeys) recorder.hit(fault, 'tornWrite', node.id);
  }
  for (const fault of lies) recorder.hit(fault, 'lostSync', node.id);
}

export function recordFullHits(recorder: Recorder, node: SimNode): void {
  for (const fault of node.diskFaultsThat((disk) => disk.full === true)) recorder.hit(fault, 'full', node.id);
}

/** A program may crash in the step in which it meets a full disk, and the failed save never leaves that step. */
export function recordHitsOfThrown(recorder: Recorder, nodes: readonly SimNode[], thrown: unknown): void {
  if (!(thrown instanceof InvariantViolation) || thrown.context['disk'] !== 'full') return;
  const node = nodes.find(({ id }) => id === thrown.context['node']);
  if (node !== undefined) recordFullHits(recorder, node);
}

/** The state of a node's disk. If several faults wait for a file call, the one that began first applies first. */
function stateOf(node: SimNode, disk: FileDisk): DiskState {
  const killPoint = [...node.diskFaults.values()].find((fault) => 'killPoint' in fault)?.killPoint;
  return { ...disk.state(node.diskFault, lyingSyncFaultOf(node)), ...(killPoint !== undefined && { killPoint }) };
}

/** The fields that a program's `restored` has beside the usual ones. */
export const diskStateOf = (node: SimNode, startUs: Micros): { disk: DiskState; startUs: Micros } | undefined =>
  node.disk instanceof FileDisk ? { disk: stateOf(node, node.disk), startUs } : undefined;

/**
 * A synchronous write of a program must know at once whether its disk is full. The input goes through the mailbox,
 * because the fault may have struck within a step.
 */
export function tellOfDisk(intake: InputIntake, node: SimNode): void {
  if (!(node.disk instanceof FileDisk) || !node.up) return;
  const event = { type: 'diskChanged', disk: stateOf(node, node.disk) };
  node.enqueue({ kind: 'host', event, drawKey: node.wakeKey });
  intake.scheduleWake(node);
}
