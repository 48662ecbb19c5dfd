/** Joins the observations of each call into one entry, for `runScenario`. */
import { calledKind, endedKind, type CallEnd } from '../faults/calls/plan.ts';
import type { NodeId } from '../kernel/ids.ts';
import { observing, type Observation } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import { fromPlain, isRecord } from '../kernel/values/rich-values.ts';
import type { WorldData } from '../kernel/verdicts/world-kinds.ts';

/** A call of a run. A call that was still open at the end is `unknown`, and has no `endedAt`. */
export interface RunCall extends Pick<CallEnd, 'call' | 'name' | 'outcome' | 'reason'> {
  readonly client: string;
  readonly node: NodeId;
  readonly input: Readonly<Record<string, unknown>>;
  readonly result?: unknown;
  readonly calledAt: Micros;
  readonly endedAt?: Micros;
}

const { isKind } = observing<WorldData>();

/** Adds what an observation says to the calls, which are kept by id. */
export function noteCall(calls: Map<string, RunCall>, observation: Observation): void {
  const { node, at } = observation;
  if (isKind(observation, calledKind)) {
    const { call, client, name } = observation.data;
    const input = fromPlain(observation.data.input);
    calls.set(call, {
      call,
      client,
      node,
      name,
      input: isRecord(input) ? input : {},
      outcome: 'unknown',
      calledAt: at,
    });
  } else if (isKind(observation, endedKind)) {
    const { call, outcome, result, reason } = observation.data;
    const end = reason === undefined ? { result: fromPlain(result) } : { reason };
    calls.set(call, { ...calls.get(call)!, outcome, ...end, endedAt: at });
  }
}
