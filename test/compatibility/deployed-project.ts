/** A release's project whose deployed nodes start with today's code. */
import { hash } from 'node:crypto';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, onTestFinished } from 'vitest';
import { NodeProcess } from '../end-to-end/node-process.ts';
import { startOrrery, type Start } from '../end-to-end/orrery-process.ts';
import { freeRange } from '../support/ports.ts';
import { SocksServer } from '../support/tunnels/socks-server.ts';
import { portCount, projectMark } from './deployments.ts';
import { ReleaseProject } from './release-project.ts';

/** Its nodes are ended at the end of the test. */
export class DeployedProject extends ReleaseProject {
  readonly #start: Start;

  /** By default each node gets a process of its own. */
  constructor(commit: string, start: Start = startOrrery) {
    super(commit);
    this.#start = start;
  }

  /** Writes free ports and the project's path into these files. Gives the new port for each recorded one. */
  async relocate(firstPort: number, files: string): Promise<ReadonlyMap<number, number>> {
    const firstFree = await freeRange(portCount);
    const ports = new Map(Array.from({ length: portCount }, (_, index) => [firstPort + index, firstFree + index]));
    this.edit(files, (text) =>
      text
        .replaceAll(/(?<=127\.0\.0\.1(?::|\/tcp\/))\d+/gu, (port) => String(ports.get(Number(port)) ?? port))
        .replaceAll(projectMark, this.folder),
    );
    return ports;
  }

  /**
   * The same for a network with a signed roster. The signature covers the addresses, so the roster stays as it is, and
   * a proxy leads them to the new ports. Gives the proxy's URL.
   */
  async relocateBehindProxy(firstPort: number, files: string): Promise<string> {
    const proxy = await SocksServer.start();
    for (const [before, now] of await this.relocate(firstPort, files)) {
      for (const port of [before, now]) proxy.routes.set(`127.0.0.1:${port}`, now);
    }
    // A node behind a proxy must announce no address.
    this.edit(files, (text) => text.replace(/^announce:\n.*\n/mu, ''));
    return proxy.url;
  }

  async startNode(folder: string, ...flags: readonly string[]): Promise<NodeProcess> {
    const words = ['--log', 'json', '--log-level', 'info', ...flags];
    const node = new NodeProcess(this.folder, `${folder}/node`, words, {}, undefined, this.#start);
    onTestFinished(async () => void (await node.signal(this.#start === startOrrery ? 'SIGKILL' : 'SIGTERM')));
    const { message } = await node.says((line) => /^life \d+ begins/u.test(line.message));
    assert.notMatch(message, /^life 0 /u, `${folder} has run before`);
    return node;
  }

  /** Gives the privacy account in a site's data folder. */
  async askAccount(data: string): Promise<object> {
    return (await this.ask(`privacy spent ${data}`)).site;
  }

  hashFile(path: string): string {
    return hash('sha256', this.readBytes(path));
  }

  /** Changes the text of each file that matches. */
  edit(files: string, change: (text: string) => string): void {
    for (const file of globSync(files, { cwd: this.folder })) {
      writeFileSync(join(this.folder, file), change(this.read(file)));
    }
  }
}
