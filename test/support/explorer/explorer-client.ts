/** An explorer over a folder of its own, and somebody who asks it as its page does. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { WebSocket } from 'ws';
import { systems } from '../../../src/actors/systems.ts';
import { engine } from '../../../src/cli/built-in-engine.ts';
import type { Job, LiveMessage } from '../../../src/explorer/api.ts';
import { serveExplorer, type ExplorerServer } from '../../../src/explorer/explorer-server.ts';
import { Explorer } from '../../../src/explorer/explorer.ts';

/** The ring of the examples, to be written into a folder of scenarios; it ends after so many tokens and laps. */
export const ringScenario = (name: string, { tokens = 4, laps = 3 } = {}): string => `
name: ${name}
about: Some tokens go round a ring of twelve.
roles: { ring-starter: ${resolve('examples/ring/ring-starter.ts')}, ring-member: ${resolve('examples/ring/ring-member.ts')} }
nodes: { ring-starter: 1, ring-member: 11 }
ring: { tokens: ${tokens}, laps: ${laps}, repeatAfter: 300ms }
network: { profile: wan, loss: 10% }
faults:
  - { id: crack, at: 2s, partition: [{ ring-member: 0..4 }, rest], for: 1500ms }
expect:
  - always: a token takes each hop once
  - sometimes: a token was repeated
  - eventually: every token came home
`;

export interface Answered {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly bytes: Buffer;
}

export interface Asking {
  readonly method?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export class ExplorerClient {
  readonly root = mkdtempSync(join(tmpdir(), 'orrery-explorer-'));
  readonly explorer: Explorer;
  #server: ExplorerServer | undefined;

  constructor() {
    mkdirSync(join(this.root, 'scenarios'));
    this.explorer = new Explorer({
      root: this.root,
      version: '0',
      engine: {
        executeScenario: engine.executeScenario,
        systems,
        dataFolder: undefined,
        runLine: (file) => `npx orrery run ${file}`,
      },
    });
  }

  writeScenario(file: string, text: string): void {
    writeFileSync(join(this.root, 'scenarios', file), text);
  }

  async serve(): Promise<void> {
    const files = new Map([['/index.html', { type: 'text/html', bytes: Buffer.from('<h1>The page</h1>') }]]);
    this.#server = await serveExplorer({ explorer: this.explorer, pageFiles: async () => files, port: 0 });
  }

  get address(): URL {
    return new URL(this.#server!.address);
  }

  get #token(): string {
    return this.address.searchParams.get('token')!;
  }

  /** Asks by a path of its own, and with headers of its own. */
  ask(path: string, { method = 'GET', body, headers = {} }: Asking = {}): Promise<Answered> {
    return new Promise((done, failed) => {
      const asking = request({ host: '127.0.0.1', port: this.address.port, path, method, headers }, (response) => {
        const parts: Buffer[] = [];
        response.on('data', (part: Buffer) => void parts.push(part));
        response.on('end', () =>
          done({ status: response.statusCode!, headers: response.headers, bytes: Buffer.concat(parts) }),
        );
      });
      asking.on('error', failed);
      asking.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  /** Asks as the page does; an answer that is a refusal fails the test. */
  async bytes(path: string, asking: Asking = {}): Promise<ArrayBuffer> {
    const { status, bytes } = await this.ask(`/api/${path}`, {
      ...asking,
      headers: { authorization: `Bearer ${this.#token}` },
    });
    if (status !== 200) throw new Error(`${status}: ${(JSON.parse(bytes.toString()) as { message: string }).message}`);
    return new Uint8Array(bytes).buffer;
  }

  async json<Type>(path: string, asking: Asking = {}): Promise<Type> {
    return JSON.parse(Buffer.from(await this.bytes(path, asking)).toString()) as Type;
  }

  /** Opens the websocket and gives every message to `hear`, until it says that it has heard enough. */
  hear(hear: (message: LiveMessage) => boolean): Promise<void> {
    return new Promise((done, failed) => {
      const socket = new WebSocket(`ws://127.0.0.1:${this.address.port}/api/live?token=${this.#token}`);
      socket.on('message', (data: Buffer) => {
        if (!hear(JSON.parse(data.toString()) as LiveMessage)) return;
        socket.close();
        done();
      });
      socket.on('error', failed);
    });
  }

  /** Waits until a job is over. */
  async ended({ job: id }: Pick<Job, 'job'>): Promise<Job> {
    let last: Job | undefined;
    await this.hear((message) => {
      if (message.type !== 'job' || message.job.job !== id) return false;
      last = message.job;
      return last.state === 'ended' || last.state === 'refused';
    });
    return last!;
  }

  async close(): Promise<void> {
    await this.#server?.close();
    this.explorer.close();
    rmSync(this.root, { recursive: true, force: true });
  }
}
