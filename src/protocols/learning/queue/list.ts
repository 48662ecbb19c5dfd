/**
 * The list of a network's trainings, and the rules by which one version of it follows another. One node, the
 * *registrar*, signs each version.
 */
import * as Schema from 'effect/Schema';
import { isSignatureOf, keyNumberAt, type Document } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { VerifySignature } from '../../../crypto/identity.ts';
import { hasTrainingEnded, TrainingFile, trainingFields, trainingStates } from '../training-operations.ts';

/** This many trainings fit into one answer between nodes. */
export const trainingsMax = 1_000;
export const reasonLengthMax = 500;
export const listFormat = 1;

const TrainingEntry = Schema.Struct({
  ...trainingFields,
  /** Frames, signatures and masks are bound to this id. */
  id: Schema.String,
  scenario: TrainingFile,
  summary: Schema.NullOr(TrainingFile),
  /**
   * The nodes that a running training does not wait for: the nodes that decline it and, in a network without a client,
   * the nodes that were not ready when it began.
   */
  decliners: Schema.Array(Schema.String),
});
export type TrainingEntry = typeof TrainingEntry.Type;
type Trainings = readonly TrainingEntry[];

const SignedList = Schema.Struct({
  format: Schema.Literal(listFormat),
  version: Schema.Int,
  trainings: Schema.Array(TrainingEntry),
  signature: Schema.String,
});
export type SignedList = typeof SignedList.Type;

/** The list before the registrar has signed any version. */
export const emptyList: SignedList = { format: listFormat, version: 0, trainings: [], signature: '' };

/** What the registrar's signature of the list covers. */
export const documentOfList = (version: number, body: Trainings): Document => ({ kind: 'trainings', version, body });

/** Whether nodes may have run this training. That holds for every ended training, although some of them never ran. */
export const mayHaveRun = ({ state }: TrainingEntry): boolean => state !== 'queued' && state !== 'preparing';

/** The files from which a node loads a training. */
export const trainingFilesOf = ({ scenario, summary }: TrainingEntry): TrainingFile[] =>
  summary === null ? [scenario] : [scenario, summary];

/** The first training that has not ended. */
export const currentTrainingOf = ({ trainings }: SignedList): TrainingEntry | undefined =>
  trainings.find((training) => !hasTrainingEnded(training));

/** The number of the current training, or else the number that the next submitted training will get. */
export const currentTrainingNumberOf = (list: SignedList): number =>
  currentTrainingOf(list)?.number ?? list.trainings.length + 1;

/** A `problem` continues a sentence that begins with "the list". */
export type CheckedList = { readonly list: SignedList } | { readonly problem: string };

/** The `problem` of a list that the given key has not signed. */
export const unsignedProblem = "lacks the registrar's signature";

const hasFormat = Schema.is(Schema.Struct({ format: Schema.Int }));
const isList = Schema.is(SignedList);

/**
 * Checks the form and the signature of a list from a file or a peer. `keyNumber` is the place of `key` among the
 * registrar's keys, which decides the versions that it may sign.
 */
export function checkList(value: unknown, key: string, verify: VerifySignature, keyNumber: number = 0): CheckedList {
  if (hasFormat(value) && value.format > listFormat) {
    return { problem: `has format ${value.format}, and this Orrery reads format ${listFormat}: upgrade it` };
  }
  if (!isList(value)) return { problem: 'is damaged' };

  const { format, version, trainings, signature } = value;
  if (trainings.some(({ number }, index) => number !== index + 1)) return { problem: 'is damaged' };
  if (new Set(trainings.map(({ id }) => id)).size < trainings.length) return { problem: 'gives two trainings one id' };

  if (!isSignatureOf(key, documentOfList(version, trainings), signature, verify)) return { problem: unsignedProblem };
  if (keyNumberAt(version) !== keyNumber) return { problem: `has version ${version}, which its key may not sign` };
  return { list: { format, version, trainings, signature } };
}

/** A rank of how far a training has come. An ended training ranks higher if it has result files. */
function progressOf(training: TrainingEntry): number {
  if (!hasTrainingEnded(training)) return trainingStates.indexOf(training.state);
  return trainingStates.length + Math.sign(training.files.length);
}

const isSameTraining = (a: TrainingEntry, b: TrainingEntry): boolean =>
  a.id === b.id && a.scenario.sha256 === b.scenario.sha256;

/** The first training of `earlier` that `later` lacks or sets back; undefined if `later` continues `earlier`. */
export function findRolledBack(later: Trainings, earlier: Trainings): TrainingEntry | undefined {
  return earlier.find((training, index) => {
    const laterTraining = later[index];
    if (laterTraining === undefined) return true;
    if (isSameTraining(laterTraining, training)) return progressOf(laterTraining) < progressOf(training);

    // Only `mergeTrainings` gives a number to another training.
    const hasMoved = later.some((other) => isSameTraining(other, training) && hasTrainingEnded(other));
    return !hasMoved || (mayHaveRun(training) && !hasTrainingEnded(laterTraining));
  });
}

/** The first training of `later` that is open although it has ended in `earlier`. */
export const findReopened = (later: Trainings, earlier: Trainings): TrainingEntry | undefined =>
  later.find(
    (training) =>
      !hasTrainingEnded(training) && earlier.some((other) => other.id === training.id && hasTrainingEnded(other)),
  );

/** Appends `number` to `name` until the result is not among `takenNames`. */
export function freeName(name: string, number: number, takenNames: readonly string[]): string {
  return takenNames.includes(name) ? freeName(`${name}-${number}`, number, takenNames) : name;
}

/**
 * Merges two lists that have diverged, because the registrar signed one list before a restore from a backup and the
 * other list after it.
 *
 * If both lists gave a number to different trainings, the training that has come further keeps the number. The other
 * training moves to the end of the list, and fails unless it has ended. If the moved training may have run, the
 * training that keeps the number fails too, unless it has ended, so that no node trains twice under one number.
 */
export function mergeTrainings(ownTrainings: Trainings, otherTrainings: Trainings): TrainingEntry[] {
  const allTrainings = [...otherTrainings, ...ownTrainings];
  const merged: TrainingEntry[] = [];
  const append = (training: TrainingEntry): void => {
    const number = merged.length + 1;
    const takenNames = merged.map(({ name }) => name);
    merged.push({ ...training, number, name: freeName(training.name, number, takenNames) });
  };

  // An earlier merge may have moved a training in one of the lists.
  const hasMoved = ({ id, number }: TrainingEntry): boolean =>
    allTrainings.some((entry) => entry.id === id && entry.number > number);
  for (let index = 0; index < Math.max(ownTrainings.length, otherTrainings.length); index += 1) {
    const rivals = [otherTrainings[index], ownTrainings[index]].filter((training) => training !== undefined);
    const [furthest] = rivals.filter((rival) => !hasMoved(rival)).sort((a, b) => progressOf(b) - progressOf(a));
    // If both rivals have moved, an entry with an unused id fills their number.
    const keptTraining = furthest ?? asEnded({ ...rivals[0]!, id: `${rivals[0]!.id}-${index + 1}` });
    append(
      rivals.some((rival) => rival.id !== keptTraining.id && mayHaveRun(rival)) ? asEnded(keptTraining) : keptTraining,
    );
  }

  for (const training of allTrainings) {
    if (!merged.some(({ id }) => id === training.id)) append(asEnded(training));
  }
  return merged;
}

function asEnded(training: TrainingEntry): TrainingEntry {
  const reason = 'a restored registrar gave its number to another training too: submit it again';
  return hasTrainingEnded(training) ? training : { ...training, state: 'failed', reason, decliners: [] };
}
