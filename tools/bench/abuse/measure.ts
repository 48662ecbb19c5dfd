/**
 * The service that honest callers of a live node get under each load. Loads come from 127.0.0.1, except the one from
 * many addresses.
 */
import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { writeLiveNetwork } from '../../../test/support/live/live-network-folder.ts';
import type { Figure } from '../figure.ts';
import { bySize, firstIfTiny } from '../size.ts';
import { spreadOf } from '../spread.ts';
import { askOnce, loads, type Asked } from './loads.ts';

const token = 'the-token-of-the-benchmark';
const [rounds, roundMs, deadlineMs] = [bySize(60, 2), 50, 2_000];

/** Nothing tells this caller from the abuser. */
export const twin = "guest at the abuser's address";

export const ownersHeaders = { authorization: `Bearer ${token}` };

const honest: Readonly<Record<string, Asked>> = {
  owner: { path: '/v1/status', headers: ownersHeaders },
  probe: { path: '/healthz' },
  guest: { path: '/v1/status', localAddress: '127.0.0.2' },
  [twin]: { path: '/v1/status' },
};

/** Runs `use` beside a bootstrap node that has these `--http-limits`. `lines` grows with the node's log. */
export async function withNode<Result>(
  limits: string,
  use: (port: number, lines: readonly string[]) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-abuse-'));
  await writeLiveNetwork(folder, { settings: { control: '127.0.0.1:0', tokenFile: 'token' } });
  writeFileSync(join(folder, 'token'), token, { mode: 0o600 });
  const words = [
    fileURLToPath(new URL('../../../bin/orrery.mjs', import.meta.url)),
    'node',
    '--config',
    'bootstrap-00.yaml',
  ];
  const node = spawn(process.execPath, [...words, '--http-limits', limits], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const [closed, lines] = [once(node, 'close'), new Array<string>()];
  try {
    const port = await new Promise<number>((done, failed) => {
      createInterface(node.stderr)
        .on('close', () => failed(new Error(`the node ended: ${lines.join('\n')}`)))
        .on('line', (line) => {
          lines.push(line);
          const [, found] = /metrics at http:\/\/127\.0\.0\.1:(\d+)/u.exec(line) ?? [];
          if (found !== undefined) done(Number(found));
        });
    });
    return await use(port, lines);
  } finally {
    node.kill('SIGTERM');
    await closed;
    rmSync(folder, { recursive: true });
  }
}

/** Runs `use` while another process puts the load on the node. */
export async function underLoad<Result>(load: string, port: number, use: () => Promise<Result>): Promise<Result> {
  const target = JSON.stringify({ port, open: '/v1/status', guarded: '/v1/training' });
  const child = fork(new URL('./load-process.ts', import.meta.url), [load, target], { execArgv: [] });
  const exited = once(child, 'exit');
  try {
    await Promise.race([
      once(child, 'message'),
      exited.then(() => Promise.reject(new Error(`the load "${load}" ended`))),
    ]);
    return await use();
  } finally {
    child.kill('SIGTERM');
    await exited;
  }
}

/**
 * For each honest caller, the latencies in ms of those of its `count` requests that were served. They are sent at a
 * fixed pace.
 */
export async function servedLatencies(
  port: number,
  count: number,
  withinMs: number,
): Promise<ReadonlyMap<string, number[]>> {
  const served = new Map(Object.keys(honest).map((who) => [who, new Array<number>()]));
  const asking: Promise<void>[] = [];
  for (let round = 0; round < count; round += 1) {
    asking.push(
      ...Object.entries(honest).map(async ([who, asked]) => {
        const beganMs = performance.now();
        const { status } = await askOnce(port, { ...asked, signal: AbortSignal.timeout(withinMs) });
        if (status === 200) served.get(who)!.push(performance.now() - beganMs);
      }),
    );
    await sleep(roundMs);
  }
  await Promise.all(asking);
  return served;
}

function figuresOf(what: string, served: ReadonlyMap<string, number[]>): Figure[] {
  return [...served].flatMap(([who, ms]) => [
    {
      name: 'http-abuse',
      what: `${what}, ${who}, served`,
      unit: '%',
      digits: 0,
      spread: spreadOf([(100 * ms.length) / rounds]),
    },
    ...(ms.length === 0
      ? []
      : [{ name: 'http-abuse', what: `${what}, ${who}, latency`, unit: 'ms', digits: 1, spread: spreadOf(ms) }]),
  ]);
}

export async function abuseFigures(): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const limits of firstIfTiny(['standard', 'off'])) {
    await withNode(limits, async (port) => {
      const measure = (): ReturnType<typeof servedLatencies> => servedLatencies(port, rounds, deadlineMs);
      await measure(); // The node finishes its start, and the compiler warms up.
      figures.push(...figuresOf(`${limits}, no load`, await measure()));
      for (const load of firstIfTiny(Object.keys(loads))) {
        figures.push(...figuresOf(`${limits}, ${load}`, await underLoad(load, port, measure)));
      }
    });
  }
  return figures;
}
