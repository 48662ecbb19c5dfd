/**
 * The explorer as a user has it: scenarios run from the command line in a folder of their own, and `orrery ui` that
 * serves them.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Browser } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../report/chromium.ts';

/** A browser for figures, which cannot do without. */
export function openBrowser(): Promise<Browser> {
  if (chromiumPath === undefined) throw new Error('there is no Chromium; ORRERY_CHROMIUM names one');
  return launchChromium(chromiumPath);
}

const root = fileURLToPath(new URL('../../..', import.meta.url));
const launcher = join(root, 'bin', 'orrery.mjs');

export interface ServedExplorer {
  /** Where the page is, its token included. */
  readonly address: string;
  stop(): Promise<void>;
}

/** A folder with scenarios, by their names, in which commands run; `end` removes it. */
export class ExplorerFolder {
  readonly path = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-explorer-'));
  readonly #serverFlags: readonly string[];

  /** `serverFlags` are for the Node that runs `orrery ui`. */
  constructor(scenarios: Readonly<Record<string, string>>, serverFlags: readonly string[] = []) {
    this.#serverFlags = serverFlags;
    // Role files import the sources beside them, so they stay where they are.
    symlinkSync(join(root, 'examples'), join(this.path, 'examples'), 'dir');
    mkdirSync(join(this.path, 'scenarios'));
    for (const [name, text] of Object.entries(scenarios)) {
      writeFileSync(join(this.path, 'scenarios', `${name}.yaml`), text);
    }
  }

  /** Runs a command, and returns its standard output regardless of the exit code. */
  async command(...words: string[]): Promise<string> {
    const ended = promisify(execFile)(process.execPath, [launcher, ...words], { cwd: this.path, encoding: 'utf8' });
    return (await ended.catch((error: { stdout: string }) => error)).stdout;
  }

  /** Runs a scenario without a report, and returns its verdict. */
  async run(name: string, ...words: string[]): Promise<string> {
    const stdout = await this.command('run', `scenarios/${name}.yaml`, '--quiet', '--no-report', ...words);
    return /verdict=(\w+)/u.exec(stdout)?.[1] ?? stdout;
  }

  /** Begins a run, as somebody else would in another terminal; the answer ends it as Ctrl-C does. */
  begin(name: string, ...words: string[]): () => Promise<void> {
    const command = spawn(
      process.execPath,
      [launcher, 'run', `scenarios/${name}.yaml`, '--quiet', '--no-report', ...words],
      {
        cwd: this.path,
      },
    );
    command.stdout.resume();
    command.stderr.resume();
    const exit = once(command, 'exit');
    return async () => {
      command.kill('SIGINT');
      await exit;
    };
  }

  async serve(...words: string[]): Promise<ServedExplorer> {
    const command = spawn(process.execPath, [...this.#serverFlags, launcher, 'ui', ...words, '--port', '0'], {
      cwd: this.path,
    });
    command.stderr.resume();
    const [line] = (await once(createInterface(command.stdout), 'line')) as [string];
    return {
      address: line.replace(/^ui=/u, ''),
      stop: async () => {
        command.kill('SIGINT');
        await once(command, 'exit');
      },
    };
  }

  end(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}
