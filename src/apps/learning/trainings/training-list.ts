/**
 * The list of a network's trainings. The registrar signs each version, and every node keeps the newest on its disk.
 * A version is on the disk before any node acts on it.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as Schema from 'effect/Schema';
import type { Membership } from '../../../live/service/membership/membership.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { Changes } from '../../../live/service/supervisor/changes.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { replaceFile, syncFolder } from '../../../platform/whole-file.ts';
import {
  hasEnded,
  TrainingFile,
  trainingFields,
  trainingStates,
} from '../../../protocols/learning/training-operations.ts';

/** So many fit into one answer between nodes. */
export const trainingsMax = 1_000;
export const reasonLengthMax = 500;

const listFormat = 1;
const documentKind = 'trainings';
const fileBytesMax = 64 * 1_048_576;

const TrainingEntry = Schema.Struct({
  ...trainingFields,
  /** Frames, signatures and masks are bound to it. */
  id: Schema.String,
  scenario: TrainingFile,
  summary: Schema.NullOr(TrainingFile),
  /** While it runs: the nodes that had declined when it began. No quorum counts them. */
  decliners: Schema.Array(Schema.String),
});
export type TrainingEntry = typeof TrainingEntry.Type;

const SignedList = Schema.Struct({
  format: Schema.Literal(listFormat),
  version: Schema.Int,
  trainings: Schema.Array(TrainingEntry),
  signature: Schema.String,
});
export type SignedList = typeof SignedList.Type;

export const hasBegun = ({ state }: TrainingEntry): boolean => state !== 'queued' && state !== 'preparing';

/** The files from which a node loads a training. */
export const inputsOf = ({ scenario, summary }: TrainingEntry): TrainingFile[] =>
  summary === null ? [scenario] : [scenario, summary];

/** The value of a JSON file: undefined if there is no such file, and null if it holds no JSON. */
export function readJson(path: string): unknown {
  if (!existsSync(path)) return undefined;
  const stats = statSync(path);
  if (!stats.isFile() || stats.size > fileBytesMax) return null;
  const text = new TextDecoder().decode(orRefuse('read', path, () => readFileSync(path)));
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function continues(later: TrainingEntry | undefined, earlier: TrainingEntry): boolean {
  if (later?.id !== earlier.id || later.scenario.sha256 !== earlier.scenario.sha256) return false;
  return hasEnded(later) || trainingStates.indexOf(later.state) >= trainingStates.indexOf(earlier.state);
}

export class TrainingList {
  readonly #changes = new Changes();
  readonly #path: string;
  readonly #keys: Pick<Membership, 'sign' | 'verify'>;
  #signed: SignedList | undefined;

  /** Reads the list in a node's folder. Throws `NodeRefused`. */
  constructor(folder: string, keys: Pick<Membership, 'sign' | 'verify'>) {
    this.#path = join(folder, 'trainings.json');
    this.#keys = keys;
    const stored = readJson(this.#path);
    if (stored === undefined) return;
    const checked = this.#checked(stored);
    if (typeof checked === 'string') {
      throw new NodeRefused(`${this.#path} ${checked}. If you move it away, the node gets the list from its peers`);
    }
    this.#signed = checked;
  }

  get signed(): SignedList | undefined {
    return this.#signed;
  }

  get version(): number {
    return this.#signed?.version ?? 0;
  }

  get trainings(): readonly TrainingEntry[] {
    return this.#signed?.trainings ?? [];
  }

  /** The first training that has not ended. */
  get current(): TrainingEntry | undefined {
    return this.trainings.find((training) => !hasEnded(training));
  }

  /** The number of the current training, or else of the next one to be submitted. */
  get turn(): number {
    return this.current?.number ?? this.trainings.length + 1;
  }

  numbered(number: number): TrainingEntry | undefined {
    return this.trainings[number - 1];
  }

  /** Resolves when a condition on the list holds, or the signal fires. */
  async until(holds: () => boolean, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && !holds()) await this.#changes.next(signal);
  }

  /** The registrar adds a training, or changes one. Throws `FolderRefused`. */
  publish(training: TrainingEntry): void {
    const trainings = this.trainings.toSpliced(training.number - 1, 1, training);
    const version = this.version + 1;
    const signature = this.#keys.sign(documentKind, version, trainings);
    this.#keep({ format: listFormat, version, trainings, signature });
  }

  /** Takes a peer's list if it is newer. Gives the reason for refusing it, as the end of a sentence. */
  adopt(offered: unknown): string | undefined {
    const checked = this.#checked(offered);
    if (typeof checked === 'string') return checked;
    if (checked.version <= this.version) return undefined;
    const lost = this.trainings.find((training, index) => !continues(checked.trainings[index], training));
    if (lost !== undefined) return `rolls back training ${lost.number} (${lost.name})`;
    this.#keep(checked);
    return undefined;
  }

  #checked(value: unknown): SignedList | string {
    if (Schema.is(Schema.Struct({ format: Schema.Int }))(value) && value.format > listFormat) {
      return `has format ${value.format}, and this Orrery reads format ${listFormat}: upgrade it`;
    }
    if (!Schema.is(SignedList)(value)) return 'is damaged';
    const { format, version, trainings, signature } = value;
    if (trainings.some(({ number }, index) => number !== index + 1)) return 'is damaged';
    if (new Set(trainings.map(({ id }) => id)).size < trainings.length) return 'gives two trainings one id';
    if (!this.#keys.verify(documentKind, version, trainings, signature)) return "lacks the registrar's signature";
    return { format, version, trainings, signature };
  }

  #keep(signed: SignedList): void {
    replaceFile(this.#path, `${JSON.stringify(signed)}\n`, { flush: true, mode: 0o600 });
    syncFolder(dirname(this.#path));
    this.#signed = signed;
    this.#changes.announce();
  }
}
