/** Runs driver.c, and reads what it prints. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Value } from '../../../src/kernel/codec.ts';
import { fromHex } from '../../../src/kernel/encoding/bytes.ts';
import { outputOf } from '../../support/outside-programs.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { compile } from './compiler.ts';

export const header = readFileSync(join(repositoryRoot, 'sdk', 'c', 'orrery.h'), 'utf8');
const outcomes = /enum orrery_outcome \{[^}]+/u.exec(header)![0].match(/(?<=^ {2}ORRERY_)\w+/gmu)!;

type Printed =
  | readonly ['absent']
  | readonly ['plain', boolean | null]
  | readonly ['number' | 'text' | 'bytes', string]
  | readonly ['list' | 'object', readonly (readonly [key: string, Printed])[]];

/** Throws for anything but UTF-8. */
const textOf = (hex: string): string => new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(fromHex(hex));

function valueOf([kind, content]: Printed): Value | undefined {
  if (kind === 'absent' || kind === 'plain') return content;
  if (kind === 'list') return content.map(([, part]) => valueOf(part)!);
  if (kind === 'object') return Object.fromEntries(content.map(([key, part]) => [textOf(key), valueOf(part)!]));
  if (kind === 'number') return new Float64Array(fromHex(content).buffer)[0]!;
  return kind === 'text' ? textOf(String(content)) : fromHex(String(content));
}

const linesOf = (printed: string) =>
  printed
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

export interface Converted {
  readonly value: Value | undefined;
  /** The JSON of the value, and of a copy that the builders made. Empty if there is none. */
  readonly written: string;
  readonly rebuilt: string;
}

export interface Ending extends Readonly<Record<'outcome' | 'code' | 'declined' | 'field' | 'message', string>> {
  readonly status: number;
  readonly retryAfterMs: number;
  readonly mayHaveBeenDone: boolean;
  readonly result: Value | undefined;
}

export type Settings = Readonly<Record<string, string | number>>;

export class Driver {
  readonly program: string;

  constructor(folder: string) {
    const counting = ['-Dcalloc=counted_calloc', '-Drealloc=counted_realloc'];
    this.program = compile(repositoryRoot, join(import.meta.dirname, 'driver.c'), folder, ...counting);
  }

  convert(texts: readonly (string | Buffer)[], env = process.env): Converted[] {
    const input = texts.map((text) => `${Buffer.from(text).toString('hex')}\n`).join('');
    return linesOf(outputOf(this.program, ['json'], { input, env })).map(({ value, written, rebuilt }) => ({
      value: valueOf(value),
      written: textOf(written),
      rebuilt: textOf(rebuilt),
    }));
  }

  /** Throws if anything is printed to the standard error. */
  async endings(first: string, second: string, settings: Settings = {}): Promise<Ending[]> {
    const patient = { timeoutMs: 300_000, ...settings };
    const words = [first, second, ...Object.entries(patient).map(([key, value]) => `${key}=${value}`)];
    const { stdout, stderr } = await promisify(execFile)(this.program, words, { maxBuffer: Infinity });
    if (stderr !== '') throw new Error(stderr);
    return linesOf(stdout).map((printed) => ({
      ...printed,
      ...Object.fromEntries(['code', 'declined', 'field', 'message'].map((key) => [key, textOf(printed[key])])),
      outcome: outcomes[printed.outcome],
      result: valueOf(printed.result),
    }));
  }

  async call(address: string, name: string, settings: Settings = {}): Promise<Ending> {
    return (await this.endings(address, name, settings))[0]!;
  }
}
