/**
 * The files of a hub's repository on this machine.
 *
 * Orrery writes `OWNER--NAME/COMMIT/FILE`, `FILE.absent` and `refs/REVISION` in a folder of its own. It only reads the
 * cache of huggingface_hub, whose `models--OWNER--NAME` has `snapshots`, `.no_exist`, `refs` and `blobs`.
 */
import { accessSync, constants, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { LanguageModelRefused, refuse } from '../../../ml/language/refused.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { fetchedDataFolder } from '../../../scenario/data/data-folders.ts';
import { below, huggingFaceHome, pathIn, type Environment } from './hub-settings.ts';

export const isCommit = (text: string): boolean => /^[0-9a-f]{40}$/u.test(text);

const weightsName = 'model.safetensors';
const indexName = 'model.safetensors.index.json';
const optionalNames = new Set(['tokenizer_config.json', 'chat_template.jinja', 'generation_config.json']);

const listExistingPaths = (folders: readonly string[], ...names: string[]): string[] =>
  folders.map((folder) => join(folder, ...names)).filter((path) => existsSync(path));

function isWritable(folder: string): boolean {
  if (!existsSync(folder) && dirname(folder) !== folder) return isWritable(dirname(folder));
  try {
    accessSync(`${folder}/`, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

export class HubCache {
  /** Orrery's folders for the repository. The first writable one takes new files. */
  readonly #own: readonly string[];
  readonly #written: string;
  /** The folders of huggingface_hub for the repository. */
  readonly #shared: readonly string[];

  constructor(repository: string, environment: Environment) {
    const name = repository.replace('/', '--');
    const named = pathIn(environment, 'HF_HUB_CACHE') ?? pathIn(environment, 'HUGGINGFACE_HUB_CACHE');
    const usual = below(fetchedDataFolder(environment), '../models');
    this.#own = [below(named, 'orrery'), below(pathIn(environment, 'HF_HOME'), 'orrery'), usual].flatMap(
      (cache) => below(cache, name) ?? [],
    );
    this.#shared = [
      named ?? below(huggingFaceHome(environment), 'hub'),
      pathIn(environment, 'TRANSFORMERS_CACHE'),
    ].flatMap((cache) => below(cache, `models--${name}`) ?? []);
    this.#written =
      this.#own.find(isWritable) ??
      this.#own[0] ??
      refuse('there is no home folder for the cache of models: set HF_HOME or XDG_CACHE_HOME');
  }

  /** Where a download goes. */
  pathFor(commit: string, name: string): string {
    return join(this.#written, commit, name);
  }

  find(commit: string, name: string): string | undefined {
    return (
      listExistingPaths(this.#own, commit, name)[0] ?? listExistingPaths(this.#shared, 'snapshots', commit, name)[0]
    );
  }

  /** Finds the same content from another commit, and links it to this one for times without a hub. */
  adoptBlob(commit: string, name: string, digest: string): string | undefined {
    const [blob] = listExistingPaths(this.#shared, 'blobs', digest);
    if (blob === undefined) return undefined;
    const path = this.pathFor(commit, name);
    try {
      mkdirSync(dirname(path), { recursive: true });
      symlinkSync(resolve(blob), path);
      return path;
    } catch {
      return blob; // The folder is read-only, or its file system has no links.
    }
  }

  isAbsent(commit: string, name: string): boolean {
    return (
      listExistingPaths(this.#own, commit, `${name}.absent`).length > 0 ||
      listExistingPaths(this.#shared, '.no_exist', commit, name).length > 0
    );
  }

  /** `hf download` does not note which files a repository lacks. Offline, transformers takes the snapshot as whole. */
  seemsAbsent(commit: string, name: string): boolean {
    if (name === weightsName) return this.find(commit, indexName) !== undefined;
    return optionalNames.has(name) && listExistingPaths(this.#shared, 'snapshots', commit, 'config.json').length > 0;
  }

  noteAbsent(commit: string, name: string): void {
    // A hub that has not given config.json may not know the commit at all, so its answer is not remembered.
    if (this.find(commit, 'config.json') !== undefined) note(this.pathFor(commit, `${name}.absent`), '');
  }

  /** The commit that a branch or tag last named. Where the caches differ, one with weights comes first. */
  commitOf(revision: string): string | undefined {
    const commits = [
      ...listExistingPaths(this.#own, 'refs', encodeURIComponent(revision)),
      ...(revision.includes('..') ? [] : listExistingPaths(this.#shared, 'refs', revision)),
    ]
      .map((ref) => orRefuseAs(LanguageModelRefused, 'read', ref, () => readFileSync(ref, 'utf8').trim()))
      .filter(isCommit);
    return commits.find((commit) => this.find(commit, weightsName) ?? this.find(commit, indexName)) ?? commits[0];
  }

  noteCommit(revision: string, commit: string): void {
    note(join(this.#written, 'refs', encodeURIComponent(revision)), commit);
  }
}

/** A note only spares a request, so a cache that is full or read-only serves without it. */
function note(path: string, text: string): void {
  try {
    replaceFile(path, text);
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
  }
}
