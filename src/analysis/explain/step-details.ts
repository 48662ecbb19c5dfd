/**
 * Details of selected steps of a run, and of frames that were lost, held or altered.
 *
 * Given the causal past of a failure, it keeps the details of the steps in it that had a lasting effect: an
 * observation, a save, the response to a save, or a restart. Other steps are kept only on request (`wanted`); otherwise
 * they appear only in the step log. Memory is bounded: it keeps the newest `detailsMax` details and `troublesMax` frame
 * disruptions, and the requested steps.
 */
import { calledKind, endedKind } from '../../faults/calls/plan.ts';
import { frameIdentityText, type Frame } from '../../host/frames.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Input, InputEvent } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import { listRecordChanges } from '../../kernel/storage/saves.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Traffic } from '../../programs/wire/traffic.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import type { Focus } from './focus.ts';
import { addKeyPairs, inputWords } from './step-words.ts';

export interface StepDetail {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  /** The node's input, as text. */
  readonly given: string;
  /** Observations made by the node, or by the world about the node. */
  readonly records: readonly Pick<Observation, 'kind' | 'data'>[];
  /** Keys of the records that it saved. */
  readonly saves: readonly string[];
  /**
   * Whether the step is the response to a save or part of a restart, and so depends on the effect of an earlier step.
   */
  readonly settles: boolean;
  /** Key fields of its input, sent messages, saves and observations, such as `round=5`. */
  readonly pairs: readonly string[];
}

/** Something that happened to a frame. */
export interface FrameTrouble {
  readonly at: Micros;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly kind: string;
  readonly key: string;
  readonly identity: string;
  /** The step that sent it. */
  readonly cause: number;
  /** What became of it, `lost` or `held`, or what a fault did to it. */
  readonly fate: string;
  /** Null where a fate names no fault. */
  readonly fault: string | null;
}

/** A fault that struck a node. */
export interface Strike {
  readonly at: Micros;
  readonly node: NodeId;
  readonly fault: string;
  readonly what: string;
}

/** Fates after which a frame still arrives. */
const passingFates: ReadonlySet<string> = new Set([
  'retransmitted',
  'stalled',
  'altered',
  'reordered',
  'duplicated',
  'delay',
  'loss',
  'cut',
  'bandwidth',
]);

/** Whether the frame was dropped, or is held for as long as a fault lasts. */
export function keptBack({ fate }: Pick<FrameTrouble, 'fate'>): boolean {
  return !passingFates.has(fate);
}

const detailsMax = 100_000;
const troublesMax = 50_000;
const strikesMax = 10_000;

/**
 * The current step. Most steps have no lasting effect, so text and keys are computed only when it turns out to be kept.
 */
interface OpenStep {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  readonly event: InputEvent;
  readonly settles: boolean;
  readonly commands: HostedCommand[];
  records: Pick<Observation, 'kind' | 'data'>[] | undefined;
}

export class StepDetails implements Witness {
  readonly #focus: Focus;
  readonly #traffic: Traffic | undefined;
  readonly #keyFields: ReadonlySet<string>;
  readonly #onPassed: () => void;
  readonly #wanted: StepDetail[] = [];
  /** The newest of the other details, as a ring, and how many there were. */
  readonly #others: StepDetail[] = [];
  #otherCount = 0;
  #steps: ReadonlyMap<number, StepDetail> | undefined;
  #troubles: FrameTrouble[] = [];
  readonly strikes: Strike[] = [];
  /** The current step, if it is in the causal past. */
  #current: OpenStep | undefined;
  #passed = false;
  /** The current incarnation of each node. */
  readonly #lives = new Map<NodeId, number>();

  /** `onPassed` is called at the first input after the last fact of the focus; what follows is ignored. */
  constructor(focus: Focus, keyFields: ReadonlySet<string>, onPassed: () => void = () => {}, traffic?: Traffic) {
    this.#traffic = traffic;
    this.#focus = focus;
    this.#keyFields = keyFields;
    this.#onPassed = onPassed;
  }

