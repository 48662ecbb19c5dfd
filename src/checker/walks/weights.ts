/**
 * How likely timers, calls and faults are in one walk, beside an ordinary step of weight 1.
 *
 * With equal weights a protocol would do nothing but time out and crash. Each walk draws its own weights, and leaves
 * some faults out (Groce et al., "Swarm Testing", ISSTA 2012).
 */
import { pickOf } from '../../faults/calls/drawn-values.ts';
import type { AnyOpportunity } from './trail.ts';

/** What is held back still happens when nothing else can, so a walk ends only where the model does. */
export const lastResort = 1e-9;

/** Decides among the ordinary steps and messages of one walk. */
export interface Scheduler {
  /** Changes the weights of a state's opportunities. */
  adjust(opportunities: readonly AnyOpportunity[], weights: number[]): void;
  took(opportunity: AnyOpportunity): void;
}

export const isOrdinary = ({ kind }: AnyOpportunity): boolean => kind === 'step' || kind === 'message';

const meanDueUs = (timer: AnyOpportunity['timer']): number =>
  timer === undefined ? Infinity : timer.dueUs + (timer.longestUs - timer.delayUs) / 2;

export class Weights {
  readonly #random: () => number;
  /** The weight of all timers together. The others of the environment are multiples of it. */
  readonly #timers: number;
  readonly #calls: number;
  readonly #faults: number;
  readonly #repairs: number;
  /** The chance that the node of the last step crashes next. */
  readonly #aimedCrash: number;
  readonly #loss: number;
  readonly #duplicate: number;
  /** Timers fire mostly in the order of their deadlines, as often as their delays suggest, or long ones too soon. */
  readonly #pace: 'deadlines' | 'delays' | 'hasty';
  /** Whether a timer grows rarer while its node hears nothing. That spares retries, but starves a count of ticks. */
  readonly #tires: boolean;
  /** By node, the timers that it has fired since it last took a message. */
  readonly #unanswered = new Map<number, number>();
  #last: AnyOpportunity | undefined;
  readonly #factors = new Map<string, number>();

  constructor(random: () => number) {
    this.#random = random;
    this.#timers = pickOf([0.01, 0.05, 0.25], random);
    this.#calls = this.#timers * pickOf([0.2, 0.6, 2], random);
    this.#faults = this.#timers * pickOf([lastResort, 0.03, 0.15], random);
    this.#repairs = this.#timers * pickOf([0.1, 0.5, 20], random);
    this.#aimedCrash = pickOf([0, 0, 0.01, 0.04], random);
    this.#loss = pickOf([0, 0, 0.03, 0.2], random);
    this.#duplicate = pickOf([0, 0.02, 0.2], random);
    this.#pace = pickOf(['deadlines', 'deadlines', 'delays', 'hasty'] as const, random);
    this.#tires = random() < 0.75;
  }

  took(opportunity: AnyOpportunity): void {
    const { kind, node } = opportunity;
    this.#last = opportunity;
    if (kind === 'message' || kind === 'repair') this.#unanswered.delete(node);
    if (kind === 'timer' && this.#tires) this.#unanswered.set(node, (this.#unanswered.get(node) ?? 0) + 1);
  }

  of(opportunities: readonly AnyOpportunity[]): number[] {
    const last = this.#last;
    const totals = { step: 0, message: 0, timer: 0, call: 0, loss: 0, duplicate: 0, fault: 0, repair: 0 };
    const shares = opportunities.map((opportunity) => this.#shareOf(opportunity, opportunities));
    for (const [index, { kind }] of opportunities.entries()) totals[kind] += shares[index]!;
    const isAimed = last !== undefined && this.#random() < this.#aimedCrash * this.#factorOf(`after ${last.label}`);
    const weightByKind = {
      step: 1,
      message: 1,
      loss: this.#loss,
      duplicate: this.#duplicate,
      repair: this.#repairs,
      timer: this.#timers / totals.timer,
      call: this.#calls / totals.call,
      fault: this.#faults / totals.fault,
    };
    return opportunities.map(({ kind, node }, index) =>
      isAimed && kind === 'fault' && node === last.node ? 1_000 : weightByKind[kind] * shares[index]!,
    );
  }

  #shareOf({ kind, node, label, timer }: AnyOpportunity, all: readonly AnyOpportunity[]): number {
    const factor = this.#factorOf(label);
    if (kind !== 'timer') return factor;
    if (timer !== undefined && this.#pace === 'deadlines') {
      const rank = 1 + all.filter((other) => meanDueUs(other.timer) < meanDueUs(timer)).length;
      return 1 / (rank * rank * rank * rank);
    }
    const delayUs = timer?.longestUs ?? 1;
    const pace = this.#pace === 'hasty' ? Math.sqrt(delayUs) : delayUs;
    const unanswered = this.#unanswered.get(node) ?? 0;
    return factor / pace / (1 + unanswered * unanswered);
  }

  /** In each walk, some kinds of messages, timers and operations are slow and some are fast. */
  #factorOf(label: string): number {
    if (!this.#factors.has(label)) this.#factors.set(label, pickOf([0.15, 1, 1, 1, 3], this.#random));
    return this.#factors.get(label)!;
  }
}
