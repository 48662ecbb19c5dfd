/**
 * The recording of a live run, from which the simulator gives its nodes the same inputs again. It holds the time of
 * each input, and the clock readings and random values that came with it.
 *
 * An input is identified by its *source*: a frame by its identity, a timer by its id and generation, and the answer of
 * a save or task by its names and by how often the incarnation had made the same request. Events that no actor asks
 * for, such as `linkUp`, are kept whole. Everything is plain data. `orrery check` records its paths in the same form.
 */
import { frameIdentityText } from '../../host/frames.ts';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import type { InputEvent, Message, Stamp } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';

/** The recording of a run, as a file holds it. */
export interface Recording {
  readonly format: 1;
  readonly lives: readonly RecordedLife[];
  /** Sources of frames that were never received because their receivers were down. */
  readonly lost: readonly string[];
}

export interface RecordedLife {
  readonly node: NodeId;
  readonly incarnation: number;
  /** The last time for which the node's behaviour is recorded: when it died or left, or when the run ended. */
  readonly until: Micros;
  /** The records that were found damaged when the incarnation began. */
  readonly damaged: readonly string[];
  /** Of the saves that were unanswered when the node died, the number that its disk had kept. */
  readonly savesKept: number;
  /** In time order; no two have the same time. */
  readonly inputs: readonly RecordedInput[];
  /** The inputs that were pending for this incarnation, but were not delivered during the recording. */
  readonly unheard: readonly UnheardInput[];
}

export interface RecordedInput {
  readonly at: Micros;
  readonly stamp: Stamp;
  /** The input's source, without its occurrence. */
  readonly source: string;
  /** For a frame, a value above 0 marks the arrival of a duplicate. */
  readonly occurrence: number;
  /** The host event, if no request of the actor caused the input. */
  readonly told?: InputEvent;
  /** Why a save or a task failed. */
  readonly reason?: string;
  /** The message as it was received, if the frame was altered on its way. */
  readonly altered?: Message;
}

export interface UnheardInput {
  readonly source: string;
  readonly occurrence: number;
  /** The time at which the pending input was cancelled, or at which the recording of the incarnation ends. */
  readonly until: Micros;
}

/**
 * The name under which a re-created run keeps the recording among its data files. No other data file can have this
 * name.
 */
export const recordingName = '/recording';

/** The content of a recording's file. */
export const encodeRecording = (recording: Recording): Uint8Array => encode(recording as unknown as Value);

/** Decodes a recording. Returns undefined if the bytes are not a recording of this format. */
export function decodeRecording(bytes: Uint8Array): Recording | undefined {
  const value = decode(bytes) as unknown as Partial<Recording> | undefined;
  return value?.format === 1 && Array.isArray(value.lives) && Array.isArray(value.lost)
    ? (value as Recording)
    : undefined;
}

const framePrefix = 'frame ';

/** The source of a frame whose identity is given as text. */
export const sourceOfIdentity = (identity: string): string => `${framePrefix}${identity}`;
export const sourceOfFrame = (frame: Parameters<typeof frameIdentityText>[0]): string =>
  sourceOfIdentity(frameIdentityText(frame));
export const isFrame = ({ source }: { readonly source: string }): boolean => source.startsWith(framePrefix);
export const sourceOfTimer = (id: string, generation: number): string => `timer ${id} ${generation}`;
export const sourceOfSave = (key: string, ticket: string): string => `save ${key} ${ticket}`;
export const sourceOfTask = (task: string, key: string): string => `task ${task} ${key}`;

/** The source of an input that is neither a message nor a timer. */
export function sourceOfEvent(event: InputEvent): string {
  const { type, key, ticket, task } = event as { type: string; key?: string; ticket?: string; task?: string };
  if (type === 'saved' || type === 'saveFailed') return sourceOfSave(key!, ticket!);
  return type === 'computed' || type === 'computeFailed' ? sourceOfTask(task!, key!) : type;
}

/** The peer that a host event concerns; undefined if the event concerns the node itself. */
export function peerOfEvent({ type, peer, to }: InputEvent): NodeId | undefined {
  if (type === 'linkUp' || type === 'linkDown') return peer as NodeId;
  return type === 'sendRefused' ? (to as NodeId) : undefined;
}