  /** The details, by sequence number and in its order. To be read after the run. */
  get steps(): ReadonlyMap<number, StepDetail> {
    if (this.#steps !== undefined) return this.#steps;
    this.#close();
    const others = this.#others
      .toSorted(bySequence)
      .slice(Math.max(0, this.#others.length + this.#wanted.length - detailsMax));
    this.#steps = new Map([...this.#wanted, ...others].sort(bySequence).map((detail) => [detail.sequence, detail]));
    return this.#steps;
  }

  /** Newest last. */
  get troubles(): readonly FrameTrouble[] {
    return this.#troubles;
  }

  input(step: number, at: Micros, node: NodeId, { event }: Input): void {
    this.#close();
    const focus = this.#focus;
    if (focus !== null && step > focus.facts.at(-1)!) {
      if (!this.#passed) this.#onPassed();
      this.#passed = true;
      return;
    }
    const { type } = event;
    if (type === 'start') this.#lives.set(node, Number(event['incarnation']));
    if (focus !== null && step > (focus.past.lastSteps.get(node) ?? -1)) return;
    const isLaterLife = (type === 'start' || type === 'restored') && (this.#lives.get(node) ?? 0) > 0;
    const settles = type === 'saved' || type === 'saveFailed' || isLaterLife;
    this.#current = { sequence: step, at, node, event, settles, commands: [], records: undefined };
  }

  command(step: number, _node: NodeId, command: HostedCommand): void {
    if (command.type === 'save' || command.type === 'send') this.#at(step)?.commands.push(command);
  }

  observed({ sequence, at, node, kind, data }: Observation): void {
    const current = this.#at(sequence);
    // What the world observes of one node may fall into the step of another.
    if (current === undefined || current.node !== node) return;
    // A call and its time-out come between steps.
    if (kind === calledKind || (kind === endedKind && at !== current.at)) return;
    // A first `push` would reserve room for 17 elements.
    if (current.records === undefined) current.records = [{ kind, data }];
    else current.records.push({ kind, data });
  }

  fate(at: Micros, frame: Frame, fate: string): void {
    this.#trouble(at, frame, fate, null);
  }

  hit(at: Micros, node: NodeId, fault: string, what: string, frame: Frame | undefined): void {
    if (frame !== undefined) return this.#trouble(at, frame, what, fault);
    if (!this.#passed && this.strikes.length < strikesMax) this.strikes.push({ at, node, fault, what });
  }

  #trouble(at: Micros, frame: Frame, fate: string, fault: string | null): void {
    if (this.#passed) return;
    const { from, to, kind, key, cause } = frame;
    const identity = frameIdentityText(frame);
    const before = this.#troubles.at(-1);
    // A fault's hit on a frame is reported first, and the resulting fate immediately after.
    if (
      fault === null &&
      before !== undefined &&
      before.fault !== null &&
      before.identity === identity &&
      before.at === at
    ) {
      this.#troubles[this.#troubles.length - 1] = { ...before, fate };
      return;
    }
    this.#troubles.push({ at, from, to, kind, key, identity, cause, fate, fault });
    if (this.#troubles.length >= 2 * troublesMax) this.#troubles = this.#troubles.slice(-troublesMax);
  }

  #at(step: number): OpenStep | undefined {
    return this.#current?.sequence === step ? this.#current : undefined;
  }

  /** Keeps the current step if it was requested or had a lasting effect. */
  #close(): void {
    const step = this.#current;
    this.#current = undefined;
    if (step === undefined) return;
    if (this.#focus?.wanted.has(step.sequence) === true) {
      this.#wanted.push(detailOf(step, this.#keyFields, this.#traffic));
    } else if (step.settles || step.records !== undefined || step.commands.some(({ type }) => type === 'save')) {
      this.#others[this.#otherCount % detailsMax] = detailOf(step, this.#keyFields, this.#traffic);
      this.#otherCount += 1;
    }
  }
}

/** An explanation names this many records of one atomic save. */
const changesShownMax = 16;

const bySequence = (a: StepDetail, b: StepDetail): number => a.sequence - b.sequence;

function detailOf(
  { sequence, at, node, event, settles, commands, records = [] }: OpenStep,
  keyFields: ReadonlySet<string>,
  traffic: Traffic | undefined,
): StepDetail {
  const pairs = new Set<string>();
  const saves: string[] = [];
  if ('message' in event) addKeyPairs(event['message'], keyFields, pairs);
  else if (event.type === 'restored') addKeyPairs(event['records'], keyFields, pairs);
  else if (settles) addTextPairs(`${String(event['key'])} ${String(event['ticket'])}`, keyFields, pairs);
  for (const command of commands) {
    if (command.type === 'send') addKeyPairs(command.message as Value, keyFields, pairs);
    if (command.type !== 'save') continue;
    const changes = listRecordChanges(command);
    for (const [key, value] of changes.slice(0, changesShownMax)) {
      saves.push(key);
      addKeyPairs(value, keyFields, pairs);
      addTextPairs(`${key} ${command.ticket}`, keyFields, pairs);
    }
    if (changes.length > changesShownMax) saves.push(`${changes.length - changesShownMax} more`);
  }
  for (const { data } of records) addKeyPairs(data, keyFields, pairs);
  return {
    sequence,
    at,
    node,
    given: inputWords(event, keyFields, traffic),
    records,
    saves,
    settles,
    pairs: [...pairs],
  };
}

/** Key fields in a name such as `vote term=3`. */
function addTextPairs(text: string, fields: ReadonlySet<string>, pairs: Set<string>): void {
  for (const [pair, field] of text.matchAll(/\b([a-zA-Z]\w*)=[\w.-]+/gu)) if (fields.has(field!)) pairs.add(pair);
}
