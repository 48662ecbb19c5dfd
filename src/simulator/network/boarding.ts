/**
 * Applies faults to a passenger's frames before they board a carriage (carriage.ts). These are the faults that name a
 * frame or kinds of messages. Faults of whole links strike the carrier's own frames instead.
 *
 * A frame of a stream that is held or delayed holds up the later ones of its protocol.
 */
import { alter } from '../../faults/alter.ts';
import type { FaultEngine } from '../../faults/fault-engine.ts';
import { judgeFrame, lossOf, messageRules, type Judgement } from '../../faults/rules.ts';
import type { Frame } from '../../host/frames.ts';
import type { Value } from '../../kernel/codec.ts';
import { drawUniform, numberedKey, purposes } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import { frameBranches } from './network-parts.ts';

interface BoardingParts {
  readonly timeline: Timeline;
  readonly recorder: Recorder;
  readonly faults: FaultEngine;
}

interface Onward {
  board(frame: Frame): void;
  disconnect(frame: Frame): void;
  refuse(frame: Frame, reason: string): void;
}

/**
 * A frame waits until `at`, and while `heldBy` names a fault. A frame that is not judged yet waits behind a held one.
 */
type Waiting = { readonly frame: Frame; readonly at: Micros; readonly heldBy: string; readonly isJudged: boolean };

const pairOf = (from: NodeId, to: NodeId): string => `${from} ${to}`;

const isBehind = (frame: Frame, { frame: before }: Waiting): boolean =>
  frame.transport === 'stream' && before.protocol === frame.protocol;

export class Boarding {
  readonly #parts: BoardingParts;
  readonly #onward: Onward;
  #waiting = new Map<string, readonly Waiting[]>();

  constructor(parts: BoardingParts, onward: Onward) {
    this.#parts = parts;
    this.#onward = onward;
  }

  offer(frame: Frame): void {
    const { faults, recorder } = this.#parts;
    const before = this.#waiting.get(pairOf(frame.from, frame.to)) ?? [];
    if (before.length >= limits.sendQueueFramesMax) return this.#onward.refuse(frame, 'queueFull');
    if (before.some((one) => !one.isJudged && isBehind(frame, one))) return this.#hold(frame, '');
    const rules = messageRules(faults.rules);
    const judgement = judgeFrame(rules, faults.named, frame);
    const { verdict, fault, named } = judgement;
    if (fault !== '') recorder.hit(fault, verdict.kind, frame.from, frame);
    const isStream = frame.transport === 'stream';
    if (isStream && verdict.kind === 'hold') return this.#hold(frame, fault);
    if (verdict.kind === 'break' && !named) {
      recorder.struck(frame, { fault, verdict: isStream ? 'break' : 'drop', delayUs: 0 });
    }
    if (isStream && verdict.kind === 'break') {
      recorder.fate(frame, 'broke');
      return this.#onward.disconnect(frame);
    }
    if (verdict.kind === 'drop' || verdict.kind === 'hold' || verdict.kind === 'break') {
      return recorder.fate(frame, 'dropped');
    }
    const { loss, fault: losing } = lossOf(isStream || named ? [] : rules, frame, 0);
    if (loss === 0 || drawUniform(frame.drawKey, purposes.loss) >= loss) return this.#pass(frame, judgement);
    recorder.hit(losing, 'loss', frame.from, frame);
    recorder.struck(frame, { fault: losing, verdict: 'drop', delayUs: 0 });
    recorder.fate(frame, 'lost');
  }

  #hold(frame: Frame, heldBy: string): void {
    this.#parts.recorder.fate(frame, 'held');
    this.#keep({ frame, at: 0, heldBy, isJudged: false });
  }

  #pass(frame: Frame, { verdict: { kind }, fault, delayUs, delayedBy, named }: Judgement): void {
    const { recorder, timeline } = this.#parts;
    const { from, to, drawKey } = frame;
    for (const delaying of delayedBy) recorder.hit(delaying, 'delay', from, frame);
    const isAltered = kind === 'tamper' || kind === 'corrupt';
    const frames = [isAltered ? alter(frame) : frame];
    if (kind === 'duplicate') frames.push({ ...frame, drawKey: numberedKey(drawKey, frameBranches.copy) });
    if (isAltered || kind === 'duplicate') {
      recorder.fate(frame, isAltered ? 'altered' : 'duplicated');
      if (!named) recorder.struck(frame, { fault, verdict: kind, delayUs });
    }
    const isNext = !this.#waiting.get(pairOf(from, to))?.some((one) => isBehind(frame, one));
    if (delayUs === 0 && isNext) return frames.forEach((one) => this.#onward.board(one));
    const at = timeline.now + delayUs;
    for (const one of frames) this.#keep({ frame: one, at, heldBy: '', isJudged: true });
    const turn = { what: 'boarding', node: from, peer: to } as const;
    timeline.push(at, drawKey, { kind: 'carriage', carrier: '', incarnation: 0, turn });
  }

  #keep(waiting: Waiting): void {
    const pair = pairOf(waiting.frame.from, waiting.frame.to);
    this.#waiting.set(pair, [...(this.#waiting.get(pair) ?? []), waiting]);
  }

  /** Removes and returns the frames of a pair that `goes` accepts. `staying` has the earlier entries that remain. */
  #take(pair: string, goes: (one: Waiting, staying: readonly Waiting[]) => boolean): Frame[] {
    const staying: Waiting[] = [];
    const going: Waiting[] = [];
    for (const one of this.#waiting.get(pair) ?? []) (goes(one, staying) ? going : staying).push(one);
    if (staying.length === 0) this.#waiting.delete(pair);
    else this.#waiting.set(pair, staying);
    return going.map(({ frame }) => frame);
  }

  /** The delay of a frame between two nodes is over. */
  boardDue(from: NodeId, to: NodeId): void {
    const { now } = this.#parts.timeline;
    const isDue = ({ frame, at, isJudged }: Waiting, staying: readonly Waiting[]): boolean =>
      isJudged && at <= now && !staying.some((one) => isBehind(frame, one));
    for (const frame of this.#take(pairOf(from, to), isDue)) this.#onward.board(frame);
  }

  release(fault: string): void {
    for (const [pair, waiting] of Array.from(this.#waiting)) {
      if (!waiting.some(({ heldBy }) => heldBy === fault)) continue;
      for (const frame of this.#take(pair, ({ isJudged }) => !isJudged)) this.offer(frame);
    }
  }

  /** Removes and returns what a node has waiting for one peer, or for all. */
  clear(from: NodeId, to?: NodeId): Frame[] {
    const listPairsFromNode = (): string[] => [...this.#waiting.keys()].filter((pair) => pair.startsWith(`${from} `));
    return (to === undefined ? listPairsFromNode() : [pairOf(from, to)]).flatMap((pair) =>
      this.#take(pair, () => true),
    );
  }

  *values(): Generator<Value> {
    for (const waiting of this.#waiting.values()) for (const { frame } of waiting) yield frame.message;
  }

  save(): readonly (readonly [string, readonly Waiting[]])[] {
    return [...this.#waiting];
  }

  load(saved: ReturnType<Boarding['save']>): void {
    this.#waiting = new Map(saved);
  }
}
