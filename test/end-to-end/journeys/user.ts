/** A user of the installed package, who runs its command line in an empty folder. */
import { spawn } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { assert, expect, onTestFinished, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { sharedInstallation } from '../deployed/packed-package.ts';
import { ended, type Ended } from '../orrery-process.ts';

interface RunningCommand {
  readonly pid: number;
  readonly input: Writable;
  readonly ended: Promise<Ended>;
  /** Waits until either output matches, and returns the first group. Fails if the command ends before. */
  readonly waitFor: (pattern: RegExp) => Promise<string>;
}

/** A text is split at its spaces. */
type CommandLine = string | readonly string[];

/** The end of the test stops whatever still runs. */
export class User {
  readonly folder: string = temporaryFolder();
  /** Further variables of the environment for later commands. */
  readonly variables: NodeJS.ProcessEnv = {};

  constructor(installation: string) {
    symlinkSync(join(installation, 'node_modules'), join(this.folder, 'node_modules'));
    this.write('package.json', '{ "type": "module" }');
  }

  start(line: CommandLine): RunningCommand {
    const words = typeof line === 'string' ? line.split(' ') : line;
    const child = spawn(process.execPath, ['node_modules/orrery/bin/orrery.mjs', ...words], {
      cwd: this.folder,
      env: { PATH: process.env['PATH'], HOME: this.folder, TMPDIR: tmpdir(), ...this.variables },
    });
    let [output, hasEnded] = ['', false];
    const end = ended(child).finally(() => (hasEnded = true));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: string) => (output += text));
    onTestFinished(async () => {
      child.kill('SIGTERM'); // SIGKILL would leave the command's own children behind.
      await end;
    });

    async function waitFor(pattern: RegExp): Promise<string> {
      await vi.waitUntil(() => hasEnded || pattern.test(output), patiently);
      expect(output).toMatch(pattern);
      return pattern.exec(output)![1] ?? '';
    }
    return { pid: child.pid!, input: child.stdin, ended: end, waitFor };
  }

  /** Runs a command to its end, checks its exit code, and returns its standard output. */
  async run(line: CommandLine, expectedExitCode = 0): Promise<string> {
    const { exitCode, stdout, stderr } = await this.start(line).ended;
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
    writeFileSync(join(this.folder, file), typeof content === 'string' ? content : JSON.stringify(content));
  }
}

/** Returns the function with which each test creates its user, who has the package and `others` installed. */
export function prepareUsers(others: readonly string[] = []): () => User {
  return () => new User(sharedInstallation(others));
}
