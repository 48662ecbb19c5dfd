/** A chain of `orrery node` processes on loopback, which a test makes and operates by the real command line. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { countLives } from '../../../../src/live/node/storage/journals.ts';
import { entriesOf } from '../../../../src/live/node/storage/merged-journals.ts';
import { runNode } from '../../../../src/live/service/run-node.ts';
import { ended, startOrrery } from '../../../end-to-end/orrery-process.ts';
import { freeRange } from '../../../support/ports.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { command, type Json, type Said } from './served-ledger.ts';

/** Only for what hangs. */
const patienceMs = 300_000;

export class DeployedChain {
  readonly folder = temporaryFolder();
  readonly #processes = new Map<string, ChildProcess>();
  readonly #stops = new Map<string, () => Promise<void>>();
  #port: number | undefined;
  /** The log of a node that ended by itself. */
  #failure: string | undefined;

  readonly file = (...names: readonly string[]): string => join(this.folder, ...names);
  readonly dataOf = (node: string, ...names: readonly string[]): string =>
    this.file('127.0.0.1', node, 'data', ...names);
  readonly chain = (...words: readonly string[]): Promise<Said> =>
    command(['chain', ...words, '--json'], { ORRERY_CHAIN: this.folder });

  async deploy(...words: readonly string[]): Promise<void> {
    this.#port ??= await freeRange(10);
    const flags = ['--target', 'systemd', '--out', this.folder, '--port', String(this.#port), ...words];
    const deployed = await command(['deploy', this.file('chain.yaml'), ...flags]);
    if (deployed.exitCode !== 0) throw new Error(deployed.words);
  }

  start(...nodes: readonly string[]): void {
    for (const node of nodes) {
      const words = ['node', '--config', this.file('127.0.0.1', node, 'node.yaml'), '--log-level', 'warn'];
      const child = startOrrery(words, { folder: this.folder });
      this.#processes.set(node, child);
      void ended(child).then(({ stderr }) => (this.#failure ??= child.killed ? undefined : stderr));
    }
  }

  /** Runs nodes in the test's process, which spares the start of one for each. They can be stopped, but not killed. */
  startHere(...nodes: readonly string[]): void {
    for (const node of nodes) {
      const stopping = new AbortController();
      const { signal } = stopping;
      const lines: string[] = [];
      const config = this.file('127.0.0.1', node, 'node.yaml');
      const write = (line: string): void => void lines.push(line);
      const end = runNode({ config, flags: { logLevel: 'warn' }, environment: {}, signal, write })
        .then(({ how, words }) => `${node} has ${how}: ${words}`, String)
        .then((words) => void (this.#failure ??= signal.aborted ? undefined : [...lines, words].join('\n')));
      const stop = (): Promise<void> => (stopping.abort(), end);
      this.#stops.set(node, stop);
      onTestFinished(stop);
    }
  }

  /** Shuts down nodes of `startHere`. */
  async stop(...nodes: readonly string[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#stops.get(node)!()));
  }

  /** Runs `orrery chain start` during some work. SIGKILL would leave its nodes behind. */
  async inForeground(nodes: readonly string[], work: () => Promise<void>): Promise<void> {
    const foreground = startOrrery(['chain', 'start', ...nodes, '--net', this.folder], { folder: this.folder });
    const end = ended(foreground);
    void end.then(({ stderr }) => (this.#failure ??= foreground.killed ? undefined : stderr));
    await work().finally(() => (foreground.kill('SIGTERM'), end));
    const { exitCode, stderr } = await end;
    if (exitCode !== 0) throw new Error(`chain start ended with ${exitCode}:\n${stderr}`);
  }

  async kill(...nodes: readonly string[]): Promise<void> {
    await Promise.all(
      nodes.map(async (node) => {
        const child = this.#processes.get(node)!;
        if (child.kill('SIGKILL')) await once(child, 'exit');
      }),
    );
  }

  /** Repeats a verb until its result passes. */
  async until(
    words: readonly string[],
    passes: (json: Json) => boolean = () => true,
    exitCode: number = 0,
  ): Promise<Json> {
    for (const untilMs = performance.now() + patienceMs; ; await sleep(100)) {
      const said = await this.chain(...words);
      if (said.exitCode === exitCode && passes(said.json)) return said.json;
      if (this.#failure !== undefined) throw new Error(`a node ended by itself:\n${this.#failure}`);
      if (performance.now() > untilMs) {
        throw new Error(`${words.join(' ')} never gave the result:\n${said.out}\n${said.words}`);
      }
    }
  }

  async untilStanding(node: string, standing: string): Promise<void> {
    const stands = ({ validators }: Json): boolean => (validators as unknown as Json[])[0]!['standing'] === standing;
    await this.until(['status', '--node', node], stands, standing === 'expired' ? 20 : 0);
  }

  /** What a node observed in all of its lives. */
  observed(node: string): { kind: string; data: ValueMap }[] {
    return Array.from({ length: countLives(this.dataOf(node)) }, (_, life) => [
      ...entriesOf(this.dataOf(node), node, life),
    ])
      .flat()
      .flatMap(({ entry }) => (entry.entry === 'observed' ? [entry] : []));
  }
}
