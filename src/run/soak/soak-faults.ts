/**
 * Draws the faults of a soak from its seed.
 *
 * Unlike those of `chaos`, they come at a steady rate and one at a time, so that every part of the soak is as hard as
 * every other and the parts can be compared. The machine of each role's first node is never killed, because a restart would hide
 * its leaks.
 */
import type { Fault, FaultEffect, Selection } from '../../faults/faults.ts';
import { childKey, seedKey } from '../../kernel/draws.ts';
import { makeNodeId, type NodeId } from '../../kernel/ids.ts';
import { MachineRoutes } from '../../kernel/network/machines.ts';
import type { Micros } from '../../kernel/time.ts';
import { ChaosDraws } from '../../scenario/chaos/draw.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';

/** A longer soak has its faults further apart, so that its stored scenario stays within the limits of a scenario. */
const faultsMax = 1_000;

/** Long enough for peers to give up a silent connection. */
const lastingUsMax: Micros = 30_000_000;

interface Strike {
  readonly who: Selection;
  readonly rest: Selection;
  readonly forUs: Micros;
  readonly hasStreams: boolean;
}

interface SoakKind {
  readonly name: string;
  readonly needs?: 'a node to kill' | 'a peer';
  readonly effect: (strike: Strike) => FaultEffect;
}

const kinds: readonly SoakKind[] = [
  { name: 'kill', needs: 'a node to kill', effect: ({ who, forUs }) => ({ kind: 'kill', who, restartAfterUs: forUs }) },
  {
    name: 'power-off',
    needs: 'a node to kill',
    effect: ({ who, forUs }) => ({ kind: 'powerOff', who, restartAfterUs: forUs }),
  },
  { name: 'pause', effect: ({ who, forUs }) => ({ kind: 'pause', who, forUs }) },
  {
    name: 'partition',
    needs: 'a peer',
    effect: ({ who, rest, forUs }) => ({ kind: 'partition', sides: [who, rest], forUs }),
  },
  { name: 'gate', needs: 'a peer', effect: ({ who, rest, forUs }) => ({ kind: 'gate', from: who, to: rest, forUs }) },
  {
    name: 'bad-link',
    needs: 'a peer',
    effect: ({ who, rest, forUs, hasStreams }) => ({
      kind: 'link',
      from: who,
      to: rest,
      link: { loss: 0.2, ...(hasStreams ? { break: 0.1 } : {}) },
      forUs,
    }),
  },
  { name: 'full-disk', effect: ({ who, forUs }) => ({ kind: 'disk', who, disk: { full: true }, forUs }) },
];

/**
 * One fault in each period of `everyUs`. The last period is calm, so that the network can recover before it is judged.
 */
export function drawSoakFaults(
  scenario: ResolvedScenario,
  { protocols }: Registry,
  durationUs: Micros,
  everyUs: Micros,
): Fault[] {
  const { name, seed, salt, nodes: cast } = scenario;
  const hasStreams = [...protocols.values()].some(({ transport }) => transport === 'stream');
  const draws = new ChaosDraws(childKey(seedKey(seed, salt), `soak ${name}`));
  const roles = Object.entries(cast).map(([role, indices]) => indices.map((index) => makeNodeId(role, index)));
  const ways = new MachineRoutes(scenario);
  const spared = new Set(ways.withMates(roles.flatMap((nodes) => nodes.slice(0, 1))));
  const all = roles.flat();
  const mortal = all.filter((node) => !spared.has(node));
  const hasPeers = all.some((node) => !ways.areTogether(node, all[0]!));
  const possible = kinds.filter(
    ({ needs }) => needs === undefined || (needs === 'a peer' ? hasPeers : mortal.length > 0),
  );
  const periodMs = Math.ceil(Math.max(everyUs, durationUs / faultsMax) / 1_000);
  const longestMs = Math.min(lastingUsMax / 1_000, Math.ceil(periodMs / 3));
  const chosen = (nodes: readonly NodeId[]): Selection => ({ kind: 'nodes', nodes });
  return Array.from({ length: Math.max(0, Math.floor(durationUs / 1_000 / periodMs) - 1) }, (_, period): Fault => {
    const kind = draws.pick(`${period} kind`, possible);
    const victim = draws.pick(`${period} victim`, kind.needs === 'a node to kill' ? mortal : all);
    const atUs =
      (period * periodMs + draws.between(`${period} at`, Math.ceil(periodMs / 6), Math.ceil(periodMs / 2))) * 1_000;
    const forUs = draws.between(`${period} for`, Math.ceil(longestMs / 15), longestMs) * 1_000;
    const effect = kind.effect({
      who: chosen([victim]),
      rest: chosen(all.filter((node) => !ways.areTogether(node, victim))),
      forUs,
      hasStreams,
    });
    return { id: `soak-${kind.name}-${period + 1}`, drawn: true, trigger: { kind: 'time', atUs }, effect };
  });
}
