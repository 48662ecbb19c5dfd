/** The server.py and client.py of a project as real processes on loopback. They end with the test. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { skipWithout } from '../../support/platform.ts';
import { freePort } from '../../support/ports.ts';
import { python } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { projectPath } from './project-results.ts';

export class RealScripts {
  /** What all processes have printed. */
  log = '';
  readonly folder: string = temporaryFolder();
  readonly clients: ChildProcess[] = [];
  readonly #project: string;
  #address = '';

  constructor(project: string) {
    skipWithout('linux');
    this.#project = project;
  }

  /** Runs the server, with two clients if it starts, and gives its exit code, or null after a signal. */
  async run(...words: readonly string[]): Promise<number | null> {
    this.#address = `127.0.0.1:${await freePort()}`;
    const from = this.log.length;
    const server = this.#start('server.py', words);
    const closed = once(server, 'close');
    await vi.waitUntil(() => this.log.includes('gRPC server running', from) || server.exitCode !== null, patiently);
    if (server.exitCode === null) for (const index of [0, 1]) this.startClient(index);
    return (await closed)[0];
  }

  startClient(index: number): void {
    this.clients[index] = this.#start('client.py', [String(index)]);
  }

  /** Waits until the log has a text, from the character `from` on. */
  async printed(text: string, from = 0): Promise<void> {
    await vi.waitUntil(() => this.log.includes(text, from), patiently);
  }

  #start(script: string, words: readonly string[]): ChildProcess {
    const { PATH, PYTHONPATH } = process.env;
    const env = { PATH, PYTHONPATH, HOME: this.folder, FLWR_TELEMETRY_ENABLED: '0', FLWR_DISABLE_UPDATE_CHECK: '1' };
    const path = join(projectPath(this.#project), script);
    const child = spawn(python, ['-B', path, this.#address, ...words], { cwd: this.folder, env });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => (this.log += String(data)));

    const closed = once(child, 'close');
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await closed;
    });
    return child;
  }
}
