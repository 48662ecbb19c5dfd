/**
 * Notes of one run for shrinking: which frames were hit at random, when faults hit, observations and calls.
 *
 * A passive witness. The trace has the same events, but not the exact delays or the rule that caused each hit.
 */
import { endedKind, isFinalCall, type MadeCall } from '../../faults/calls/plan.ts';
import type { Strike } from '../../faults/faults.ts';
import { frameIdentityText, type Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import { isWorldKind } from '../../kernel/verdicts/world-kinds.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';

/** One strike on one frame. */
export interface StruckFrame {
  readonly identity: string;
  readonly strike: Strike;
}

export class RunNotes implements Witness {
  readonly struckFrames: StruckFrame[] = [];
  /** The time of each fault's first hit, by fault id. */
  readonly firstHits = new Map<string, Micros>();
  /** The kinds that honest nodes observed, in the order of their first observations. */
  readonly observedKinds = new Set<string>();

  /** The calls of `operate` and of workloads, without final calls and probes. */
  readonly calls: MadeCall[] = [];
  /** When and how calls ended, by their ids. */
  readonly ends = new Map<string, { readonly at: Micros; readonly outcome: string }>();
  /** The reason, without its numbers, for which a probe of `recovers` failed for good. */
  probeFailure: string | undefined;
  /** When the final calls and probes were over; 0 if the run had none, or ended before. */
  checkedAtUs: Micros = 0;
  #lastReason = '';

  called(call: MadeCall): void {
    if (!isFinalCall(call.id)) this.calls.push(call);
  }

  input(): void {}

  command(): void {}

  observed({ at, kind, data, honest }: Observation): void {
    if (honest && !isWorldKind(kind)) this.observedKinds.add(kind);
    if (kind === 'world-verified' || kind === 'world-probed') this.checkedAtUs = at;
    if (kind === 'world-probed' && 'failed' in data) this.probeFailure = this.#lastReason.replaceAll(/\d+/gu, '');
    if (kind !== endedKind) return;

    this.#lastReason = String(data['reason']);
    this.ends.set(String(data['call']), { at, outcome: String(data['outcome']) });
  }

  fate(): void {}

  hit(at: Micros, _node: NodeId, fault: string): void {
    if (!this.firstHits.has(fault)) this.firstHits.set(fault, at);
  }

  struck(_at: Micros, frame: Frame, strike: Strike): void {
    this.struckFrames.push({ identity: frameIdentityText(frame), strike });
  }
}
