/**
 * Plays the recording of a live run to a simulated world.
 *
 * Each request of an actor is answered at the recorded time, with the recorded clock and dice, while the incarnations
 * involved match the recording. Requests that are missing from the recording or differ from it follow the scenario's
 * model. Requests recorded as unanswered wait until the recording of that incarnation ends. The only state is which
 * incarnations started as recorded, and the counts.
 */
import type { Frame } from '../../host/frames.ts';
import type { Value } from '../../kernel/codec.ts';
import type { InputEvent, Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldExtension } from '../extension.ts';
import type { PendingInput } from '../timeline.ts';
import {
  isFrame,
  sourceOfEvent,
  sourceOfFrame,
  sourceOfTimer,
  type RecordedInput,
  type RecordedLife,
  type Recording,
  type UnheardInput,
} from './recording.ts';

/** How much of a recording happened again. */
export interface Recreation {
  /** Inputs of the live run. */
  readonly recorded: number;
  /** The inputs that were given again, each at its recorded moment. */
  readonly recreated: number;
  /** Inputs that followed the scenario's own model. */
  readonly unmatched: number;
}

/** What the playback must know of a node to see whether it lives as recorded. */
export interface PlayedNode {
  readonly id: NodeId;
  readonly up: boolean;
  readonly hosted: { readonly incarnation: number };
}

/**
 * When a frame arrives according to the recording. `isHeard` is false for a frame that was still under way when the
 * recording of its receiver ended. Such a frame arrives just after that end.
 */
export type RecordedArrival =
  | {
      readonly at: Micros;
      readonly isHeard: boolean;
      readonly altered?: Message;
      readonly duplicatesAt?: readonly Micros[];
    }
  | 'lost';

interface KnownLife extends RecordedLife {
  readonly start: Micros;
  readonly byMoment: ReadonlyMap<Micros, RecordedInput>;
  readonly bySource: ReadonlyMap<string, RecordedInput | UnheardInput>;
}

const nameOf = (source: string, occurrence: number): string => `${occurrence} ${source}`;

export class Playback implements WorldExtension {
  readonly name = 'playback';
  readonly #lives = new Map<string, KnownLife>();
  readonly #livesOf = new Map<NodeId, KnownLife[]>();
  /** Where each frame arrived, or was under way to. */
  readonly #frames = new Map<string, RecordedInput | UnheardInput | 'lost'>();
  /** When a duplicated frame arrived again. */
  readonly #duplicates = new Map<string, Micros[]>();
  readonly #recorded: number;
  /** The moment of the last input of all. */
  readonly lastInputAt: Micros;
  /** Incarnations that began at their recorded moment. */
  readonly #followed = new Set<string>();
  #recreated = 0;

  constructor({ lives, lost }: Recording) {
    for (const source of lost) this.#frames.set(source, 'lost');
    let lastInputAt = 0;
    let recorded = 0;
    for (const life of lives) {
      const known: KnownLife = {
        ...life,
        start: life.inputs[0]?.at ?? life.until,
        byMoment: new Map(life.inputs.map((input) => [input.at, input])),
        bySource: new Map([...life.unheard, ...life.inputs].map((one) => [nameOf(one.source, one.occurrence), one])),
      };
      this.#lives.set(`${life.node}#${life.incarnation}`, known);
      this.#livesOf.set(life.node, [...(this.#livesOf.get(life.node) ?? []), known]);
      for (const one of [...life.unheard, ...life.inputs]) if (isFrame(one)) this.#addFrame(one);
      recorded += life.inputs.length;
      lastInputAt = Math.max(lastInputAt, life.inputs.at(-1)?.at ?? 0);
    }
    this.#recorded = recorded;
    this.lastInputAt = lastInputAt;
  }

