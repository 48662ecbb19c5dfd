/** Builds the recording of one incarnation of a live node: its inputs, and its requests that were never answered. */
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import type { Timer } from '../../host/timers.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import type { Input, InputEvent, Message, RecordChange, SaveCommand } from '../../kernel/contract.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { generationKeyOf } from '../../kernel/node/timer-names.ts';
import { applySave, listRecordChanges } from '../../kernel/storage/saves.ts';
import type { Micros } from '../../kernel/time.ts';
import type { InputTaken } from '../../live/node/host/journal-entry.ts';
import {
  peerOfEvent,
  sourceOfEvent,
  sourceOfFrame,
  sourceOfSave,
  sourceOfTask,
  sourceOfTimer,
  type RecordedInput,
  type RecordedLife,
  type UnheardInput,
} from '../../simulator/playback/recording.ts';

/** What is restored from disk at the start of an incarnation. */
interface Restored {
  readonly records: ValueMap;
  readonly damaged: readonly string[];
}

interface Asked {
  readonly source: string;
  readonly occurrence: number;
  /** For a save: what it would leave on the disk. */
  readonly saves?: SaveCommand;
}

export class LifeInRecording {
  readonly node: NodeId;
  readonly incarnation: number;
  readonly inputs: RecordedInput[] = [];
  readonly #unheard: UnheardInput[] = [];
  /** Requests without an answer yet, in the order of asking. */
  readonly #asked = new Map<string, Asked>();
  readonly #timesAsked = new Map<string, number>();
  readonly #timesAnswered = new Map<string, number>();
  /** The source of each timer that is armed, by its id. */
  readonly #armed = new Map<string, string>();
  /** How often earlier incarnations armed each timer; the simulator keeps counting across restarts. */
  readonly #armedBefore: ReadonlyMap<string, number>;
  readonly generations: Map<string, number>;
  /** The disk's contents, according to the acknowledged saves. */
  readonly #disk = new Map<string, Value>();
  /** What the disk had at the beginning. */
  restored: Restored = { records: {}, damaged: [] };
  /** The latest moment of its journal. */
  lastAt: Micros = 0;
  end: '' | 'finished' | 'stopped' | 'crashed' = '';

  constructor(node: NodeId, incarnation: number, before: LifeInRecording | undefined) {
    this.node = node;
    this.incarnation = incarnation;
    this.#armedBefore = before?.generations ?? new Map();
    this.generations = new Map(this.#armedBefore);
  }

  get start(): Micros {
    return this.inputs[0]?.at ?? this.lastAt;
  }

  /** Sets the time of the next input, strictly later than the previous one. */
  enter(at: Micros): void {
    this.lastAt = Math.max(at, (this.inputs.at(-1)?.at ?? -1) + 1);
  }

  /** Takes the input whose step has just been folded. */
  take({ input, frame }: InputTaken, fired: Timer | undefined, sent: Message | undefined): void {
    const { at, mono, dice, event } = input;
    const source = frame === undefined ? this.#sourceOf(event, fired) : sourceOfFrame(frameOf(this.node, input, frame));
    const occurrence = this.#answer(source, event);
    const message = event['message'] as Message | undefined;
    const isAltered = message !== undefined && sent !== undefined && !equalBytes(encode(message), encode(sent));
    if (event.type === 'restored') this.#restore(event as unknown as Restored);
    this.inputs.push({
      at: this.lastAt,
      stamp: { at, mono, dice },
      source,
      occurrence,
      ...(frame === undefined && (peerOfEvent(event) !== undefined || event.type === 'deviceRead')
        ? { told: event }
        : {}),
      ...(typeof event['reason'] === 'string' && source !== event.type ? { reason: event['reason'] } : {}),
      ...(isAltered ? { altered: message } : {}),
    });
  }

  #sourceOf(event: InputEvent, fired: Timer | undefined): string {
    if (fired === undefined) return sourceOfEvent(event);
    const source = sourceOfTimer(fired.id, this.#generation(generationKeyOf(fired), fired.generation));
    if (this.#armed.get(fired.id) === source) this.#armed.delete(fired.id);
    return source;
  }

  #generation(key: string, generation: number): number {
    return (this.#armedBefore.get(key) ?? 0) + generation;
  }

  /** Counts a response, and returns its occurrence number within its source. */
  #answer(source: string, { type }: InputEvent): number {
    const occurrence = this.#timesAnswered.get(source) ?? 0;
    const name = `${occurrence} ${source}`;
    const asked = this.#asked.get(name);
    if (asked === undefined) return 0;
    this.#timesAnswered.set(source, occurrence + 1);
    this.#asked.delete(name);
    if (type === 'saved' && asked.saves !== undefined) applySave(this.#disk, asked.saves);
    return occurrence;
  }

  #restore(restored: Restored): void {
    this.restored = restored;
    for (const [key, value] of Object.entries(restored.records)) this.#disk.set(key, value);
  }

  /** Handles a command issued by the step of the latest input. */
  hear(command: HostedCommand, generation: number): void {
    if (command.type === 'arm') {
      this.#takeBack(command.id);
      const count = this.#generation(generationKeyOf(command), generation);
      this.generations.set(generationKeyOf(command), count);
      this.#armed.set(command.id, sourceOfTimer(command.id, count));
    } else if (command.type === 'cancel') this.#takeBack(command.id);
    else if (command.type === 'save') {
      this.#ask(sourceOfSave(command.key, command.ticket), command);
    } else if (command.type === 'compute') this.#ask(sourceOfTask(command.task, command.key));
  }

  #takeBack(timer: string): void {
    const source = this.#armed.get(timer);
    this.#armed.delete(timer);
    if (source !== undefined) this.#unheard.push({ source, occurrence: 0, until: this.lastAt });
  }

