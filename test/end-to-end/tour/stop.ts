/**
 * The tour has a stop for every verb and system: a cheap test of its real job through the command line.
 *
 * complete.test.ts reads the verbs from the titles of the stops, and a stop fails unless it has run those of its title.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { command } from '../../apps/peers/live-peers.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patiently } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { NodeProcess } from '../node-process.ts';

/** A string is split at its spaces. Arguments that may contain spaces, such as absolute paths, need a list. */
type CommandLine = string | readonly string[];

interface RunningVerb extends ReturnType<typeof command> {
  /** Waits until either output matches, and returns the first group. Fails if the verb ends before. */
  readonly prints: (pattern: RegExp) => Promise<string>;
}

/** Runs commands in an empty folder. Whatever still runs at the end of the test is stopped. */
export class Shell {
  readonly folder: string = temporaryFolder();
  readonly verbsRun = new Set<string>();

  /** Runs a command to its end, checks its exit code, and returns its standard output. */
  async run(line: CommandLine, expectedExitCode = 0): Promise<string> {
    const { exitCode, stdout, stderr } = await orreryHere(this.#record(line), { folder: this.folder });
    if (exitCode !== expectedExitCode) throw new Error(`${String(line)} ended with ${exitCode}:\n${stderr}${stdout}`);
    return stdout;
  }

  async json<Result = unknown>(line: CommandLine, expectedExitCode = 0): Promise<Result> {
    return JSON.parse(await this.run([...this.#record(line), '--json'], expectedExitCode)) as Result;
  }

  /** Starts a verb that runs until it is interrupted. */
  start(line: CommandLine): RunningVerb {
    const running = command(this.folder, this.#record(line), { nowMs: () => performance.now() });
    let hasEnded = false;
    void running.ended.then(() => (hasEnded = true));
    const output = (): string => running.said.stderr + running.said.stdout;
    const prints = async (pattern: RegExp): Promise<string> => {
      await vi.waitUntil(() => hasEnded || pattern.test(output()), patiently);
      expect(output()).toMatch(pattern);
      return pattern.exec(output())![1] ?? '';
    };
    return { ...running, prints };
  }

  /** `orrery node` needs its own process, because it leaves a timer that changes flags of V8. */
  startNode(nodeFolder: string): NodeProcess {
    this.verbsRun.add('node');
    return new NodeProcess(this.path(nodeFolder), 'node');
  }

  path(file: string): string {
    return join(this.folder, file);
  }

  read(file: string): string {
    return readFileSync(this.path(file), 'utf8');
  }

  write(file: string, content: string | Uint8Array): void {
    writeFileSync(this.path(file), content);
  }

  #record(line: CommandLine): readonly string[] {
    const parameters = typeof line === 'string' ? line.split(' ') : line;
    this.verbsRun.add(parameters[0]!);
    return parameters;
  }
}

/** `hunt, why: a bug is found` gives `hunt` and `why`. */
export const verbsInTitle = (title: string): string[] => title.split(':')[0]!.split(', ');

/** The first line of a test whose title begins with the verbs that it checks. The test then works in the folder. */
export function beginStop(): Shell {
  const shell = new Shell();
  const before = process.cwd();
  process.chdir(shell.folder);
  onTestFinished(({ task }) => {
    process.chdir(before);
    const missed = verbsInTitle(task.name).filter((verb) => !shell.verbsRun.has(verb));
    expect(missed, 'verbs of the title that did not run').toEqual([]);
  });
  return shell;
}
