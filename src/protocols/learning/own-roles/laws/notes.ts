/**
 * What jobs tell the laws beyond `job-done`. These are notes (kernel/verdicts/notes.ts), so runs that were stored
 * without them still replay.
 */
import type { NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { judgeNotePrefix } from '../../../../kernel/verdicts/notes.ts';

/** The note that comes directly before the `job-done` of a training, a delivery, or a merge by a robust rule. */
export const jobNoteKind: string = `${judgeNotePrefix}job`;

/** The note with which a node says that a model which it has delivered is on its disk. Its data has the `round`. */
export const savedNoteKind: string = `${judgeNotePrefix}model-saved`;

/** The data of a job's note. Vectors are given by their short names. */
export type JobNote =
  | { readonly of: 'training'; readonly rows: number; readonly rate: number }
  | { readonly of: 'delivery'; readonly model: string; readonly name: string; readonly isPersonal: boolean }
  /** `rows` are those that the role has stated for each part that the rule has used. */
  | { readonly of: 'robustMerge'; readonly rows: readonly number[] };

/** Whether an observation is the note of a job. */
export const isJobNote = (one: Observation): one is Observation<string, JobNote> => one.kind === jobNoteKind;

/** The note that comes before all other observations of a job that has ended. */
export const wiringNoteKind: string = `${judgeNotePrefix}wiring`;

/** The whole numbers beside a value in an item of a list, such as its round or its staleness. */
export type Counts = Readonly<Record<string, number>>;

/** What a job has read and given. A slot is the path of a field, with `[]` for a place in a list. */
export type WiringNote = {
  /** The laws know no other setting of the nodes. */
  readonly firstWeights: string;
  readonly tag: string;
  /** Whether the job is one of the user's own. */
  readonly isOwn: boolean;
  /** `from` is a node that the role has named beside the value. The terms of `merge` and `sum` are not repeated here. */
  readonly takes: readonly (readonly [slot: string, bytes: string, from: NodeId | null, counts: Counts])[];
  /** The numbers, texts and booleans of its input, outside of lists. */
  readonly settings: readonly (readonly [slot: string, value: number | string | boolean])[];
  readonly gives: readonly (readonly [slot: string, bytes: string])[];
};

/** Whether an observation is the note of what a job has read and given. */
export const isWiringNote = (one: Observation): one is Observation<string, WiringNote> => one.kind === wiringNoteKind;
