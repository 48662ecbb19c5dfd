/**
 * Notes: remarks for a run's report that are not part of its trace, so that a new remark changes no trace hash.
 *
 * A task puts them into its result under `notesKey`; an actor records them as observations whose kind begins with
 * `notePrefix`. An actor must do nothing else with them, because a replay of the trace gives it results without notes.
 */
import type { ValueMap } from '../codec.ts';
import type { InputEvent, Message } from '../contract.ts';
import { forEachBlobRef } from '../storage/blobs.ts';

export const notePrefix: string = 'orrery-note-';
export const notesKey = 'orreryNotes';

/** A `computed` event as the trace has it. */
export function withoutNotes(event: InputEvent): InputEvent {
  const { result } = event;
  if (typeof result !== 'object' || result === null || !(notesKey in result)) return event;
  const { [notesKey]: _notes, ...traced } = result as ValueMap;
  return { ...event, result: traced };
}

/** The note with which an adversary says that it fell short of its definition: `attack`, `round`, `cause` and `detail`. */
export const weakenedKind: string = `${notePrefix}attack-weakened`;

/**
 * The beginning of the notes that only the judge of a run reads. They count neither as progress nor as news for a search,
 * and a test gets them only by name.
 */
export const judgeNotePrefix: string = `${notePrefix}judge-`;

/** The note with which the simulator says that a node has armed a timer of a second or more. Its data has `delayUs`. */
export const longTimerKind: string = `${judgeNotePrefix}long-timer`;

/** The note with which the simulator says that a node has sent blobs. Its data is a `SentNote`. */
export const sentKind: string = `${judgeNotePrefix}sent`;

/** The kind of a message, its fields that are whole numbers, and the SHA-256 of each blob with its field. */
export type SentNote = {
  readonly kind: string;
  readonly counts: Readonly<Record<string, number>>;
  readonly blobs: readonly (readonly [field: string, sha256: string])[];
};

export function describeSent(message: Message): SentNote {
  const fields = Object.entries(message);
  const blobs: [string, string][] = [];
  for (const [field, value] of fields) forEachBlobRef(value, ({ blob }) => blobs.push([field, blob]));
  const counts = fields.filter((entry): entry is [string, number] => Number.isSafeInteger(entry[1]));
  return { kind: message.kind, counts: Object.fromEntries(counts), blobs };
}
