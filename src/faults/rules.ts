/**
 * Decides what the active faults do to one frame. Each link fault is a *rule*.
 *
 * A rule is pure: it sees the frame's identity and its keyed draws, and returns a verdict. All rules are asked. Delays
 * add up, and of the other verdicts the strongest wins, or the first if several are equally strong. So a slow link that
 * began long ago does not let frames through a gate. A rule's verdict depends on no other rule, so a weaker fault hits
 * a subset of the frames that a stronger fault hits.
 */
import { frameIdentityText, type Frame } from '../host/frames.ts';
import { drawUniform, numberedKey, purposes } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { FrameVerdict, LinkFault } from './faults.ts';

export interface FrameRule {
  readonly fault: string;
  /** A word drawn from the fault's id, so that two faults decide independently about one frame. */
  readonly word: number;
  readonly from: ReadonlySet<NodeId>;
  readonly to: ReadonlySet<NodeId>;
  readonly link: LinkFault;
  /** The message kinds that the rule concerns; all kinds by default. */
  readonly messages?: readonly string[];
  /** For a rule about links: the first node of each node's machine. Frames within a machine cross no link. */
  readonly machineOf?: ReadonlyMap<NodeId, NodeId>;
}

const pass: FrameVerdict = { kind: 'pass' };

/** Whether a rule applies to a frame. */
export function concerns(rule: FrameRule, frame: Frame): boolean {
  return (
    rule.from.has(frame.from) &&
    rule.to.has(frame.to) &&
    (rule.messages === undefined ? crossesLink(rule, frame) : rule.messages.includes(frame.kind))
  );
}

function crossesLink({ machineOf }: FrameRule, { from, to }: Frame): boolean {
  return machineOf === undefined || machineOf.get(from) !== machineOf.get(to);
}

/**
 * The rules that apply to a carried frame itself. The remaining rules concern links, and apply to the frames of its
 * carrier.
 */
export const messageRules = (rules: readonly FrameRule[]): FrameRule[] =>
  rules.filter(({ messages }) => messages !== undefined);

/** Draws whether one probability of a link fault hits this frame. Each kind of hit has its own `index`. */
function drawHit(rule: FrameRule, frame: Frame, index: number, chance: number | undefined): boolean {
  if (chance === undefined) return false;
  return drawUniform(numberedKey(frame.drawKey, rule.word), purposes.rule, index) < chance;
}

/**
 * The verdict of one rule, without delays. Loss, bandwidth and reordering are properties of the link, and have their
 * own functions below.
 */
export function verdictOf(rule: FrameRule, frame: Frame): FrameVerdict {
  if (!concerns(rule, frame)) return pass;
  const { link } = rule;
  if (link.hold === true) return { kind: 'hold' };
  if (drawHit(rule, frame, 0, link.break)) return { kind: 'break' };
  if (drawHit(rule, frame, 1, link.tamper)) return { kind: 'tamper' };
  if (frame.transport === 'stream') return pass; // a stream neither corrupts nor doubles
  if (drawHit(rule, frame, 2, link.corrupt)) return { kind: 'corrupt' };
  if (drawHit(rule, frame, 3, link.duplicate)) return { kind: 'duplicate' };
  return pass;
}

/** What all faults together say about one frame. */
export interface Judgement {
  /** The verdict is never `delay`, because delays are summed in `delayUs`. */
  readonly verdict: FrameVerdict;
  /** The fault that gave the verdict; empty for a `pass` that no fault gave. */
  readonly fault: string;
  readonly delayUs: Micros;
  readonly delayedBy: readonly string[];
  /** Whether a fault names this exact frame, which exempts it from random events. */
  readonly named: boolean;
}

/** Faults that name single frames, by frameIdentityText. */
export type NamedFrames = ReadonlyMap<string, NamedFrame>;

