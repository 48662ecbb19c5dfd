/**
 * The files of trainings in a node's folder.
 *
 *     trainings/inputs/SHA256    scenarios and summaries, until their training has ended
 *     trainings/uploads/SHA256   summaries that no submission has named yet
 *     trainings/results/NUMBER/  the results of a training, until they are complete
 *     models/NAME/               the complete results, which the node never changes
 */
import { hash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { orRefuse } from '../../../platform/refused.ts';
import { publishDraft, replaceFile, syncFolder } from '../../../platform/whole-file.ts';
import { trainingFilesOf, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import type { TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { siteFileNames } from '../../../protocols/learning/training/site-delivery.ts';
import { readPiece, receiveFile, sha256OfFile } from './pieces.ts';

const uploadsMax = 4;

const namesIn = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : []);

function move(from: string, to: string): void {
  orRefuse('write', to, () => {
    mkdirSync(dirname(to), { recursive: true });
    publishDraft(from, to, { flush: true });
  });
}

/** Returns the name, hash and size of a file, or undefined if there is no such file. */
export async function describeFile(path: string, name: string): Promise<TrainingFile | undefined> {
  const sha256 = await sha256OfFile(path);
  return sha256 === undefined ? undefined : { name, sha256, bytes: statSync(path).size };
}

export class TrainingFiles {
  readonly #folder: string;
  readonly #inputs: string;
  readonly #uploads: string;
  readonly #resultNames: readonly string[];
  /** The digests of the results that were asked for, by path. */
  readonly #digests = new Map<string, { readonly stamp: string; readonly sha256: Promise<string | undefined> }>();

  /** `resultNames` are the files that a training leaves in the node's folder. */
  constructor(folder: string, resultNames: readonly string[]) {
    this.#folder = folder;
    this.#inputs = join(folder, 'trainings', 'inputs');
    this.#uploads = join(folder, 'trainings', 'uploads');
    this.#resultNames = resultNames;
  }

  inputPath({ sha256 }: TrainingFile): string {
    return join(this.#inputs, sha256);
  }

  uploadPath(sha256: string): string {
    return join(this.#uploads, sha256);
  }

  modelFolder({ name }: TrainingEntry): string {
    return join(this.#folder, 'models', name);
  }

  #stagingFolder(number: number): string {
    return join(this.#folder, 'trainings', 'results', String(number));
  }

  /** The registrar names the results, but can neither place nor read a file of any other kind. */
  #resultsOf({ files }: TrainingEntry): TrainingFile[] {
    return files.filter(({ name }) => this.#resultNames.includes(name));
  }

  /** Undefined unless this node has the very file that the list names. Its owner may have put another in its place. */
  async pieceOf(training: TrainingEntry, fileName: string, offset: number): Promise<Uint8Array | undefined> {
    const input = trainingFilesOf(training).find(({ name }) => name === fileName);
    if (input !== undefined) return readPiece(this.inputPath(input), offset);
    const result = this.#resultsOf(training).find(({ name }) => name === fileName);
    if (result === undefined) return undefined;

    // The list says that a training has ended a moment before its files have moved to the owner's folder.
    for (const folder of [this.#stagingFolder(training.number), this.modelFolder(training)]) {
      const path = join(folder, fileName);
      const piece = (await this.#holds(path, result)) ? await readPiece(path, offset) : undefined;
      if (piece !== undefined) return piece;
    }
    return undefined;
  }

  async #holds(path: string, { sha256, bytes }: TrainingFile): Promise<boolean> {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.size !== bytes) return false;
    const stamp = [stats.ino, stats.size, stats.ctimeMs].join();
    if (this.#digests.get(path)?.stamp !== stamp) this.#digests.set(path, { stamp, sha256: sha256OfFile(path) });
    return (await this.#digests.get(path)!.sha256) === sha256;
  }

  putInput(name: string, content: string | Uint8Array): TrainingFile {
    const file = { name, sha256: hash('sha256', content), bytes: Buffer.byteLength(content) };
    replaceFile(this.inputPath(file), content, { flush: true });
    syncFolder(this.#inputs);
    return file;
  }

  async copyInput(name: string, path: string): Promise<TrainingFile | null> {
    const file = await describeFile(path, name);
    if (file === undefined) return null;

    const copy = this.inputPath(file);
    return existsSync(copy) || (await receiveFile(copy, file, (offset) => readPiece(path, offset))) ? file : null;
  }

  /** Writes a piece, unless it would leave a gap. Gives the size of the upload. */
  upload(sha256: string, offset: number, content: Uint8Array): number {
    const path = this.uploadPath(sha256);
    return orRefuse('write', path, () => {
      const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
      if (offset > size) return size;
      if (size === 0) this.#makeRoomForUpload();
      if (offset < size) truncateSync(path, offset);
      appendFileSync(path, content);
      return offset + content.length;
    });
  }

  #makeRoomForUpload(): void {
    mkdirSync(this.#uploads, { recursive: true });
    const paths = namesIn(this.#uploads).map((name) => this.uploadPath(name));
    const newestFirst = paths.sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    for (const path of newestFirst.slice(uploadsMax - 1)) rmSync(path);
  }

  takeUpload(file: TrainingFile): void {
    const path = this.uploadPath(file.sha256);
    // Another submission with the same summary has just taken it.
    if (!existsSync(path)) return;
    orRefuse('write', path, () => appendFileSync(path, '', { flush: true }));
    move(path, this.inputPath(file));
  }

  /** The names that the owner's folder `models` has. */
  modelNames(): string[] {
    return namesIn(join(this.#folder, 'models'));
  }

  dropInputsBut(inputs: readonly TrainingFile[]): void {
    const unused = namesIn(this.#inputs).filter((name) => !inputs.some(({ sha256 }) => name.startsWith(sha256)));
    for (const name of unused) rmSync(join(this.#inputs, name), { force: true });
  }

  /**
   * Moves what a training has left in the node's folder out of the way of the next one. A site's own files move
   * too, but they are not among the results that a node lists or serves.
   */
  stageResults(number: number): void {
    for (const name of [...Object.values(siteFileNames), ...this.#resultNames]) {
      const path = join(this.#folder, name);
      if (existsSync(path)) move(path, join(this.#stagingFolder(number), name));
    }
  }

  describeStaged(number: number): Promise<TrainingFile[]> {
    return this.describeResults(this.#stagingFolder(number));
  }

  /** By default, those that the current training has left in the node's folder. */
  async describeResults(folder: string = this.#folder): Promise<TrainingFile[]> {
    const described = this.#resultNames.map((name) => describeFile(join(folder, name), name));
    return (await Promise.all(described)).filter((file) => file !== undefined);
  }

  /** The listed results that the node lacks. Its own files of the same model count, unless it `wantsListedFiles`. */
  async listMissingResults(training: TrainingEntry, wantsListedFiles: boolean): Promise<TrainingFile[]> {
    if (existsSync(this.modelFolder(training))) return [];

    const files = this.#resultsOf(training);
    const staged = await this.describeStaged(training.number);
    const keepsOwn = !wantsListedFiles && staged[0]?.sha256 === files[0]?.sha256;
    const isStaged = (file: TrainingFile): boolean =>
      staged.some(({ name, sha256 }) => name === file.name && (keepsOwn || sha256 === file.sha256));
    // The model comes last, because it vouches for the files beside it.
    return files.filter((file) => !isStaged(file)).toReversed();
  }

  /** Gives the path for a missing result. The node's own file of that name is kept beside it. */
  vacateStagedPath(number: number, { name }: TrainingFile): string {
    const path = join(this.#stagingFolder(number), name);
    if (existsSync(path)) move(path, join(dirname(path), `own-${name}`));
    return path;
  }

  /** Makes the staged results appear at once. False if there are none, or if their folder exists already. */
  releaseStaged(training: TrainingEntry): boolean {
    const staged = this.#stagingFolder(training.number);
    if (!existsSync(staged) || existsSync(this.modelFolder(training))) return false;
    move(staged, this.modelFolder(training));
    return true;
  }

  /** Deletes the staged results, unless the list lacks one of them. */
  async dropStagedIfListed({ number, files }: TrainingEntry): Promise<void> {
    const staged = await this.describeStaged(number);
    const areListed = staged.every((own) => files.some(({ name }) => name === own.name));
    if (areListed) rmSync(this.#stagingFolder(number), { recursive: true, force: true });
  }
}
