/**
 * Committees in which a minority has broken disks, and how long the sound majority went without a leader.
 *
 * From a seed follow the size of the committee, its network, whose disks break (up to as many as it survives), how and
 * when, and whether these members restart meanwhile. All other members are sound and hear each other.
 */
import type { Environment } from '../../../src/faults/environment.ts';
import type { DiskFault, Fault, FaultEffect, Trigger } from '../../../src/faults/faults.ts';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import type { Micros } from '../../../src/kernel/time.ts';
import { survives } from '../../../src/protocols/raft/rules.ts';
import { inRound, theLeader } from '../learning/training-stories.ts';
import { simulate, wideArea, type Simulated, type Simulation } from '../simulations/simulate.ts';
import { Draws, only } from './chaos-draws.ts';

/** The first fault of a member begins in one of these rounds; what is broken for good stays so until the run ends. */
const roundsMax = 20;
const runUsMax = 120_000_000;

export interface BrokenDisks {
  readonly environment: Environment;
  readonly members: readonly NodeId[];
  readonly faults: readonly Fault[];
}

export function brokenDisks(seed: number): BrokenDisks {
  const draws = new Draws(seed);
  const count = draws.pick('members', [3, 5]);
  const members = Array.from({ length: count }, (_, place) => makeNodeId('aggregator', place));
  const many = draws.between('broken', 1, survives(count) + 1);
  const order = members.toSorted(
    (a, b) => draws.between(`place of ${a}`, 0, 1e6) - draws.between(`place of ${b}`, 0, 1e6),
  );
  const broken = order.slice(0, many);
  const latency = draws.pick('latency', [wideArea.network.latency, { kind: 'constant', valueUs: 500 } as const]);
  const faults = draws.chance('leaders', 0.5)
    ? leaderFaultsOf(draws, many)
    : broken.flatMap((node) => faultsOf(draws, node));
  return { environment: { ...wideArea, network: { ...wideArea.network, latency } }, members, faults };
}

function diskFaultOf(draws: Draws, name: string): DiskFault {
  return draws.pick<DiskFault>(`${name} disk`, [
    { stall: true },
    { full: true },
    { slowFactor: draws.between(`${name} factor`, 10, 3_000) },
    { full: true, slowFactor: 100 },
  ]);
}

const drawnFault = (trigger: Trigger, effect: FaultEffect, id: string): Fault => ({ id, drawn: true, trigger, effect });

/** One leader after the other has a broken disk from then on. */
function leaderFaultsOf(draws: Draws, many: number): Fault[] {
  return Array.from({ length: many }, (_, turn) => {
    const moment = inRound(
      draws.between(`leader ${turn}`, 1, roundsMax),
      draws.between(`leader ${turn} offset`, 0, 30_000),
    );
    const disk = diskFaultOf(draws, `leader ${turn}`);
    return drawnFault(moment, { kind: 'disk', who: theLeader, disk, forUs: runUsMax }, `leader-${turn}`);
  });
}

/** One to three faults of a member's disk, one after another, the last perhaps for good; and perhaps restarts. */
function faultsOf(draws: Draws, node: NodeId): Fault[] {
  const faults: Fault[] = [];
  const round = draws.between(`${node} round`, 1, roundsMax);
  let sinceUs = draws.between(`${node} breaks`, 0, 30_000);
  const last = draws.between(`${node} faults`, 0, 3);
  for (let turn = 0; turn <= last; turn += 1) {
    const name = `${node}-${turn}`;
    const disk = diskFaultOf(draws, name);
    const forUs = draws.between(`${name} for`, 200_000, 8_000_000);
    const forGood = turn === last && draws.chance(`${name} for good`, 0.7);
    faults.push(
      drawnFault(
        inRound(round, sinceUs),
        { kind: 'disk', who: only(node), disk, forUs: forGood ? runUsMax : forUs },
        name,
      ),
    );
    if (draws.chance(`${name} restarts`, 0.4)) {
      const restartAfterUs = draws.between(`${name} down`, 10_000, 3_000_000);
      const crash = inRound(round, sinceUs + draws.between(`${name} crash`, 0, forUs));
      faults.push(drawnFault(crash, { kind: 'kill', who: only(node), restartAfterUs }, `${name}-restart`));
    }
    sinceUs += forUs + draws.between(`${name} gap`, 0, 2_000_000);
  }
  return faults;
}

/** So long a sound majority may be without a leader: ten election time-outs. */
const leaderlessUsMax = 8_000_000;

/** What a run on the broken disks of a seed lacks: a leader for too long, or something of a whole training. */
export function shortcomingsOnBrokenDisks(
  seed: number,
  roles: NonNullable<Simulation['roles']> = [],
): readonly string[] {
  const { members, faults, environment } = brokenDisks(seed);
  const run = simulate({
    seed,
    faults,
    roles,
    environment,
    counts: { bootstrap: 1, aggregator: members.length, worker: 4, client: 1 },
    sections: { training: { rounds: roundsMax, dimensions: 16, quorum: '50%' } },
    phrases: ['training finished'],
    virtualTimeMaxUs: runUsMax,
  });
  const found = run.summary.findings.map(({ class: kind, message }) => `${kind}: ${message}`);
  if (run.end.kind !== 'done' || run.end.why !== 'concluded') found.push(`the run ended by ${JSON.stringify(run.end)}`);
  const leaderlessUs = longestWithoutLeaderUs(run);
  if (leaderlessUs > leaderlessUsMax) found.push(`no member led for ${leaderlessUs} µs`);
  return found;
}

/** The longest time during which no member led, from the first moment to the end of the run. */
function longestWithoutLeaderUs(run: Simulated): Micros {
  let longest = 0;
  let sinceUs = 0;
  let leader: NodeId | null = null;
  for (const { kind, at, node } of run.observations) {
    if (kind === 'leader-elected') {
      if (leader === null) longest = Math.max(longest, at - sinceUs);
      leader = node;
    } else if (node === leader && (kind === 'leader-stepped-down' || kind === 'world-killed')) {
      leader = null;
      sinceUs = at;
    }
  }
  return leader === null ? Math.max(longest, run.virtualUs - sinceUs) : longest;
}
