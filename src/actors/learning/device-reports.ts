/**
 * How an aggregator learns the state of the workers' devices, by which `selection.devices` selects the workers of a
 * round.
 *
 * A worker reports to its aggregator (worker/joining.ts), which tells the other members, so that a new leader knows as
 * much as the last. Members may hold different reports, because only the leader selects the workers, and the committee
 * then agrees on that selection.
 */
import { parseNodeId } from '../../kernel/ids.ts';
import type { AggregatorStep, EventOf } from './aggregator/step.ts';
import { findRow, putRow, rowCountOf } from './roster-tree.ts';
import { makeNodeTable } from './roster.ts';

/** Stores a worker's report on its own device, or a report that another member has forwarded. */
export function recordDeviceReport(step: AggregatorStep, { from, message }: EventOf<'DeviceReported'>): void {
  const { options, agreement, devices = makeNodeTable([]), declaredWorkers } = step.state;
  const { worker, device } = message;
  const hasRoom = findRow(devices, worker) !== undefined || rowCountOf(devices) < declaredWorkers;
  const isFirstHand = from === worker;
  const isCredible = parseNodeId(worker)?.role === 'worker' && (isFirstHand || agreement.members.includes(from));
  if (options.selection?.devices === undefined || !isCredible || !hasRoom) {
    return step.reject('foreignDeviceReport', from);
  }
  step.set({ devices: putRow(devices, { node: worker, device }) });
  if (!isFirstHand) return;
  for (const member of agreement.members) if (member !== agreement.self) step.send(member, message);
}
