/** The outputs of the command line: results on standard output, everything else on standard error. */
import { EOL } from 'node:os';
import { printableLines } from '../kernel/text/plain-words.ts';
import { maskKnown, mayHoldCredentials, startMasking } from '../platform/masking.ts';
import { diskErrorWords } from '../platform/system-words.ts';
import { exitCodes } from './exit-codes.ts';

/** An interactive terminal. */
export interface Screen {
  readonly write: (text: string) => void;
  /** A function, because the width of a window can change. */
  readonly columns: () => number;
  /** False for a terminal without colours, or where NO_COLOR is set. */
  readonly hasColours: boolean;
}

/** The outside of one command: outputs, clock and signals; tests pass their own. */
export interface Terminal {
  /** Writes a line of results. */
  readonly result: (line: string) => void;
  /**
   * Writes results that are not lines, each piece when the one before it was accepted; ends early when the
   * reader has closed the output.
   */
  readonly bytes: (pieces: Iterable<Uint8Array>) => Promise<void>;
  /** Writes a line for people: progress, messages, usage. */
  readonly words: (line: string) => void;
  /** Standard error, where it is a terminal whose lines can be updated. */
  readonly screen?: Screen;
  /** The width of standard output, where it is a terminal. */
  readonly resultColumns?: () => number;
  /** Opens standard input. */
  readonly input?: () => NodeJS.ReadableStream;
  /** A monotonic clock in milliseconds. */
  readonly nowMs: () => number;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Aborted when the user interrupts. */
  readonly interrupted: AbortSignal;
}

/** The terminal of this process. The first Ctrl-C interrupts; a second one ends the process at once. */
export function processTerminal(): Terminal {
  // Orrery does not use the console, so all that it prints comes from users' code.
  Object.assign(console, new console.Console(process.stderr));
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) handleSignal(signal, () => interruption.abort());
  for (const stream of [process.stdout, process.stderr]) stream.on('error', handleOutputError);
  return {
    result: (line) => void process.stdout.write(printableLines(line) + EOL),
    bytes: (pieces) => writePieces(pieces, interruption.signal),
    words: (line) => void process.stderr.write(printableLines(line) + EOL),
    ...screenOf(process.stderr, process.env),
    ...(process.stdout.isTTY ? { resultColumns: () => process.stdout.columns || 80 } : {}),
    input: () => process.stdin,
    nowMs: () => performance.now(),
    environment: process.env,
    interrupted: interruption.signal,
  };
}

/** Runs a verb with a terminal that masks the credentials of its `--set` flags, and of the scenarios that it loads. */
export async function whileMasking(
  overrides: readonly string[],
  terminal: Terminal,
  run: (masked: Terminal) => Promise<number>,
): Promise<number> {
  const { screen } = terminal;
  const stopMasking = startMasking();
  try {
    if (overrides.some(mayHoldCredentials)) {
      (await import('../scenario/programs/learn-secrets.ts')).learnFromOverrides(overrides);
    }
    return await run({
      ...terminal,
      result: (line) => terminal.result(maskKnown(line)),
      words: (line) => terminal.words(maskKnown(line)),
      ...(screen && { screen: { ...screen, write: (text) => screen.write(maskKnown(text)) } }),
    });
  } finally {
    stopMasking();
  }
}

/**
 * Signals within this time count as one: shells, `timeout` and the launcher send theirs both to a process and
 * to its group.
 */
const sameSignalMs = 300;

/** The first signal interrupts, and a second one ends the process at once. Closing a terminal sends several signals. */
function handleSignal(signal: 'SIGINT' | 'SIGTERM' | 'SIGHUP', interrupt: () => void): void {
  let wasReceived = false;
  let mayEnd = false;
  const onSignal = (): void => {
    if (!wasReceived) {
      wasReceived = true;
      interrupt();
      // A busy process receives signals late, so a signal counts as a second one only after a full turn of the event
      // loop.
      setTimeout(
        () =>
          setImmediate(() => {
            mayEnd = signal !== 'SIGHUP';
          }),
        sameSignalMs,
      ).unref();
    } else if (mayEnd) {
      process.off(signal, onSignal);
      process.kill(process.pid, signal);
    }
  };
  process.on(signal, onSignal);
}

function screenOf(stream: NodeJS.WriteStream, environment: Terminal['environment']): Pick<Terminal, 'screen'> {
  if (!stream.isTTY || environment['TERM'] === 'dumb') return {};
  const hasColours = !environment['NO_COLOR'] && stream.hasColors();
  // A terminal whose size was never set, as in many containers, reports 0.
  return { screen: { write: (text) => void stream.write(text), columns: () => stream.columns || 80, hasColours } };
}

async function writePieces(pieces: Iterable<Uint8Array>, interrupted: AbortSignal): Promise<void> {
  for (const piece of pieces) {
    const isTaken = await new Promise<boolean>((done) => {
      process.stdout.write(piece, (error) => done(!(error instanceof Error)));
    });
    if (!isTaken || interrupted.aborted) return;
  }
}

let isOutputLost = false;

/**
 * The reader of the output may stop, as `head` does, and a terminal may be closed (EIO); later output is
 * lost, and the exit code stays that of the verb. If the output is a file on a full disk, the verb finishes its
 * work, and the command fails. Any other error of a stream is thrown.
 */
function handleOutputError(error: NodeJS.ErrnoException): void {
  if (error.code === 'EPIPE' || error.code === 'EIO') return;
  const reason = diskErrorWords(error);
  if (reason === undefined) throw error;
  if (isOutputLost) return;
  isOutputLost = true;
  process.stderr.write(`orrery: the output is incomplete: ${reason}${EOL}`);
  process.once('exit', () => {
    process.exitCode ||= exitCodes.invalid;
  });
}
