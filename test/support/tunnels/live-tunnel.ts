/**
 * A tunnel made by `orrery tunnel init` and run by the real command, with a silent relay on each route. Benchmarks use
 * it too.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parse, stringify } from 'yaml';
import { formatAddress, parseAddress } from '../../../src/apps/tunnels/carriers/carrier.ts';
import { askStatus } from '../../../src/apps/tunnels/cli/tunnel/status.ts';
import type { ClientView } from '../../../src/apps/tunnels/client.ts';
import { endpointOf } from '../../../src/apps/tunnels/configuration.ts';
import { initTunnel } from '../../../src/apps/tunnels/init.ts';
import type { ServerView } from '../../../src/apps/tunnels/server.ts';
import type { CarrierName } from '../../../src/protocols/tunnels/tunnel/addresses.ts';
import { tcpRelay, udpRelay, type SilentRelay } from './silent-relay.ts';

const launcher = fileURLToPath(new URL('../../../bin/orrery.mjs', import.meta.url));

type Words = Record<string, unknown>;
export type FileWords = Words & { routes: (Words & { name: string; address: string })[] };

export function editConfiguration(folder: string, edit: (words: FileWords) => void): void {
  const file = join(folder, 'tunnel.yaml');
  const words = parse(readFileSync(file, 'utf8')) as FileWords;
  edit(words);
  writeFileSync(file, stringify(words));
}

export const withPort = (address: string, port: number): string => formatAddress({ ...parseAddress(address), port });

export interface EndProcess<View> {
  /** Its status at the start. */
  readonly first: View;
  /** All that it has printed. */
  readonly output: () => string;
  /** Asks for the status until it is as wanted. */
  readonly until: (isWanted: (view: View) => boolean) => Promise<View>;
  /** Resolves to the exit code. */
  readonly stop: (signal: NodeJS.Signals) => Promise<unknown>;
}

export interface TunnelPlan {
  readonly carriers: readonly CarrierName[];
  readonly targetPort: number;
  /** What the relays add on routes over TCP. */
  readonly roundTripMs?: number;
  /** Of `orrery tunnel connect`. */
  readonly flags?: readonly string[];
  /** Changes the files of both ends. */
  readonly both?: (words: FileWords) => void;
  readonly client?: (words: FileWords) => void;
}

export class LiveTunnel {
  readonly relays = new Map<string, SilentRelay>();
  readonly folder: string;
  readonly #children: ChildProcess[] = [];

  constructor(folder: string) {
    this.folder = folder;
  }

  async start(
    plan: TunnelPlan,
  ): Promise<{ server: EndProcess<ServerView>; client: EndProcess<ClientView>; port: number }> {
    const [host, { carriers, targetPort, both }] = ['127.0.0.1', plan];
    await initTunnel(this.folder, {
      host,
      carriers,
      port: 1,
      target: { host, port: targetPort },
      listen: { host, port: 0 },
    });
    editConfiguration(join(this.folder, 'server'), (words) => {
      for (const route of words.routes) route.address = withPort(route.address, 0);
      both?.(words);
    });
    const server = await this.run<ServerView>('serve', 'server');
    for (const { name, address } of server.first.routes) {
      const { carrier, port } = parseAddress(address);
      const isOverUdp = carrier === 'dns' || carrier === 'h3';
      this.relays.set(name, await (isOverUdp ? udpRelay(port) : tcpRelay(port, (plan.roundTripMs ?? 0) / 2)));
    }
    editConfiguration(join(this.folder, 'client'), (words) => {
      for (const route of words.routes) route.address = withPort(route.address, this.relays.get(route.name)!.port);
      both?.(words);
      plan.client?.(words);
    });
    const client = await this.run<ClientView>('connect', 'client', plan.flags);
    return { server, client, port: endpointOf(client.first.listen)!.port };
  }

  async run<View extends ClientView | ServerView>(
    verb: 'serve' | 'connect',
    name: string,
    flags: readonly string[] = [],
  ): Promise<EndProcess<View>> {
    const folder = join(this.folder, name);
    const child = spawn(process.execPath, [launcher, 'tunnel', verb, folder, '--json', ...flags], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#children.push(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    }
    const ended = once(child, 'close');
    const fail = (): never => {
      throw new Error(`orrery tunnel ${verb} has ended:\n${output}`);
    };
    const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), ended.then(fail)]);
    const first = JSON.parse(String(line)) as View;
    if (!('end' in first)) await ended.then(fail);
    return {
      first,
      output: () => output,
      until: async (isWanted) => {
        for (; child.exitCode === null && child.signalCode === null; await sleep(25)) {
          const view = (await askStatus(folder)) as View | undefined;
          if (view !== undefined && isWanted(view)) return view;
        }
        return ended.then(fail);
      },
      stop: async (signal) => {
        child.kill(signal);
        return (await ended)[0];
      },
    };
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL');
    for (const relay of this.relays.values()) relay.close();
  }
}

/** The second route of a redundant session counts as warm. */
export const hasWarmRoute = ({ routes }: ClientView): boolean =>
  routes.some(({ state }) => state === 'active') && routes.some(({ state }) => state === 'warm' || state === 'copying');
