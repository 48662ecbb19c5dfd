/**
 * The recording of a live run, from which the simulator gives its nodes the same inputs again. It holds when each input
 * was given, and with which clocks and dice.
 *
 * An input is identified by its *source*: a frame by its identity, a timer by its id and generation, and the answer of
 * a save or task by its names and by how often the incarnation had asked for it. Events that no actor asks for, such as
 * `linkUp`, are kept whole. Everything is plain data. `orrery check` records its paths in the same form.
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
  /** The last moment of which the recording knows what the node did: when it died or left, or when the run was over. */
  readonly until: Micros;
  /** Records that came back damaged when it began. */
  readonly damaged: readonly string[];
  /** How many of the saves that were unanswered when the node died its disk had kept. */
  readonly savesKept: number;
  /** In time order; no two have the same time. */
  readonly inputs: readonly RecordedInput[];
  /** What was under way for this incarnation and never became an input while the recording lasts. */
  readonly unheard: readonly UnheardInput[];
}

export interface RecordedInput {
  readonly at: Micros;
  readonly stamp: Stamp;
  /** What causes it, without its occurrence. */
  readonly source: string;
  /** Above 0 for a frame, it marks the arrival of a duplicate. */
  readonly occurrence: number;
  /** The host event, if no request of the actor caused the input. */
  readonly told?: InputEvent;
  /** Why a save or a task failed. */
  readonly reason?: string;
  /** What a frame said that was altered on its way. */
  readonly altered?: Message;
}

export interface UnheardInput {
  readonly source: string;
  readonly occurrence: number;
  /** It did not become an input up to this moment, when it was taken back or the recording of the incarnation ends. */
  readonly until: Micros;
}

/** Under this name the recording of a re-created run stands among its data files; no other one can have it. */
export const recordingName = '/recording';

/** The content of a recording's file. */
export const encodeRecording = (recording: Recording): Uint8Array => encode(recording as unknown as Value);

/** The recording that some bytes hold; undefined where they hold none of this version. */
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

/** What causes an input that is neither a message nor a timer. */
export function sourceOfEvent(event: InputEvent): string {
  const { type, key, ticket, task } = event as { type: string; key?: string; ticket?: string; task?: string };
  if (type === 'saved' || type === 'saveFailed') return sourceOfSave(key!, ticket!);
  return type === 'computed' || type === 'computeFailed' ? sourceOfTask(task!, key!) : type;
}

/** Whom an event of the node's own host is about; undefined where it is about the node itself. */
export function peerOfEvent({ type, peer, to }: InputEvent): NodeId | undefined {
  if (type === 'linkUp' || type === 'linkDown') return peer as NodeId;
  return type === 'sendRefused' ? (to as NodeId) : undefined;
}