  #ask(source: string, saves?: Asked['saves']): void {
    const occurrence = this.#timesAsked.get(source) ?? 0;
    this.#timesAsked.set(source, occurrence + 1);
    this.#asked.set(`${occurrence} ${source}`, { source, occurrence, ...(saves === undefined ? {} : { saves }) });
  }

  /** The incarnation in recorded form; `after` is what the next incarnation restored from disk. */
  recorded(until: Micros, after: Restored | undefined): RecordedLife {
    const {
      node,
      incarnation,
      inputs,
      restored: { damaged },
    } = this;
    const open = [...[...this.#armed.values()].map((source) => ({ source, occurrence: 0 })), ...this.#asked.values()];
    const unheard = [...this.#unheard, ...open.map(({ source, occurrence }) => ({ source, occurrence, until }))];
    return {
      node,
      incarnation,
      until,
      damaged,
      savesKept: after === undefined ? 0 : this.#savesKept(after),
      inputs,
      unheard,
    };
  }

  /** How many of the unacknowledged saves were persisted: the shortest prefix that yields the restored records. */
  #savesKept({ records: after, damaged }: Restored): number {
    const unreadable = new Set(damaged);
    const differing = new Set(Object.keys(after));
    const compare = ([key, value]: RecordChange): void => {
      const restored = Object.hasOwn(after, key) ? after[key]! : null;
      if (unreadable.has(key) || equalBytes(encode(value), encode(restored))) differing.delete(key);
      else differing.add(key);
    };
    for (const record of this.#disk) compare(record);
    if (differing.size === 0) return 0;
    const saves = [...this.#asked.values()].flatMap((asked) => asked.saves ?? []);
    // A refused save never reaches the queue of a disk.
    for (const [index, save] of saves.filter(({ refused }) => refused === undefined).entries()) {
      for (const change of listRecordChanges(save)) compare(change);
      if (differing.size === 0) return index + 1;
    }
    return 0;
  }
}

function frameOf(
  to: NodeId,
  { event }: Input,
  frame: NonNullable<InputTaken['frame']>,
): Parameters<typeof sourceOfFrame>[0] {
  return { ...frame, from: event['from'] as NodeId, to, kind: (event['message'] as Message).kind };
}
