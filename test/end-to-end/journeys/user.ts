/** A user of the installed package, who runs its command line in an empty folder. */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Writable } from 'node:stream';
import { assert, expect, onTestFinished, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { pythonStartFolder } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { sharedInstallation } from '../deployed/packed-package.ts';
import { ended, type Ended, type Started } from '../orrery-process.ts';
import { WarmCommandLine } from '../warm-command-line.ts';

interface RunningCommand {
  readonly ended: Promise<Ended>;
  /** Waits until either output matches, and returns the first group. Fails if the command ends before. */
  readonly waitFor: (pattern: RegExp) => Promise<string>;
}

interface RunningProcess extends RunningCommand {
  readonly pid: number;
  readonly input: Writable;
}

/** A text is split at its spaces. */
type CommandLine = string | readonly string[];

const wordsOf = (line: CommandLine): readonly string[] => (typeof line === 'string' ? line.split(' ') : line);

function watch(command: Started): RunningCommand {
  let [output, hasEnded] = ['', false];
  const end = ended(command).finally(() => (hasEnded = true));
  for (const stream of [command.stdout!, command.stderr!]) stream.on('data', (text: string) => (output += text));

  async function waitFor(pattern: RegExp): Promise<string> {
    await vi.waitUntil(() => hasEnded || pattern.test(output), patiently);
    expect(output).toMatch(pattern);
    return pattern.exec(output)![1] ?? '';
  }
  return { ended: end, waitFor };
}

/** The end of the test stops whatever still runs. */
export class User {
  readonly folder: string = temporaryFolder();
  /** Further variables of the environment for later commands. */
  readonly variables: NodeJS.ProcessEnv = {};
  readonly #warm: WarmCommandLine | undefined;

  constructor(installation: string, warm?: WarmCommandLine) {
    this.#warm = warm;
    symlinkSync(join(installation, 'node_modules'), join(this.folder, 'node_modules'));
    this.write('package.json', '{ "type": "module" }');
  }

  get #environment(): NodeJS.ProcessEnv {
    const ofMachine = { PATH: process.env['PATH'], PYTHONPATH: pythonStartFolder, TMPDIR: tmpdir() };
    return { ...ofMachine, HOME: this.folder, ...this.variables };
  }

  /** Starts a command in a process of its own. */
  start(line: CommandLine): RunningProcess {
    const child = spawn(process.execPath, ['node_modules/orrery/bin/orrery.mjs', ...wordsOf(line)], {
      cwd: this.folder,
      env: this.#environment,
    });
    const command = watch(child);
    onTestFinished(async () => {
      child.kill('SIGTERM'); // SIGKILL would leave the command's own children behind.
      await command.ended;
    });
    return { ...command, pid: child.pid!, input: child.stdin };
  }

  /** Starts a live node in the process that warm users share. Only the path after `--config` may be relative. */
  startShared(line: CommandLine): RunningCommand {
    return watch(this.#warm!.start({ words: wordsOf(line), folder: this.folder, environment: this.#environment }));
  }

  /** Runs a command to its end, whatever its exit code. */
  attempt(line: CommandLine): Promise<Ended> {
    if (this.#warm === undefined || this.#warm.isBusy) return this.start(line).ended;
    return this.#warm.run({ words: wordsOf(line), folder: this.folder, environment: this.#environment });
  }

  /** Runs a command to its end, checks its exit code, and returns its standard output. */
  async run(line: CommandLine, expectedExitCode = 0): Promise<string> {
    const { exitCode, stdout, stderr } = await this.attempt(line);
    assert.equal(exitCode, expectedExitCode, `${line}\n${stderr}${stdout}`);
    return stdout;
  }

  async runForJson<Result = unknown>(line: string, expectedExitCode = 0): Promise<Result> {
    return JSON.parse(await this.run(`${line} --json`, expectedExitCode)) as Result;
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8');
  }

  /** Writes an object as JSON, which is also YAML. */
  write(file: string, content: string | object): void {
    mkdirSync(dirname(join(this.folder, file)), { recursive: true });
    writeFileSync(join(this.folder, file), typeof content === 'string' ? content : JSON.stringify(content));
  }
}

/** Returns the function with which each test creates its user, who has the package and `others` installed. */
export function prepareUsers(others: readonly string[] = []): () => User {
  return () => new User(sharedInstallation(others));
}

/** A command line of the package for all tests of a file. Call this while tests are collected. */
export function warmUpPackage(others: readonly string[] = []): WarmCommandLine {
  return new WarmCommandLine(() => realpathSync(join(sharedInstallation(others), 'node_modules/orrery/dist')));
}

/**
 * Like `prepareUsers`, but `run` and `attempt` of all users of the file share one process, unless it is busy with another
 * command. That process keeps the variables that it was given, and loads a module of a user only once.
 */
export function prepareWarmUsers(others: readonly string[] = []): () => User {
  const warm = warmUpPackage(others);
  return () => new User(sharedInstallation(others), warm);
}
