/**
 * Reports a node's observations, answers and chart states to the fault injector.
 *
 * A fault may wait for an observation. Then all later effects in the outbox are held until the fault injector
 * has handled it, because the node may have to die first.
 */
import type { HostedNode } from '../../../host/node.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { ChartSnapshot } from '../../../host/stepper/stepper.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { chartLabelsOf } from '../../../kernel/node/labels.ts';
import type { Micros } from '../../../kernel/time.ts';
import { LastingWait } from './lasting-wait.ts';
import type { NodeReport, Standing } from './orders.ts';
import type { Outbox } from './outbox.ts';

export interface ObservationParts {
  readonly standing: Standing;
  readonly outbox: Outbox;
  readonly now: () => Micros;
  /** Writes the journal to the file, so that it survives the node. */
  readonly keep: () => void;
  readonly report: (report: NodeReport) => void;
}

export class ShownObservations {
  readonly #parts: ObservationParts;
  readonly #awaited: ReadonlySet<string>;
  /** Functions to call when the fault injector has handled an observation, by its number. */
  readonly #held = new Map<number, () => void>();
  readonly #wait: LastingWait;
  #number = 0;
  #states = '';

  constructor(parts: ObservationParts) {
    this.#parts = parts;
    this.#awaited = new Set(parts.standing.awaited);
    this.#wait = new LastingWait((waiting) => parts.report({ kind: 'waiting', waiting }));
  }

  /** Handles an observation of an honest node. */
  observed(record: string, data: ValueMap, node?: HostedNode): void {
    this.#show(record, node, (awaits) => ({ kind: 'observed', at: this.#parts.now(), record, data, awaits }));
  }

  answered(call: string, outcome: OperationOutcome, shown: Value | undefined, node: HostedNode): void {
    if (this.#parts.standing.showsAnswers !== true) return;
    this.stepped(node); // The next call may select its node by state.
    this.#show('world-operation-ended', undefined, (awaits) => ({ kind: 'answered', call, outcome, shown, awaits }));
  }

  #show(record: string, node: HostedNode | undefined, reportOf: (awaits: number | null) => NodeReport): void {
    // A fault that this observation triggers selects by the states after the step, as in the simulator.
    if (node !== undefined && this.#awaited.has(record)) this.stepped(node);
    const { outbox, keep, report } = this.#parts;
    const awaits = this.#awaited.has(record) ? (this.#number += 1) : null;
    // The fault may kill the node, and the judge needs the reason in the journal.
    if (awaits !== null) outbox.add(keep);
    outbox.add(() => report(reportOf(awaits)));
    if (awaits !== null) outbox.hold(new Promise((carryOn) => this.#held.set(awaits, carryOn)));
  }

  /** The fault injector has handled an observation, and the node stays alive. */
  carryOn(number: number): void {
    this.#held.get(number)?.();
    this.#held.delete(number);
  }

  /** After a step, reports a lasting wait, and the states where faults select nodes by state. */
  stepped(node: HostedNode): void {
    const { standing, outbox, report, now } = this.#parts;
    if (node.role.describeWait !== undefined) this.#wait.sample(now(), () => node.describeWait());

    if (!standing.showsStates) return;
    const states = statesOf(node.charts);
    const text = states.join(' ');
    if (text === this.#states) return;
    this.#states = text;
    outbox.add(() => report({ kind: 'states', states }));
  }
}

// The keys and tags of the active states of a node's charts, and its labels; faults select nodes by these.

/** The sorted names of the active states, tags and labels of these charts. */
export function statesOf(charts: readonly ChartSnapshot[]): string[] {
  const names = new Set<string>();
  for (const chart of charts) {
    for (const tag of chart.tags) names.add(tag);
    for (const label of chartLabelsOf(chart)) names.add(label);
    for (const node of chart._nodes) names.add(node.key);
  }
  return [...names].sort();
}