  #addFrame(frame: RecordedInput | UnheardInput): void {
    const { source, occurrence } = frame;
    if (occurrence === 0 || !('at' in frame)) this.#frames.set(source, frame);
    else this.#duplicates.set(source, [...(this.#duplicates.get(source) ?? []), frame.at]);
  }

  /** How much was replayed, given the total number of inputs. */
  recreationOf(inputs: number): Recreation {
    return { recorded: this.#recorded, recreated: this.#recreated, unmatched: inputs - this.#recreated };
  }

  /** When a node's first incarnation begins; undefined for one that the recording does not have. */
  startOf(node: NodeId): Micros | undefined {
    return this.#lives.get(`${node}#0`)?.start;
  }

  /**
   * The records that come back damaged to an incarnation that begins now; undefined where it does not begin as
   * recorded.
   */
  damagedAt(node: NodeId, incarnation: number, now: Micros): readonly string[] | undefined {
    const life = this.#lives.get(`${node}#${incarnation}`);
    return life?.start === now ? life.damaged : undefined;
  }

  /** Notes that an incarnation begins now. Returns its first input if the recording has it begin at this moment. */
  beginIncarnation(node: NodeId, incarnation: number, now: Micros): RecordedInput | undefined {
    const life = this.#lives.get(`${node}#${incarnation}`);
    if (life?.start !== now) return undefined;
    this.#followed.add(`${node}#${incarnation}`);
    this.#recreated += 1;
    return life.inputs[0];
  }

  #followedLife({ id, hosted: { incarnation } }: PlayedNode): KnownLife | undefined {
    const name = `${id}#${incarnation}`;
    return this.#followed.has(name) ? this.#lives.get(name) : undefined;
  }

  /** Whether the node's incarnation goes as recorded. */
  follows(node: PlayedNode): boolean {
    return this.#followedLife(node) !== undefined;
  }

  /** What a node's own host told it in an incarnation that goes as recorded. */
  toldTo(node: PlayedNode): readonly { readonly at: Micros; readonly event: InputEvent }[] {
    const inputs = this.#followedLife(node)?.inputs ?? [];
    return inputs.flatMap(({ at, told }) => (told === undefined ? [] : [{ at, event: told }]));
  }

  /** Whether a node lives, or does not, as it did at this moment of the recording. */
  isAsRecorded(node: PlayedNode, now: Micros): boolean {
    const lives = this.#livesOf.get(node.id);
    if (lives === undefined) return false;
    // At the exact time of a start or stop, either state matches.
    if (lives.some(({ start, until }) => start === now || until === now)) return true;
    const life = lives.find(({ start, until }) => start < now && now < until);
    return life === undefined ? !node.up : node.up && this.#followedLife(node) === life;
  }

  /** Whether the incarnation of a node that ends now ends as recorded, so that others learn of it as they did. */
  endsAsRecorded(node: PlayedNode, now: Micros): boolean {
    const life = this.#followedLife(node);
    return life !== undefined && now >= life.until;
  }

  hasEndAt(node: NodeId, now: Micros): boolean {
    return this.#livesOf.get(node)?.some(({ until }) => until === now) === true;
  }

  /** Whether a peer learns from the recording that a node has ended now. */
  isToldOfEnd(peer: PlayedNode, ended: PlayedNode, now: Micros): boolean {
    return this.endsAsRecorded(ended, now) && this.isAsRecorded(peer, now);
  }

  /** How many unanswered saves a node's disk keeps, if the node dies now as recorded. */
  savesKept(node: PlayedNode, now: Micros): number | undefined {
    return this.endsAsRecorded(node, now) ? this.#followedLife(node)!.savesKept : undefined;
  }

  /** Why a save that a node asks for now fails, if it did. */
  failureOf(node: PlayedNode, source: string, occurrence: number, now: Micros): string | undefined {
    const known = this.#followedLife(node)?.bySource.get(nameOf(source, occurrence));
    return known !== undefined && 'at' in known && known.at > now ? known.reason : undefined;
  }

  /** Whether the device of a node failed at the task that ends now. */
  failsNow(node: PlayedNode, now: Micros): boolean {
    return this.#followedLife(node)?.byMoment.get(now)?.reason === deviceFailed;
  }

  /**
   * When a timer, save or task that a node asks for now is answered. `modelled` is the time by the scenario's model.
   */
  momentOf(node: PlayedNode, source: string, occurrence: number, now: Micros, modelled: Micros): Micros {
    const known = this.#followedLife(node)?.bySource.get(nameOf(source, occurrence));
    if (known === undefined) return modelled;
    if ('until' in known) return Math.max(modelled, known.until + 1);
    return known.at > now ? known.at : modelled;
  }

  /** When a frame sent now arrives; undefined if the scenario's model decides. */
  arrivalOf(frame: Frame, to: PlayedNode | undefined, now: Micros): RecordedArrival | undefined {
    const known = this.#frames.get(sourceOfFrame(frame));
    if (known === undefined || to === undefined || !this.isAsRecorded(to, now)) return undefined;
    if (known === 'lost') return to.up ? undefined : known;
    if ('until' in known) return to.up ? { at: Math.max(now, known.until) + 1, isHeard: false } : 'lost';
    const { at, altered } = known;
    const duplicatesAt = this.#duplicates.get(known.source);
    return at > now
      ? { at, isHeard: true, ...(duplicatesAt && { duplicatesAt }), ...(altered === undefined ? {} : { altered }) }
      : undefined;
  }

  /** Takes the recorded stamp of an input that is there now; undefined where none was recorded for this moment. */
  take(node: PlayedNode, pending: PendingInput, now: Micros): RecordedInput | undefined {
    const input = this.#followedLife(node)?.byMoment.get(now);
    if (input === undefined || input.source !== sourceOf(pending)) return undefined;
    this.#recreated += 1;
    return input;
  }

  roots(): Value[] {
    return [];
  }

  save(): Value {
    return { followed: [...this.#followed], recreated: this.#recreated };
  }

  load(saved: Value): void {
    const { followed, recreated } = saved as unknown as { followed: string[]; recreated: number };
    this.#followed.clear();
    for (const life of followed) this.#followed.add(life);
    this.#recreated = recreated;
  }
}

function sourceOf(pending: PendingInput): string {
  if (pending.kind === 'message') return sourceOfFrame(pending.frame);
  return pending.kind === 'timer' ? sourceOfTimer(pending.id, pending.generation) : sourceOfEvent(pending.event);
}
