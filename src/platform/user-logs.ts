/** Routes what users' code prints. Its lines carry node and time, and never mix with results on standard output. */
import type { ChildProcess } from 'node:child_process';
import { Console } from 'node:console';
import { Writable } from 'node:stream';
import { runOutsideStep, stepUnderWay } from '../host/tripwires.ts';
import { groupDigits, printableLines } from '../kernel/text/plain-words.ts';
import { toSecondsText } from '../kernel/time.ts';
import { readSourcesWith } from '../kernel/user-code/dropped-violations.ts';
import { withoutColours } from '../kernel/user-code/program-lines.ts';
import { writeWarningsTo } from '../kernel/user-code/user-calls.ts';
import { maskKnown, maskText } from './masking.ts';
import { isOwnSource, readStackSource } from './stack-sources.ts';

const methods = [
  'log',
  'info',
  'debug',
  'warn',
  'error',
  'trace',
  'dir',
  'table',
  'assert',
  'count',
  'countReset',
  'group',
  'groupEnd',
] as const;

/** A process of a hunt or study shows this many lines of all its runs. */
const workerLinesMax = 1_000;

/** A command that makes one run shows this many lines of its programs. */
const programLinesMax = 1_000;

let output = (text: string): unknown => process.stderr.write(text);
let namesSeeds = false;
let linesLeft = Infinity;
let isInstalled = false;
/** Lines of programs that are still to be shown. Unlike those of roles, they are in the trace. */
let programLinesLeft = 0;
let hidingCount = 0;

/** Drops what users' code prints while `repeat` is under way, since the first run has shown it. */
export function hidingUserLogs<Result>(repeat: () => Promise<Result>): Promise<Result> {
  hidingCount += 1;
  return repeat().finally(() => (hidingCount -= 1));
}

function writeLines(text: string): void {
  if (hidingCount > 0) return;
  const { node, clock } = stepUnderWay();
  runOutsideStep(() => {
    const seed = namesSeeds && clock?.seed !== undefined ? [`seed ${clock.seed}`] : [];
    const time = clock === undefined ? [] : [`${toSecondsText(clock.nowUs())} s`];
    const label = [...seed, ...time, ...(node === undefined ? [] : [node])].join(' ');
    for (const line of printableLines(maskText(text)).replace(/\n$/u, '').split('\n')) {
      if (linesLeft > 0) output(`[${label}] ${line}\n`);
      if (linesLeft === 0) {
        output(`After ${groupDigits(workerLinesMax)} log lines a worker shows no more: run one seed to see all.\n`);
      }
      linesLeft -= 1;
    }
  });
}

/** Shows the logs of programs while `run` is under way. */
export function showingProgramLogs<Result>(run: () => Promise<Result>): Promise<Result> {
  programLinesLeft = programLinesMax;
  return run().finally(() => (programLinesLeft = 0));
}

export function showProgramLog(lines: () => readonly string[]): void {
  // A replay takes each step again without a clock, to check the trace.
  if (programLinesLeft === 0 || hidingCount > 0 || stepUnderWay().clock === undefined) return;
  const shown = lines().slice(0, programLinesLeft);
  programLinesLeft -= shown.length;
  for (const line of shown) writeLines(withoutColours(line));
  if (programLinesLeft > 0) return;
  const notice = `After ${groupDigits(programLinesMax)} lines of programs no more are shown: "orrery ui" has all.\n`;
  runOutsideStep(() => output(notice));
}

function isUserCode(): boolean {
  const { node, clock } = stepUnderWay();
  return node !== undefined || clock !== undefined;
}

/** From now on, what is printed during a step or a simulation is labelled and goes to standard error. */
export function labelUserLogs(): void {
  if (isInstalled) return;
  isInstalled = true;
  let labelled: Console | undefined;
  for (const name of methods) {
    const original = console[name];
    console[name] = (...given: unknown[]): void => {
      if (!isUserCode()) return Reflect.apply(original, console, given);
      labelled ??= labellingConsole();
      Reflect.apply(labelled[name], labelled, given);
    };
  }
  const { stdout } = process;
  const { write } = stdout;
  stdout.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    if (stepUnderWay().node === undefined) return Reflect.apply(write, stdout, [chunk, ...rest]);
    writeLines(Buffer.from(chunk).toString());
    return true;
  };
  readSourcesWith((file) => runOutsideStep(() => readStackSource(file)), isOwnSource);
  writeWarningsTo((line) => hidingCount === 0 && runOutsideStep(() => output(`${maskKnown(line)}\n`)));
}

function labellingConsole(): Console {
  const stdout = new Writable({
    write(chunk: Buffer, _, done): void {
      writeLines(chunk.toString());
      done();
    },
  });
  return new Console({ stdout, colorMode: false });
}

/** Shows the logs of a child process that has called `logToParent`. */
export function forwardLogs(child: ChildProcess): void {
  child.stdout?.setEncoding('utf8').on('data', (text: string) => output(printableLines(maskKnown(text))));
}

/** A child process logs to standard output, because its standard error is kept for the report of its death. */
export function logToParent(child: 'pool' | 'node'): void {
  output = (text) => process.stdout.write(text);
  process.stdout.on('error', () => undefined); // The reader may have gone.
  namesSeeds = child === 'pool';
  linesLeft = child === 'pool' ? workerLinesMax : Infinity;
}
