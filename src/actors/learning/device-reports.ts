/**
 * How workers' devices reach the selection of a round, under `selection.devices`.
 *
 * A worker reports to its aggregator, which tells the other members, so that a new leader knows as much as the last.
 * Members need not know the same: only the leader draws, and the committee agrees on the list that it drew.
 */
import { act, reject, send } from '../../authoring/actors/define.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { AggregatorContext, AggregatorEvent } from './aggregator/context.ts';
import { findRow, putRow, sizeOf } from './roster-tree.ts';
import { rosterOf } from './roster.ts';

/** A worker speaks only for itself; a member passes on what its workers said. */
export const takeDeviceReport = act<AggregatorContext, AggregatorEvent>(({ context, event }) => {
  if (event.type !== 'DeviceReported') return {};
  const { from, message } = event;
  const {
    options,
    agreement: { members, self },
    devices = rosterOf([]),
    declaredWorkers,
  } = context;
  const fits = findRow(devices, message.worker) !== undefined || sizeOf(devices) < declaredWorkers;
  const isOwn = from === message.worker;
  const isFromWorker = parseNodeId(message.worker)?.role === 'worker' && (isOwn || members.includes(from));
  if (options.selection?.devices === undefined || !isFromWorker || !fits) {
    return { commands: [reject('foreignDeviceReport', { from })] };
  }
  return {
    context: { devices: putRow(devices, { node: message.worker, device: message.device }) },
    commands: isOwn ? members.filter((member) => member !== self).map((member) => send(member, message)) : [],
  };
});
