/**
 * The answers of a program, kept so that a run repeats although the program does not.
 *
 * A kept answer is a line of JSON, `{ format, fault }` or `{ format, reply, bytes, crc32 }`, and then the body. It is
 * named by its key. Of a reply that is not kept whole, `KEY.checksum` has that line alone.
 *
 * In the folder `answers` of a run, the answers to calls are entries of the file `calls` (call-file.ts). Up to 0.5.0
 * each was a file, as `opening`, the program's first reply, still is. run/kept-results.ts describes the files `results`
 * and `model`.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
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
import { CallFile, damagedAnswer, entryBytesMax } from './call-file.ts';

export const answersFolder = 'answers';
export const openingKey = 'opening';
export const resultsKey = 'results';
export const modelKey = 'model';
/** The format of an answer to a call. */
const callFormat = 1;
/** The format of the other answers, which have the same form. It tells earlier versions that they cannot find the calls. */
const answersFormat = 2;
const outputBytesMax = 16 * 1024 * 1024;
const openingHeadBytesMax = 1024 * 1024;
const memoryBytesMax = limits.blobBytesMax;

export interface Answers {
  get(key: string): ProgramAnswer | undefined;
  set(key: string, answer: ProgramAnswer): void;
  /** Keeps what the program printed. */
  log?(text: string): void;
}

const checksumKeyOf = (key: string): string => `${key}.checksum`;

function lineOf(answer: ProgramAnswer, format: number = callFormat): Uint8Array {
  const head =
    'fault' in answer
      ? { fault: answer.fault }
      : { reply: answer.head, bytes: answer.body.length, crc32: crc32(answer.body) };
  return headLine({ format, ...head });
}

/** `get` and `set` throw `FolderRefused`. */
export class AnswersInFolder implements Answers {
  readonly runFolder: string;
  readonly #path: string;
  #wholeBytesMax: number;
  readonly #calls: CallFile;
  /** By its key, the entry that would replace each answer with a body that was written whole. */
  readonly #checksums = new Map<string, readonly [name: string, line: Uint8Array]>();
  #logged = 0;

  /** `keeps` is left out to keep replies whole up to the size of a blob of data. */
  constructor(runFolder: string, keeps?: KeptAnswers) {
    this.#wholeBytesMax = keeps === undefined ? limits.blobBytesMax : { whole: Infinity, checksums: 0 }[keeps];
    this.runFolder = runFolder;
    this.#path = join(runFolder, answersFolder);
    this.#calls = new CallFile(join(this.#path, 'calls'));
  }

  get(key: string): ProgramAnswer | undefined {
    const path = join(this.#path, key);
    const content = this.#read(key);
    if (content === undefined) return undefined;
    const kept = parseReply(content);
    const { format, fault, reply, bytes, crc32: checksum } = kept?.head ?? {};
    if (typeof format === 'number' && format > answersFormat) {
      throw new FolderRefused(
        `${path} was written by a later Orrery, in format ${format}; this one reads format ${answersFormat}`,
        path,
      );
    }
    if (kept !== undefined && (format === callFormat || format === answersFormat)) {
      if (typeof fault === 'string') return { fault: printable(fault) };
      const isWhole =
        typeof reply === 'object' && reply !== null && bytes === kept.body.length && checksum === crc32(kept.body);
      if (isWhole) return { head: reply as ProgramReply['head'], body: kept.body };
    }
    throw damagedAnswer(path);
  }

  set(key: string, answer: ProgramAnswer): void {
    if (key.startsWith(openingKey)) return this.#writeFile(key, answer);

    const line = lineOf(answer);
    const body = 'body' in answer ? answer.body : new Uint8Array();
    orRefuse('write', this.#calls.path, () => {
      mkdirSync(this.#path, { recursive: true });
      if (body.length > this.#wholeBytesMax) return this.#calls.append(checksumKeyOf(key), line);
      this.#calls.append(key, line, body);
      if (body.length > 0) this.#checksums.set(key, [checksumKeyOf(key), line]);
    });
  }

  /** Stores these replies whole, by key. Of all calls that `set` has written or will write, checksums stay. */
  replaceWith(replies: Readonly<Record<string, ProgramReply>>): void {
    for (const [key, reply] of Object.entries(replies)) this.#writeFile(key, reply);
    this.#wholeBytesMax = 0;
    orRefuse('write', this.#calls.path, () => this.#calls.replace(this.#checksums));
  }

  /** Throws `FolderRefused` if the folder has the checksum of another answer under this key. With `results`, it warns. */
  requireSame(key: string, answer: ProgramAnswer): void {
    const path = join(this.#path, checksumKeyOf(key));
    if (this.#read(checksumKeyOf(key))?.equals(lineOf(answer)) !== false) return;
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

  #writeFile(key: string, answer: ProgramAnswer): void {
    const path = join(this.#path, key);
    orRefuse('write', path, () => {
      mkdirSync(this.#path, { recursive: true });
      writeFileSync(path, lineOf(answer, answersFormat), { mode: 0o600 });
      if ('body' in answer) appendFileSync(path, answer.body);
    });
  }

  /** The file with this name, or else that entry of the calls. A file that cannot be an answer counts as empty. */
  #read(name: string): Buffer | undefined {
    const path = join(this.#path, name);
    const stats = orRefuse('read', path, () => statSync(path, { throwIfNoEntry: false }));
    if (stats === undefined) return orRefuse('read', this.#calls.path, () => this.#calls.read(name));
    const isReadable = stats.isFile() && stats.size <= entryBytesMax;
    return isReadable ? orRefuse('read', path, () => readFileSync(path)) : Buffer.alloc(0);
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
