/**
 * Supervises a soak: runs networks side by side, each node in a process of its own, and appends samples to the soak's
 * folder.
 *
 * It keeps no history in memory and judges nothing; judge-soak.ts reads the files.
 */
import { appendFileSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Micros } from '../../kernel/time.ts';
import { runClock } from '../../live/service/network/live-network.ts';
import { nodeIdsOf } from '../../live/service/network/roster.ts';
import { forkOwn, ownModule } from '../../platform/own-processes.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { version } from '../../platform/version.ts';
import { codeId, ownCodeId } from '../../scenario/identity.ts';
import { roleFilesOf } from '../../scenario/roles/role-files.ts';
import { reservePorts } from '../live/ports.ts';
import { processVitals } from '../live/vitals.ts';
import type { StoredScenario } from '../stored-scenario.ts';
import type { ReferenceAnswer } from './reference-process.ts';
import { networkFolder, soakFiles, type SoakLine, type SoakPlan } from './soak-files.ts';
import { SoakedNetwork } from './soaked-network.ts';

export interface SoakRequest {
  /** Their scenarios have the drawn faults already. */
  readonly networks: readonly (StoredScenario & { readonly work: readonly string[] })[];
  readonly seed: number;
  readonly durationUs: Micros;
  /** New or empty. */
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Gets each line after it was written. */
  readonly onLine: (line: SoakLine) => void;
}

/** Each node is sampled this often in a soak of any duration, so that files and judging stay small. */
const samplesPerNode = 480;

/**
 * The least time between two samples, so that measuring does not load the machine. A short soak of many nodes has fewer
 * samples.
 */
const turnUsMin = 60_000;

/** A full collection costs too much for every sample. */
const samplesPerCollection = 8;

/** The reference is probed once for this many nodes, so that it meets the same load as they do. */
const nodesPerReference = 8;

/** Resolves when the soak is over and its processes have left. Throws `FolderRefused` or `SectionRefused`. */
export async function runSoak(request: SoakRequest): Promise<void> {
  const { folder, signal } = request;
  const originNs = process.hrtime.bigint();
  const now = runClock(originNs);
  const samples = join(folder, soakFiles.samples);
  const write = (line: SoakLine): void => {
    orRefuse('write', samples, () => appendFileSync(samples, `${JSON.stringify(line)}\n`));
    request.onLine(line);
  };
  writePlan(request);
  const counts = request.networks.map(({ scenario }) => nodeIdsOf(scenario.nodes).length);
  const reservation = await reservePorts(counts.reduce((sum, count) => sum + count, 0));
  const ports = [...reservation.ports];
  const running = new Set<SoakedNetwork>();
  const all: SoakedNetwork[] = [];
  try {
    for (const [index, one] of request.networks.entries()) {
      const place = networkFolder(folder, one.scenario.name);
      all.push(new SoakedNetwork({ ...one, folder: place, ports: ports.splice(0, counts[index]), originNs, write }));
    }
    for (const network of all) {
      if (signal.aborted) break;
      running.add(network);
      void network.injector.ended.then((end) => {
        if (signal.aborted || !running.delete(network)) return;
        const { node = '', words = '' } = end.kind === 'crashed' ? end : {};
        const how = end.kind === 'crashed' ? end.kind : 'concluded';
        write({ kind: 'network-ended', at: now(), network: network.name, how, node, words });
        return network.close();
      });
      await network.start();
    }
    write({ kind: 'begun', at: now() });
    for (const network of running) network.injector.begin();
    await sample(running, request, now, write);
    write({
      kind: 'ended',
      at: now(),
      how: signal.aborted ? 'interrupted' : running.size === 0 ? 'no network left' : 'time',
    });
  } finally {
    running.clear();
    await Promise.all(all.map((network) => network.close())).finally(() => reservation.release());
  }
}

function writePlan({ folder, networks, seed, durationUs }: SoakRequest): void {
  orRefuse('make', folder, () => mkdirSync(folder, { recursive: true }));
  if (readdirSync(folder).length > 0) {
    throw new FolderRefused(`${folder} is not empty: delete it, or name another with --out`, folder);
  }
  const plan: SoakPlan = {
    format: 1,
    orrery: version(),
    seed,
    durationUs,
    code: codeId(),
    startedAt: new Date().toISOString(),
    networks: networks.map(({ scenario, file, work }) => ({
      name: scenario.name,
      work,
      ownCode: roleFilesOf(scenario, file).map(ownCodeId),
    })),
  };
  orRefuse('write', folder, () => writeFileSync(join(folder, soakFiles.plan), `${JSON.stringify(plan, null, 2)}\n`));
}

/**
 * Samples the nodes in turn, spread over each period so that probes do not wait for each other, until the soak is over.
 */
async function sample(
  running: ReadonlySet<SoakedNetwork>,
  { durationUs, signal }: SoakRequest,
  now: () => Micros,
  write: (line: SoakLine) => void,
): Promise<void> {
  const entry = ownModule('./reference-process', import.meta.url);
  const reference = forkOwn(entry, [], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
  reference.on('error', () => {}); // Without its samples, latencies are judged as inconclusive.
  reference.on('message', ({ probeNs, stepNs }: ReferenceAnswer) =>
    write({ kind: 'reference', at: now(), probeUs: Math.round(probeNs / 1_000), stepUs: Math.round(stepNs / 1_000) }),
  );
  const turns = [...running]
    .flatMap((network) => network.nodes.map((node) => ({ network, node })))
    .flatMap(({ network, node }, index): ((round: number) => void)[] => [
      (round) => running.has(network) && network.measure(node, (round + index) % samplesPerCollection === 0),
      ...(index % nodesPerReference === 0 ? [() => void reference.send({ askedNs: process.hrtime.bigint() })] : []),
    ]);
  turns.push((round) => write({ kind: 'supervisor', at: now(), ...processVitals(round % samplesPerCollection === 0) }));
  const turnUs = Math.max(turnUsMin, durationUs / samplesPerNode / turns.length);
  const begunAt = now();
  try {
    for (let turn = 0; running.size > 0 && now() < begunAt + durationUs; turn += 1) {
      // After a delay it catches up at no more than twice the usual rate.
      await sleep(Math.max(turnUs / 2, begunAt + (turn + 1) * turnUs - now()) / 1_000, undefined, { signal });
      turns[turn % turns.length]!(Math.floor(turn / turns.length));
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    reference.removeAllListeners('message').kill();
  }
}
