/** The server.py and client.py of a project as real processes on loopback. They end with the test. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../support/ports.ts';
import { projectPath } from './project-results.ts';
import { LaunchedPrograms, type Signal } from './real-flower.ts';

export class RealScripts extends LaunchedPrograms {
  readonly #project: string;
  #address = '';

  constructor(project: string) {
    super(['flwr.compat.client.app', 'flwr.compat.server.app']);
    this.#project = project;
  }

  /** Runs the server, with two clients if it starts, and gives its exit code, or null after a signal. */
  async run(...words: readonly string[]): Promise<number | null> {
    this.#address = `127.0.0.1:${await freePort()}`;
    const from = this.log.length;
    this.#start('server', 'server.py', words);
    const [, isRunning] = await this.printed(/(gRPC server running)|server\.py exited/u, from);
    if (isRunning) for (const index of [0, 1]) this.startClient(index);
    const code = Number((await this.printed(/server\.py exited with (-?\d+)/u, from))[1]);
    return code < 0 ? null : code;
  }

  startClient(index: number): void {
    this.#start(`client-${index}`, 'client.py', [String(index)]);
  }

  signalClient(index: number, signal: Signal): void {
    this.signal(`client-${index}`, signal);
  }

  /** What the server has written to result.json. */
  readResult(): unknown {
    return JSON.parse(readFileSync(join(this.folderOf('server'), 'result.json'), 'utf8'));
  }

  #start(name: string, script: string, words: readonly string[]): void {
    this.launch(name, [join(projectPath(this.#project), script), this.#address, ...words]);
  }
}
