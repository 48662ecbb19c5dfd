/**
 * The answers of a program, kept so that a run repeats although the program does not.
 *
 * In a run folder each answer is a file of `answers`, named by its key: a line of JSON, `{ format, fault }` or
 * `{ format, reply, bytes, crc32 }`, and then the body. `opening` is the program's first reply. Of a reply that is
 * not kept whole, `KEY.checksum` has that line alone. run/kept-results.ts describes `results` and `model`.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { limits } from '../../kernel/limits.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import {
  headLine,
  parseReply,
  type KeptAnswers,
  type ProgramAnswer,
  type ProgramReply,
} from '../../kernel/user-code/programs.ts';
import { warnOnce } from '../../kernel/user-code/user-calls.ts';
import { maskText } from '../masking.ts';
import { readHead } from '../own-files.ts';
import { FolderRefused, orRefuse } from '../refused.ts';

export const answersFolder = 'answers';
export const openingKey = 'opening';
export const resultsKey = 'results';
const answersFormat = 1;
const fileBytesMax = 2_147_483_647;
const outputBytesMax = 16 * 1024 * 1024;
const openingHeadBytesMax = 1024 * 1024;
const memoryBytesMax = limits.blobBytesMax;

export interface Answers {
  get(key: string): ProgramAnswer | undefined;
  set(key: string, answer: ProgramAnswer): void;
  /** Keeps what the program printed. */
  log?(text: string): void;
}

function lineOf(answer: ProgramAnswer): Uint8Array {
  const head =
    'fault' in answer
      ? { fault: answer.fault }
      : { reply: answer.head, bytes: answer.body.length, crc32: crc32(answer.body) };
  return headLine({ format: answersFormat, ...head });
}

/** `get` and `set` throw `FolderRefused`. */
export class AnswersInFolder implements Answers {
  readonly runFolder: string;
  readonly #path: string;
  #wholeBytesMax: number;
  /** The first lines of the answers with a body that were written whole, by key. */
  readonly #wholeLines = new Map<string, Uint8Array>();
  #logged = 0;

  /** `keeps` is left out to keep replies whole up to the size of a blob of data. */
  constructor(runFolder: string, keeps?: KeptAnswers) {
    this.#wholeBytesMax = keeps === undefined ? limits.blobBytesMax : { whole: Infinity, checksums: 0 }[keeps];
    this.runFolder = runFolder;
    this.#path = join(runFolder, answersFolder);
  }

  get(key: string): ProgramAnswer | undefined {
    const path = join(this.#path, key);
    const stats = orRefuse('read', path, () => statSync(path, { throwIfNoEntry: false }));
    if (stats === undefined) return undefined;
    const isReadable = stats.isFile() && stats.size <= fileBytesMax;
    const kept = isReadable ? parseReply(orRefuse('read', path, () => readFileSync(path))) : undefined;
    const { format, fault, reply, bytes, crc32: checksum } = kept?.head ?? {};
    if (typeof format === 'number' && format > answersFormat) {
      throw new FolderRefused(
        `${path} was written by a later Orrery, in format ${format}; this one reads format ${answersFormat}`,
        path,
      );
    }
    if (kept !== undefined && format === answersFormat) {
      if (typeof fault === 'string') return { fault: printable(fault) };
      const isWhole =
        typeof reply === 'object' && reply !== null && bytes === kept.body.length && checksum === crc32(kept.body);
      if (isWhole) return { head: reply as ProgramReply['head'], body: kept.body };
    }
    throw new FolderRefused(`the kept answer ${path} is damaged, so the run cannot be repeated`, path);
  }

  set(key: string, answer: ProgramAnswer): void {
    const isWhole = 'fault' in answer || key.startsWith(openingKey) || answer.body.length <= this.#wholeBytesMax;
    const path = isWhole ? join(this.#path, key) : this.#checksumPath(key);
    orRefuse('write', path, () => {
      mkdirSync(this.#path, { recursive: true });
      const line = lineOf(answer);
      writeFileSync(path, line, { mode: 0o600 });
      if (!isWhole || 'fault' in answer || answer.body.length === 0) return;
      appendFileSync(path, answer.body);
      this.#wholeLines.set(key, line);
    });
  }

  /** Stores these replies whole, by key. Of all others that `set` has written or will write, checksums stay. */
  replaceWith(replies: Readonly<Record<string, ProgramReply>>): void {
    const replaced = [...this.#wholeLines];
    this.#wholeBytesMax = Infinity;
    for (const [key, reply] of Object.entries(replies)) this.set(key, reply);
    this.#wholeBytesMax = 0;
    for (const [key, line] of replaced) {
      orRefuse('write', this.#path, () => {
        writeFileSync(this.#checksumPath(key), line, { mode: 0o600 });
        rmSync(join(this.#path, key));
      });
    }
  }

  /** Throws `FolderRefused` if the folder has the checksum of another answer under this key. With `results`, it warns. */
  requireSame(key: string, answer: ProgramAnswer): void {
    const path = this.#checksumPath(key);
    const stats = orRefuse('read', path, () => statSync(path, { throwIfNoEntry: false }));
    if (stats === undefined) return;
    const line = lineOf(answer);
    if (stats.size === line.length && orRefuse('read', path, () => readFileSync(path)).equals(line)) return;
    const what = 'fault' in answer ? answer.fault : 'gave another answer';
    const remedy = 'seed the program, or keep whole answers (docs/learning/trainers.md)';
    // Only a branch of such a run asks again.
    if (existsSync(join(this.#path, resultsKey))) {
      return warnOnce(`the weights of this branch differ from its run's even before the change: ${remedy}`);
    }
    throw new FolderRefused(
      `the run cannot be repeated: asked again for ${path}, its program ${what}; ${remedy}`,
      path,
    );
  }

  #checksumPath(key: string): string {
    return join(this.#path, `${key}.checksum`);
  }

  log(text: string): void {
    if (text === '' || this.#logged > outputBytesMax) return;
    this.#logged += text.length;
    const cut = this.#logged > outputBytesMax ? '\n[further output is left out]\n' : '';
    try {
      appendFileSync(join(this.#path, 'output.log'), maskText(text) + cut, { mode: 0o600 });
    } catch {
      // The run does not need this file, and must not end because of it.
    }
  }
}

/** The head of a run's first reply, without reading its body; undefined if there is none. */
export function readOpeningHead(runFolder: string): object | undefined {
  const path = join(runFolder, answersFolder, openingKey);
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() === true;
  return isFile ? parseReply(readHead(path, openingHeadBytesMax))?.head : undefined;
}

const sizeOf = (answer: ProgramAnswer): number => 512 + ('body' in answer ? answer.body.length : 0);

/** For runs without a folder. The least recently used answers go first. */
export class AnswersInMemory implements Answers {
  readonly #answers = new Map<string, ProgramAnswer>();
  #bytes = 0;

  get(key: string): ProgramAnswer | undefined {
    const answer = this.#answers.get(key);
    if (this.#answers.delete(key)) this.#answers.set(key, answer!);
    return answer;
  }

  set(key: string, answer: ProgramAnswer): void {
    if (this.#answers.has(key)) return;
    this.#answers.set(key, answer);
    this.#bytes += sizeOf(answer);
    for (const [oldest, dropped] of this.#answers) {
      if (this.#bytes <= memoryBytesMax) return;
      this.#answers.delete(oldest);
      this.#bytes -= sizeOf(dropped);
    }
  }
}
