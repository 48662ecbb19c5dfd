/** The session of one member in one group, the step that changes it, and the helpers that all phases share. */
import type { Value } from '../../../kernel/codec.ts';
import type { ComputeCommand, RecordCommand, RejectCommand, SendCommand } from '../../../kernel/contract.ts';
import { childKey, numberedKey, seedKey } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { Step } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { AllReduceContext } from './all-reduce.ts';
import type { AllReduceMessage, Mean, PartPassed, PartReduced } from './messages.ts';
import type { AllReduceSettings } from './options.ts';
import type { Member, Plan } from './plan.ts';

export type Beginning = {
  /** A unique name for this attempt of this group. */
  readonly group: string;
  /** The group's members, including this node. Every member has the same list. */
  readonly members: readonly Member[];
  /** This member's vector, as float32 values. */
  readonly vector: BlobRef;
  /**
   * The weight of the vector: a whole number from 1, such as its samples. A robust rule counts every member once
   * instead.
   */
  readonly weight: number;
  /** The residual from the last outcome; null at first. */
  readonly residual: BlobRef | null;
  /**
   * A whole number that all members share, and that rises by 1 each round. It places the parts, and seeds rounding and
   * rules.
   */
  readonly seed: number;
  /** The seed of this member's cross-check: a whole number from its own dice, which the other members must not know. */
  readonly secret: number;
};

export type Offence = { readonly node: NodeId; readonly reason: string; readonly words: string };

export type Reduced = {
  readonly kind: 'reduced';
  readonly group: string;
  /** The mean, as float32 values. */
  readonly mean: BlobRef;
  /** The SHA-256 of `mean`. */
  readonly digest: string;
  /**
   * The total weight in a typical part; under a robust rule, its number of contributors. It is 0 if every part was
   * lost.
   */
  readonly weight: number;
  /** The members whose values are in most parts of the mean. */
  readonly contributors: readonly NodeId[];
  readonly lost: readonly number[];
  /** The number of coordinates in the lost parts. */
  readonly lostLength: number;
  /** The parts that failed the cross-check. */
  readonly corrupt: readonly number[];
  readonly silent: readonly NodeId[];
  readonly invalid: readonly Offence[];
  readonly residual: BlobRef | null;
};

export type AllReduceOutcome = Reduced | { readonly kind: 'refused'; readonly group: string; readonly words: string };

export type AllReduceCommand = SendCommand | ComputeCommand | RecordCommand | RejectCommand;

/** The contributions to a part that this member reduces. */
export type Collection = {
  /** The partial mean that came round the ring. */
  readonly passed: Mean | null;
  /** The contributions that came directly, each from one contributor. A refused contribution has no values. */
  readonly offers: readonly Mean[];
  /** Whether this member still waits for the ring. */
  readonly awaitsRing: boolean;
  readonly dueUs: Micros;
};

export type Result = Mean & {
  /**
   * Whether the part's reducer sent this result directly and unasked. An honest reducer does so only with contributions
   * that came directly.
   */
  readonly isDirect: boolean;
  /** Whether the cross-check treats this result as a plain mean from the ring. */
  readonly isRingMean: boolean;
  /** Whether this member reduced the part for itself, without compression. */
  readonly isPlain: boolean;
};

export type Part = {
  /** This member's compressed values. */
  readonly piece: BlobRef | null;
  readonly collection: Collection | null;
  /** Null while the result is awaited. A lost part has a result without values. */
  readonly result: Result | null;
  /** Whether this member has taken up a mean of this part from the ring. */
  readonly isPassed: boolean;
  /** The error of compressing that mean, in units of this member's vector. */
  readonly hopError: BlobRef | null;
};

/** Why a task runs. */
export type Purpose =
  | { readonly what: 'cut' | 'check' | 'join' }
  | { readonly what: 'sketch'; readonly from: number }
  | { readonly what: 'reduce'; readonly part: number; readonly means: readonly Mean[]; readonly isMixed: boolean }
  | { readonly what: 'add'; readonly from: number; readonly message: PartPassed }
  | { readonly what: 'inspect'; readonly from: number; readonly message: PartPassed | PartReduced };

export type Job = { readonly command: ComputeCommand; readonly purpose: Purpose; readonly failures: number };

