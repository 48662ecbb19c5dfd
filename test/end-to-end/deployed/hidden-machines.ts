/** Folders that stand for machines. Each command runs in a mount namespace in which the other folders do not exist. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

export const canHide = (): boolean =>
  spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'none', '/mnt']).status === 0;

const hideOthers = 'mount --bind "$0" /mnt && mount -t tmpfs none "${0%/*}" && mkdir "$0" && mount --bind /mnt "$0"';

export class HiddenMachine {
  readonly folder: string;
  readonly #environment: NodeJS.ProcessEnv;

  constructor(folder: string, environment: NodeJS.ProcessEnv) {
    this.folder = folder;
    this.#environment = environment;
  }

  write(files: Readonly<Record<string, string | Uint8Array>>): void {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, name)), { recursive: true });
      writeFileSync(join(this.folder, name), content, { mode: 0o600 });
    }
  }

  start(line: string, environment: NodeJS.ProcessEnv = {}) {
    const script = `${hideOthers} && cd "$0" && exec ${line}`;
    const child = spawn('unshare', ['-rm', 'sh', '-c', script, this.folder], {
      env: { ...this.#environment, ...environment },
    });
    const ended = once(child, 'close');
    const printed = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', (text) => (printed[name] += text));
    }
    const kill = async () => {
      child.kill('SIGKILL');
      await ended;
    };
    onTestFinished(async ({ task }) => {
      await kill();
      if (task.result?.state === 'fail') console.error(`${this.folder}: ${line}\n${printed.stderr.slice(-4_000)}`);
    });
    const says = async (pattern: RegExp) => {
      while (!pattern.test(printed.stderr) && child.stderr.readable) {
        await Promise.race([once(child.stderr, 'data'), ended]);
      }
      expect(printed.stderr).toMatch(pattern);
    };
    return { printed, ended, kill, says };
  }

  async run(line: string) {
    const { printed, ended } = this.start(line);
    const [code] = await ended;
    if (code !== 0) throw new Error(`${line} ended with ${code}:\n${printed.stderr}`);
    return printed;
  }
}
