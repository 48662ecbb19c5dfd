/**
 * What a mix spends on a Sphinx packet, without input and output: against its scalar multiplications by processor time,
 * and in packets a second by the clock, on one thread and on two, beside the rate of two threads that only multiply.
 * Each packet is new to the library, so that no imported key is used again.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Worker, isMainThread, parentPort, workerData } from 'node:worker_threads';
import type { Primitives } from '../../src/crypto/primitives.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { primitivesSodium } from '../../src/platform/sodium.ts';
import { geometryOf, type SphinxFormat } from '../../src/protocols/mixnet/sphinx/geometry.ts';
import { unwrap, wrap } from '../../src/protocols/mixnet/sphinx/packet.ts';
import type { Figure } from './figure.ts';
import { bySize, sizeFlags } from './size.ts';
import { spreadOf } from './spread.ts';

interface Case {
  readonly format: SphinxFormat;
  readonly library: 'sodium-native' | 'node:crypto';
}

const libraries: Readonly<Record<Case['library'], Primitives | undefined>> = {
  'sodium-native': primitivesSodium(),
  'node:crypto': primitivesNode,
};
const random = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const warmUpCalls = bySize(3_000, 1);
const spanMs = bySize(500, 10);
const measuredUsMin = bySize(120_000, 1);

type Task = 'wrap' | 'unwrap' | 'multiply';

function workOf({ format, library }: Case): Readonly<Record<Task, () => unknown>> {
  const primitives = libraries[library]!;
  const geometry = geometryOf({ format, hops: 5, payloadBytes: 1_024 });
  const secret = random(32);
  const path = [secret, random(32), random(32), random(32), random(32)].map((one) => ({
    id: random(32),
    publicKey: primitives.publicKey(one),
    delay: 50,
  }));
  const payload = random(geometry.payloadBytes);
  const wrapOne = (): Uint8Array => wrap(primitives, geometry, path, payload, random);
  const packets = Array.from({ length: bySize(64, 2) }, wrapOne);
  let turn = 0;
  const work = {
    wrap: wrapOne,
    unwrap: (): unknown => unwrap(primitives, geometry, secret, packets[(turn += 1) % packets.length]!),
    // The same arrays each time: node:crypto imports them once, and only multiplies.
    multiply: (): unknown => primitives.agree(secret, path[1]!.publicKey),
  };
  for (let call = 0; call < warmUpCalls; call += 1) work.unwrap();
  return work;
}

/** The processor time of this thread for one call. */
function microseconds(work: () => unknown): number {
  const batch = 50;
  const before = process.threadCpuUsage();
  for (let calls = batch; ; calls += batch) {
    for (let call = 0; call < batch; call += 1) work();
    const { user, system } = process.threadCpuUsage(before);
    if (user + system >= measuredUsMin) return (user + system) / calls;
  }
}

function callsPerSecond(work: () => unknown): number {
  const start = performance.now();
  let calls = 0;
  for (; performance.now() - start < spanMs; calls += 1) work();
  return (1_000 * calls) / (performance.now() - start);
}

async function rateOf(task: Task, workers: readonly Worker[]): Promise<number> {
  const answers = workers.map((worker) => once(worker, 'message'));
  for (const worker of workers) worker.postMessage(task, []);
  return (await Promise.all(answers)).reduce((sum, [rate]) => sum + Number(rate), 0);
}

async function figuresOf(one: Case, repeat: number): Promise<Figure[]> {
  const work = workOf(one);
  const multiplications = one.format === 'nike' ? 2 : 1;
  const workers = [0, 1].map(() => new Worker(new URL(import.meta.url), { workerData: one, argv: [...sizeFlags] }));
  const runs: Record<'time' | 'ratio' | 'wrap' | 'one' | 'two' | 'allowed', number>[] = [];
  await rateOf('unwrap', workers);
  while (runs.length < repeat) {
    const time = microseconds(work.unwrap);
    const ratio = time / (multiplications * microseconds(work.multiply));
    runs.push({
      time,
      ratio,
      wrap: microseconds(work.wrap),
      one: await rateOf('unwrap', workers.slice(0, 1)),
      two: await rateOf('unwrap', workers),
      allowed: (await rateOf('multiply', workers)) / multiplications,
    });
  }
  await Promise.all(workers.map((worker) => worker.terminate()));
  const figure = (key: keyof (typeof runs)[number], what: string, unit: string, digits: number): Figure => ({
    name: 'sphinx',
    what: `${one.format} with ${one.library}, ${what}`,
    unit,
    digits,
    spread: spreadOf(runs.map((run) => run[key])),
  });
  return [
    figure('time', 'an unwrap', 'µs', 1),
    figure('ratio', 'an unwrap against its scalar multiplications', '×', 2),
    figure('one', 'one thread', 'packets/s', 0),
    figure('two', 'two threads', 'packets/s', 0),
    figure('allowed', 'two threads, scalar multiplications alone', 'packets/s', 0),
    figure('wrap', 'wrapping 5 hops', 'µs', 0),
  ];
}

export async function sphinxFigures(repeat: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const format of ['nike', 'kem'] as const) {
    for (const library of ['sodium-native', 'node:crypto'] as const) {
      if (libraries[library] !== undefined) figures.push(...(await figuresOf({ format, library }, repeat)));
    }
  }
  return figures;
}

if (!isMainThread && import.meta.main) {
  const work = workOf(workerData as Case);
  parentPort?.on('message', (task: Task) => parentPort?.postMessage(callsPerSecond(work[task]), []));
}
