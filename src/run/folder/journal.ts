/**
 * journal.jsonl: every input of a run, one line each, in the order in which they were given.
 *
 * A line is { sequence, at, mono, node, dice, event }. Folding the lines of one node through its role gives the same
 * commands and snapshots, so a journal is as private as the node's inputs: the file has mode 0600. Reading is by
 * streaming, since a journal may be larger than memory.
 *
 * In messages, operations and records, a value that is longer than a frame is `{"$omitted": LENGTH}`. The trace has it.
 */
import { StringDecoder } from 'node:string_decoder';
import { isDeepStrictEqual } from 'node:util';
import type { ValueMap } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { BatchFile } from '../../platform/batch-file.ts';
import { jsonToValue } from '../../platform/json-value.ts';
import { literal, literals, Output } from '../../platform/output.ts';
import type { JournalEntry } from '../recorder.ts';
import type { PartOfFile } from './progress-file.ts';
import { openRunFile } from './trace-files.ts';

const before = literals({
  sequence: '{"sequence":',
  at: ',"at":',
  mono: ',"mono":',
  node: ',"node":',
  dice: ',"dice":',
  event: ',"event":',
});
const lineEnd = literal('}\n');

/** Lines go to the file's batch once they have this many bytes, since a copy of each costs more than its bytes. */
const pendingBytesMax = 8_192;

/** Writes a journal in batches. */
export class JournalWriter {
  readonly #file: BatchFile;
  /** A whole `orrery run` of the ring takes 0.84 of the time that it takes with a string for each line. */
  readonly #line = new Output(JSON.stringify);

  constructor(path: string) {
    this.#file = new BatchFile(path, 0o600);
  }

  append({ sequence, at, mono, node, dice, event }: JournalEntry): void {
    const line = this.#line;
    const isAbridged = 'message' in event || event.type === 'operation' || event.type === 'restored';
    line.literal(before.sequence).number(sequence).literal(before.at).number(at).literal(before.mono).number(mono);
    line
      .literal(before.node)
      .jsonName(node)
      .literal(before.dice)
      .json(dice)
      .literal(before.event)
      .json(event, isAbridged ? limits.frameBytesMax : undefined)
      .literal(lineEnd);
    if (line.length >= pendingBytesMax) this.#passOn();
  }

  #passOn(): void {
    this.#file.append(this.#line.takeView());
  }

  /** The part of the file that is readable so far. */
  soFar(): PartOfFile {
    this.#passOn();
    return { bytes: this.#file.flush(), ending: new Uint8Array(0) };
  }

  close(): void {
    this.#passOn();
    this.#file.close();
  }

  abandon(): void {
    this.#file.abandon();
  }
}

const readBytes = 1_048_576;

/** The lines of a run's text file, plain or compressed, without terminators; a last, unterminated line counts too. */
export function* linesOf(path: string): Generator<string, void, undefined> {
  const source = openRunFile(path);
  try {
    const decoder = new StringDecoder('utf8');
    let rest = '';
    for (let offset = 0; offset < source.length; offset += readBytes) {
      const lines = decoder.write(source.read(offset, readBytes)).split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop()!;
      yield* lines;
    }
    rest += decoder.end();
    if (rest !== '') yield rest;
  } finally {
    source.close();
  }
}

/** The first line in which two journals differ. */
export interface JournalDifference {
  /** Counted from 1. */
  readonly line: number;
  /** The sequence number of the input there, from whichever side can be parsed. */
  readonly sequence: number | undefined;
  /** undefined where that journal has ended. */
  readonly left: string | undefined;
  readonly right: string | undefined;
}

/** Compares two journals line by line, ignoring the order of keys; undefined when they agree. */
export function firstJournalDifference(leftPath: string, rightPath: string): JournalDifference | undefined {
  const lefts = linesOf(leftPath);
  const rights = linesOf(rightPath);
  try {
    for (let line = 1; ; line += 1) {
      const left = lefts.next().value ?? undefined;
      const right = rights.next().value ?? undefined;
      if (left === undefined && right === undefined) return undefined;
      if (!isSameInput(left, right)) return { line, sequence: sequenceOf(right) ?? sequenceOf(left), left, right };
    }
  } finally {
    lefts.return();
    rights.return();
  }
}

/** The order of keys does not count, because a message that was passed as bytes arrives with them in another order. */
function isSameInput(left: string | undefined, right: string | undefined): boolean {
  if (left === right) return true;
  if (left === undefined || right === undefined) return false;
  const value = jsonToValue(left);
  return value !== undefined && isDeepStrictEqual(value, jsonToValue(right));
}

function sequenceOf(line: string | undefined): number | undefined {
  const value = line === undefined ? undefined : jsonToValue(line);
  const sequence = typeof value === 'object' && value !== null ? (value as ValueMap)['sequence'] : undefined;
  return typeof sequence === 'number' ? sequence : undefined;
}
