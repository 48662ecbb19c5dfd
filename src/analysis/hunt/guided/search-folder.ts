/**
 * The finds and corpora of one scenario, below the folder of a guided hunt. All methods throw `FolderRefused`.
 *
 * A find holds all values of its scenario, so it says nothing about the same file with other values, such as another
 * `--set`. Finds and corpora therefore carry a *key*: a digest of those values, which the code of roles is no part of.
 */
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { failureShape } from '../../../judge/failure-shape.ts';
import { limits } from '../../../kernel/limits.ts';
import { messageLine } from '../../../kernel/node/timer-names.ts';
import { readHead, refuseForeignFile, writeOwnFiles, type FileKind } from '../../../platform/own-files.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { createFile } from '../../../platform/whole-file.ts';
import { withRolesSeenFrom } from '../../../scenario/load.ts';
import { plainValue } from '../../../scenario/text/source.ts';
import { slugOf } from '../../shrink/slug.ts';
import { tell } from '../../shrink/tell.ts';
import type { Planned } from '../plan.ts';
import { keyOf } from './keys.ts';
import type { LaneFind } from './lane-messages.ts';

/** A file of an earlier search. */
export interface EarlierFind {
  readonly path: string;
  /** The seed of that search. */
  readonly seed: number;
  /** Whether the scenario had the values that it has now. */
  readonly isCurrent: boolean;
  /** The key of the cause that it failed with. */
  readonly causeKey: string;
}

/** A formatter may have indented it. */
const corpusKind: FileKind = { name: 'corpus', head: /^\{\s*"corpus":/u };

/** The first line of a find. It is looked for in this many bytes, since users add comments. */
const originLine =
  /# Found by a guided hunt of (?<name>\S+) with seed (?<seed>\d+) \(key (?<key>\w+)-(?<causeKey>\w+)\)\./u;
const originBytesMax = 8_192;

function valuesKeyOf({ scenario, subject, keyedRoot = subject.root }: Planned, folder: string): string {
  const values = Object.entries(plainValue(keyedRoot) ?? {}).filter(([key]) => key !== 'about');
  // The paths of role files are relative, so equal paths in another folder name other files.
  const place = scenario.roleFiles.length === 0 ? [] : relative(folder, dirname(scenario.file)).split(sep);
  return keyOf([values, place]);
}

function filesIn(folder: string): string[] {
  const entries = orRefuse('read', folder, () => readdirSync(folder, { withFileTypes: true }));
  return entries
    .filter((entry) => entry.isFile())
    .map(({ name }) => name)
    .sort();
}

export class SearchFolder {
  readonly path: string;
  readonly corpusFolder: string;
  readonly #foundFolder: string;
  readonly #planned: Planned;
  readonly #seed: number;
  readonly #key: string;

  /** Makes the folders, so that a path that cannot be written is refused before the search. */
  constructor(path: string, planned: Planned, seed: number) {
    this.path = path;
    this.corpusFolder = join(path, 'corpus');
    this.#foundFolder = join(path, 'found');
    this.#planned = planned;
    this.#seed = seed;
    this.#key = valuesKeyOf(planned, path);
    for (const folder of [this.#foundFolder, this.corpusFolder]) {
      orRefuse('write', folder, () => mkdirSync(folder, { recursive: true }));
    }
    for (const lane of this.lanesWithCorpus()) refuseForeignFile(this.#corpusPath(lane), corpusKind);
  }

  /** The finds of scenarios with this name. */
  earlierFinds(): EarlierFind[] {
    const files = filesIn(this.#foundFolder).filter((file) => /\.ya?ml$/u.test(file));
    return files.flatMap((file) => {
      const path = join(this.#foundFolder, file);
      // An editor may have saved it as UTF-16, which pads ASCII with zeros.
      const head = readHead(path, originBytesMax).toString().replaceAll('\0', '');
      const { name, seed, key, causeKey = '' } = originLine.exec(head)?.groups ?? {};
      if (name !== this.#planned.scenario.name) return [];
      return [{ path, seed: Number(seed), isCurrent: key === this.#key, causeKey }];
    });
  }

  /** Writes a find under the first free name, and returns its path. */
  writeFind(find: LaneFind): string {
    const isTaken = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;
    const slug = slugOf({ shape: failureShape(find.finding, []) });
    for (let number = 1; ; number += 1) {
      const path = join(this.#foundFolder, `${slug}-${number}.yaml`);
      if (isTaken(path)) continue;
      try {
        createFile(path, this.#textOf(find, path), { flush: true });
        return path;
      } catch (error) {
        // Another hunt may have taken the name just now.
        if (!isTaken(path)) throw error;
      }
    }
  }

  /** The lanes of which a search with this seed has left a corpus. */
  lanesWithCorpus(): number[] {
    const pattern = new RegExp(`^${this.#corpusPrefix}(\\d{1,15})\\.json$`, 'u');
    return filesIn(this.corpusFolder).flatMap((file) => pattern.exec(file)?.slice(1).map(Number) ?? []);
  }

  /** The corpora of those of the lanes that have one. */
  readCorpora(lanes: readonly number[]): string[] {
    const paths = lanes.map((lane) => this.#corpusPath(lane)).filter((path) => existsSync(path));
    return paths.map((path) => {
      if (statSync(path).size > limits.corpusBytesMax) {
        throw new FolderRefused(`${path} has more than ${limits.corpusBytesMax} bytes; --again replaces it`, path);
      }
      return orRefuse('read', path, () => readFileSync(path, 'utf8'));
    });
  }

  writeCorpus(lane: number, content: string): void {
    writeOwnFiles({ path: this.#corpusPath(lane), kind: corpusKind, content });
  }

  get #corpusPrefix(): string {
    return `${this.#key}-seed-${this.#seed}-lane-`;
  }

  #corpusPath(lane: number): string {
    return join(this.corpusFolder, `${this.#corpusPrefix}${lane}.json`);
  }

  #textOf({ scenario, finding, verdict, cause }: LaneFind, path: string): string {
    const { file, name } = this.#planned.scenario;
    const { registry, files } = this.#planned.subject;
    const property = finding.property === '' ? '' : ` "${finding.property}"`;
    const story = [
      `${verdict}${property}: ${messageLine(finding.message)}`,
      `To remove what the failure does not need: npx orrery shrink ${shellWord(path)}`,
    ];
    const origin = `# Found by a guided hunt of ${name} with seed ${this.#seed} (key ${this.#key}-${keyOf(cause)}).\n`;
    return origin + tell(withRolesSeenFrom(scenario, file, this.#foundFolder, files), registry, story);
  }
}
