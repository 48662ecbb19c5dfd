/**
 * How workers' devices reach the selection of a round, under `selection.devices`.
 *
 * A worker reports to its aggregator, which tells the other members, so that a new leader knows as much as the last.
 * Members need not know the same: only the leader draws, and the committee agrees on the list that it drew.
 */
import { act, record, reject, send, type IssuedCommand } from '../../authoring/actors/define.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { fitReport, reportAfter } from '../../protocols/device-policy/rules.ts';
import type { AggregatorContext, AggregatorEvent } from './aggregator/context.ts';
import { findRow, putRow, sizeOf } from './roster-tree.ts';
import { rosterOf } from './roster.ts';
import type { WorkerContext, WorkerEvent } from './worker/context.ts';

/** A report is repeated after so many heartbeats, because a broken link or a restart loses it. */
const heartbeatsPerReport = 8;

export const deviceReportOf = ({ device, aggregator, presence }: WorkerContext): IssuedCommand[] =>
  device === undefined || aggregator === null
    ? []
    : [send(aggregator, { kind: 'DeviceReported', worker: presence.self, device })];

export const repeatedDeviceReport = (context: WorkerContext): IssuedCommand[] =>
  context.heartbeats % heartbeatsPerReport === 0 ? deviceReportOf(context) : [];

export const takeReading = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'deviceRead') return {};
  const device = reportAfter(context.device ?? fitReport, event.device, context.options.selection?.devices ?? null);
  if (device === context.device) return {};
  return {
    context: { device },
    commands: [record('worker-device-changed', device), ...deviceReportOf({ ...context, device })],
  };
});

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
