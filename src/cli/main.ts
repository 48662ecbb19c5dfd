/**
 * The command line: arguments in, exit code out.
 *
 * Errors in a command are one or a few plain lines on standard error, with exit code 2, or with 26 if the machine
 * lacked disk, memory or the like. A stack trace appears only when Orrery itself failed, with exit code 1.
 */
import type { Command } from 'commander';
import { findAbort } from '../kernel/verdicts/aborts.ts';
import { diskErrorWords } from '../platform/system-words.ts';
import { CommandRefused } from '../terminal/command-refused.ts';
import type { Engine } from '../terminal/engine.ts';
import { exitCodes } from '../terminal/exit-codes.ts';
import { processTerminal, whileMasking, type Terminal } from '../terminal/terminal.ts';
import { createProgram } from './program.ts';
import { endUsage, withoutPasswords } from './usage-end.ts';

/** Runs the verb that the arguments name (without node and script), and gives the exit code. */
export async function main(
  argv: readonly string[],
  terminal: Terminal = processTerminal(),
  engine: () => Promise<Engine> = loadEngine,
): Promise<number> {
  if (!maskedVerbs.has(argv[0] ?? '')) return runVerb(argv, terminal, engine);
  return whileMasking(listOverrides(argv), terminal, (masked) => runVerb(argv, masked, engine));
}

/** The verbs that run scenarios or show their results. Others may print a token on purpose. */
const maskedVerbs = new Set([
  'run',
  'replay',
  'report',
  'ui',
  'hunt',
  'hunt-worker',
  'shrink',
  'why',
  'study',
  'check',
  'soak',
]);

/** The values of `--set`. They are needed before the command is parsed, since its errors quote them. */
const listOverrides = (argv: readonly string[]): string[] =>
  argv.flatMap((word, index) => (argv[index - 1] === '--set' ? word : (/^--set=(.*)/su.exec(word)?.[1] ?? [])));

async function runVerb(argv: readonly string[], terminal: Terminal, engine: () => Promise<Engine>): Promise<number> {
  let exitCode: number = exitCodes.pass;
  const program = createProgram(
    { terminal, engine },
    (code) => {
      exitCode = code;
    },
    argv,
  );
  redirectOutput(terminal, program);
  try {
    if (argv.length === 0) {
      program.outputHelp({ error: true });
      return exitCodes.invalid;
    }
    await program.parseAsync(rewriteHelp(program, argv), { from: 'user' });
    return exitCode;
  } catch (error) {
    return exitCodeOf(error, argv, terminal);
  }
}

const findVerb = (parent: Command, word: string | undefined): Command | undefined =>
  parent.commands.find((verb) => verb.name() === word);

/** Turns `help chain init` and `chain help init` into `chain init --help`. Commander's own `help` takes only one verb. */
function rewriteHelp(command: Command, argv: readonly string[]): string[] {
  const [first, ...rest] = argv;
  const inner = findVerb(command, first);
  if (inner !== undefined) return [inner.name(), ...rewriteHelp(inner, rest)];
  if (first !== 'help' || command.commands.length === 0) return [...argv];

  const path: string[] = [];
  let parent = command;
  for (const word of rest) {
    if (parent.commands.length === 0 || word.startsWith('-') || word === 'help') break;
    const verb = findVerb(parent, word);
    if (verb === undefined) {
      throw new CommandRefused(`${parent.name()} has no command "${withoutPasswords(word)}"; its --help lists them`);
    }
    path.push(word);
    parent = verb;
  }
  return [...path, '--help'];
}

/** Makes Commander write to the terminal, and throw where it would end the process; the same for all subcommands. */
function redirectOutput(terminal: Terminal, command: Command): void {
  for (const part of command.commands) redirectOutput(terminal, part);
  command.exitOverride();
  command.configureOutput({
    writeOut: (text) => terminal.result(text.trimEnd()),
    writeErr: (text) => terminal.words(text.trimEnd()),
    outputError: (text, write) => write(oneLine(text)),
  });
}

/** `error: unknown option '--sed'\n(Did you mean --seed?)` → `orrery: unknown option '--sed' (did you mean --seed?)` */
function oneLine(text: string): string {
  const line = text
    .trim()
    .replace(/^error: /u, '')
    .replaceAll(/\s*\n\s*/gu, ' ')
    .replace('(Did you mean', '(did you mean');
  return `orrery: ${withoutPasswords(line)}`;
}

/** These errors are known by their names, because importing them would load more modules for --help. */
const refusalNames: ReadonlySet<string> = new Set(['FolderRefused', 'LedgerRefused', 'GuidedHuntRefused']);

/** Reports an error to the user and returns its exit code. */
export function exitCodeOf(error: unknown, argv: readonly string[], terminal: Terminal): number {
  if (!(error instanceof Error)) return internalError(new Error(String(error)), terminal);
  // Commander has written its message already; its own exit code is 0 for --help and 1 otherwise.
  if ('code' in error && String(error.code).startsWith('commander.')) {
    if ('exitCode' in error && error.exitCode === 0) return exitCodes.pass;
    endUsage(argv, oneLine(error.message), terminal);
    return exitCodes.invalid;
  }
  const isRefusal = error instanceof CommandRefused || refusalNames.has(error.name) || 'isUserMistake' in error;
  const abort = findAbort(error);
  const reason = abort?.message ?? (isRefusal ? error.message : diskErrorWords(error));
  if (reason === undefined) return internalError(error, terminal);
  terminal.words(`orrery: ${reason}`);
  const outcome = abort === undefined ? 'invalid' : 'aborted';
  endUsage(argv, `orrery: ${reason}`, terminal, outcome);
  return exitCodes[outcome];
}

function internalError(error: Error, terminal: Terminal): number {
  terminal.words('orrery: internal error; this is a bug in Orrery, not a result of your scenario.');
  terminal.words(error.stack ?? error.message);
  return exitCodes.broken;
}

async function loadEngine(): Promise<Engine> {
  const { engine } = await import('./built-in-engine.ts');
  return engine;
}
