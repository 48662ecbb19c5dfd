/** Writes out the calls of a live run for its re-creation, each at the moment at which its actor got it. */
import { isDeepStrictEqual } from 'node:util';
import {
  clientOf,
  clientsOf,
  endedKind,
  lineOf,
  type CallEnd,
  type CallPlan,
  type WrittenCall,
} from '../../faults/calls/plan.ts';
import { writtenInput } from '../../faults/calls/written-values.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { OpenRun } from '../folder/open.ts';

/** An `operation` among the inputs of a node. */
export interface TakenCall {
  readonly node: NodeId;
  readonly at: Micros;
  readonly event: InputEvent;
}

/** `wasLeftOpen` says that its outcome was unknown to the live run. */
export type RecordedCall = WrittenCall & { readonly wasLeftOpen: boolean };

/** The calls with their original ids. Calls that timed out do so again; the others may wait until `endAt`. */
export function recordedCalls(taken: readonly TakenCall[], { observations }: OpenRun, endAt: Micros): RecordedCall[] {
  if (taken.length === 0) return [];
  const timedOutAt = new Map<string, Micros>();
  const leftOpen = new Set<string>();
  for (const { at, value } of observations?.reader.records() ?? []) {
    const [kind, end] = value as [string, CallEnd];
    if (kind !== endedKind || end.outcome !== 'unknown') continue;
    leftOpen.add(end.call);
    if (end.reason === 'timedOut') timedOutAt.set(end.call, at);
  }
  return taken.map(({ node, at, event: { id, name, input } }) => ({
    id: String(id),
    trigger: { kind: 'time', atUs: at },
    who: { kind: 'nodes', nodes: [node] },
    name: String(name),
    input: isRecord(input) ? writtenInput(input) : {},
    timeoutUs: Math.max(1, (timedOutAt.get(String(id)) ?? endAt + 1) - at),
    wasLeftOpen: leftOpen.has(String(id)),
  }));
}

/** Puts the recorded calls in place of the lines and workloads that `plan` shares with the live run's. */
export function withRecordedCalls(plan: CallPlan, live: CallPlan, recorded: readonly RecordedCall[]): CallPlan {
  const liveLines = new Map(live.written.map((line) => [line.id, line]));
  const spent = new Set(
    plan.written.filter((line) => isDeepStrictEqual(line, liveLines.get(line.id))).map(({ id }) => id),
  );
  const hasSameWorkloads = isDeepStrictEqual(plan.workloads, live.workloads);
  const clients = new Set(hasSameWorkloads ? clientsOf(live.workloads).map(({ name }) => name) : []);
  const again = recorded
    .filter(({ id }) => spent.has(lineOf(id)) || (!liveLines.has(lineOf(id)) && clients.has(clientOf(id))))
    .map(({ wasLeftOpen, ...call }) => {
      const expect = liveLines.get(lineOf(call.id))?.expect;
      // An answer that a kill cut off on its way arrives in the simulator, where it takes no time.
      const isJudged = expect !== undefined && !(expect === 'unknown' && wasLeftOpen);
      // The id of a line cannot have the dot of `ID.NODE`.
      return { ...call, id: call.id.replace('.', '_'), ...(isJudged && { expect }) };
    });
  const changed = plan.written.filter(({ id }) => !spent.has(id));

  // A workload that ends at 0 s makes no calls, but still draws the inputs of probes.
  const ended =
    plan.ending?.probes === undefined ? [] : plan.workloads.map((one) => ({ ...one, fromUs: 0, untilUs: 0 }));
  return { ...plan, written: [...again, ...changed], workloads: hasSameWorkloads ? ended : plan.workloads };
}