/** A fault's verdict on one frame. `delayUs` may accompany a verdict that lets the frame arrive. */
export interface NamedFrame {
  readonly fault: string;
  readonly verdict: FrameVerdict;
  readonly delayUs?: Micros;
}

const unhindered: Judgement = { verdict: pass, fault: '', delayUs: 0, delayedBy: [], named: false };

/** Verdicts from highest to lowest precedence. */
const precedence: readonly FrameVerdict['kind'][] = ['hold', 'drop', 'break', 'tamper', 'corrupt', 'duplicate', 'pass'];

/** Judges a frame. A fault that names the frame decides alone; otherwise the strongest verdict of the rules wins. */
export function judgeFrame(rules: readonly FrameRule[], named: NamedFrames, frame: Frame): Judgement {
  if (named.size > 0) {
    const namedFrame = named.get(frameIdentityText(frame));
    if (namedFrame !== undefined) return judgementOfName(namedFrame);
  }
  for (let index = 0; index < rules.length; index += 1) {
    if (concerns(rules[index]!, frame)) return judgementOfRules(rules, frame);
  }
  return unhindered;
}

function judgementOfName({ fault, verdict, delayUs = 0 }: NamedFrame): Judgement {
  if (verdict.kind !== 'delay') return { verdict, fault, delayUs, delayedBy: [], named: true };
  return { verdict: pass, fault: '', delayUs: verdict.delayUs, delayedBy: [fault], named: true };
}

function judgementOfRules(rules: readonly FrameRule[], frame: Frame): Judgement {
  let verdict = pass;
  let fault = '';
  let delayUs = 0;
  const delayedBy: string[] = [];
  for (let index = 0; index < rules.length; index += 1) {
    const rule = rules[index]!;
    const ruleVerdict = verdictOf(rule, frame);
    if (precedence.indexOf(ruleVerdict.kind) < precedence.indexOf(verdict.kind)) {
      verdict = ruleVerdict;
      fault = rule.fault;
    }
    if (rule.link.delayUs !== undefined && concerns(rule, frame)) {
      delayUs += rule.link.delayUs;
      delayedBy.push(rule.fault);
    }
  }
  return { verdict, fault, delayUs, delayedBy, named: false };
}

/** The highest probability of loss among `base` and the rules. The frame's single loss draw is compared with it. */
export function lossOf(rules: readonly FrameRule[], frame: Frame, base: number): { loss: number; fault: string } {
  let loss = base;
  let fault = '';
  for (let index = 0; index < rules.length; index += 1) {
    const rule = rules[index]!;
    if (rule.link.loss !== undefined && rule.link.loss > loss && concerns(rule, frame)) {
      loss = rule.link.loss;
      fault = rule.fault;
    }
  }
  return { loss, fault };
}

/** The narrowest bandwidth among base and rules, in bits per second. */
export function bandwidthOf(
  rules: readonly FrameRule[],
  frame: Frame,
  base: number,
): { bitsPerSecond: number; fault: string } {
  let bitsPerSecond = base;
  let fault = '';
  for (let index = 0; index < rules.length; index += 1) {
    const rule = rules[index]!;
    const ruleBandwidth = rule.link.bandwidthBitsPerSecond;
    if (ruleBandwidth !== undefined && ruleBandwidth < bitsPerSecond && concerns(rule, frame)) {
      bitsPerSecond = ruleBandwidth;
      fault = rule.fault;
    }
  }
  return { bitsPerSecond, fault };
}

/** The strongest chance of reordering among base and rules. */
export function reorderOf(rules: readonly FrameRule[], frame: Frame, base: number): { reorder: number; fault: string } {
  let reorder = base;
  let fault = '';
  for (let index = 0; index < rules.length; index += 1) {
    const rule = rules[index]!;
    if (rule.link.reorder !== undefined && rule.link.reorder > reorder && concerns(rule, frame)) {
      reorder = rule.link.reorder;
      fault = rule.fault;
    }
  }
  return { reorder, fault };
}