export type Session = {
  readonly beginning: Beginning;
  /** Counts this member's groups, so that the keys of tasks differ. */
  readonly serial: number;
  readonly me: number;
  readonly plan: Plan;
  readonly beganUs: Micros;
  /**
   * Whether this member's own part goes round the ring, and the member takes results from the ring. Otherwise it only
   * serves the other members' parts.
   */
  readonly usesRing: boolean;
  readonly phase: 'cutting' | 'reducing' | 'sketching' | 'checking' | 'replacing' | 'joining' | 'ended';
  /** The deadline of the phase. */
  readonly dueUs: Micros | null;
  readonly parts: readonly Part[];
  /** The vector with its residual, as the task `all-reduce/cut` returned it. */
  readonly owed: BlobRef | null;
  /** The result of this member's own part as it was sent, and the error of compressing it. */
  readonly shared: Mean | null;
  readonly sharedError: BlobRef | null;
  /**
   * This member's successor is `stride` places further on. Until the successor confirms, `unconfirmed` holds the
   * messages that were sent to it.
   */
  readonly ring: {
    readonly stride: number;
    readonly unconfirmed: readonly (PartPassed | PartReduced)[] | null;
    readonly dueUs: Micros | null;
  };
  readonly sketches: readonly { readonly member: number; readonly sketches: BlobRef | null }[];
  /** The names of the things that have happened and may happen only once, such as each message. */
  readonly seen: readonly string[];
  readonly jobs: readonly Job[];
  readonly corrupt: readonly number[];
  readonly silent: readonly number[];
  readonly invalid: readonly Offence[];
};

/** One step of a session. `set` changes `state` in place, so the step needs a copy of the session. */
export class AllReduceStep extends Step<Session, AllReduceMessage> {
  declare readonly commands: AllReduceCommand[];
  readonly settings: AllReduceSettings;
  /** How far `mono` is behind the role's clock, which the role holds to extend the deadlines. */
  readonly extendedUs: Micros;
  /** Set by the step in which the group ends. */
  outcome: AllReduceOutcome | null = null;

  constructor(session: Session, context: Omit<AllReduceContext, 'self'>, commands: AllReduceCommand[] = []) {
    super(session, { mono: context.nowUs }, commands);
    this.settings = context.settings;
    this.extendedUs = context.extendedUs ?? 0;
  }
}

export const noMean: Mean = { values: null, weight: 0, contributors: [] };
export const noResult: Result = { ...noMean, isDirect: false, isRingMean: false, isPlain: false };

export const nodeAt = ({ state }: AllReduceStep, member: number): NodeId => state.beginning.members[member]!.node;

export const othersOf = ({ state }: AllReduceStep): number[] =>
  [...state.parts.keys()].filter((member) => member !== state.me);

export const isRobust = ({ settings }: AllReduceStep): boolean => settings.rule.name !== 'mean';

/** The weight of this member's vector. A robust rule counts each member once. */
export const ownWeight = (step: AllReduceStep): number => (isRobust(step) ? 1 : step.state.beginning.weight);

export function sendToMember(step: AllReduceStep, member: number, message: AllReduceMessage): void {
  step.send(nodeAt(step, member), message);
}

export function changePart(step: AllReduceStep, part: number, changes: Partial<Part>): void {
  step.set({ parts: step.state.parts.with(part, { ...step.state.parts[part]!, ...changes }) });
}

/** Records that something with this name has happened, and returns whether that was the first time. */
export function markFirstTime(step: AllReduceStep, name: string): boolean {
  if (step.state.seen.includes(name)) return false;
  step.set({ seen: [...step.state.seen, name] });
  return true;
}

export function noteSilent(step: AllReduceStep, members: readonly number[]): void {
  step.set({ silent: [...new Set([...step.state.silent, ...members])].toSorted((a, b) => a - b) });
}

/** Counts a refusal, and keeps the first offence of each member for the outcome. */
export function blame(step: AllReduceStep, member: number, reason: string, words: string): void {
  const node = nodeAt(step, member);
  step.reject(reason, { group: step.state.beginning.group, from: node, words });
  if (!step.state.invalid.some((offence) => offence.node === node)) {
    step.set({ invalid: [...step.state.invalid, { node, reason, words }] });
  }
}

/** Starts a task, and keeps its command so that it can run again if the device fails. */
export function startJob(step: AllReduceStep, purpose: Purpose, name: string, input: Value): void {
  const key = `all-reduce/${step.state.serial}/${purpose.what}/${name}`;
  const command: ComputeCommand = { type: 'compute', task: `all-reduce/${purpose.what}`, key, input };
  step.set({ jobs: [...step.state.jobs, { command, purpose, failures: 0 }] });
  step.issue(command);
}

/** A separate seed for each group, use and number. */
export function seedFor(step: AllReduceStep, use: string, number: number): number {
  const { beginning } = step.state;
  const groupKey = childKey(seedKey(beginning.seed, 0), beginning.group);
  return numberedKey(childKey(groupKey, use), number).low >>> 0;
}
