/** The systems before any role is loaded. needed-systems.ts loads those that a scenario names. */
// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.
import { learningOutline } from '../actors/learning/outline.ts';
import { gossipOutline } from '../actors/gossip/outline.ts';
import { peersOutline } from '../actors/peers/outline.ts';
import { chainOutline } from '../actors/chain/outline.ts';
import { marketOutline } from '../actors/market/outline.ts';
import { tunnelsOutline } from '../actors/tunnels/outline.ts';
import { mixnetOutline } from '../actors/mixnet/outline.ts';
import { meshOutline } from '../actors/mesh/outline.ts';
import { asynchronousOutline } from '../actors/asynchronous/outline.ts';
import { swarmOutline } from '../actors/swarm/outline.ts';
import { inferenceOutline } from '../actors/inference/outline.ts';
import { flowerOutline } from '../actors/flower/outline.ts';
import type { OpenProvenance } from '../authoring/protocols/results/provenance.ts';
import type { UnloadedSystem } from './needed-systems.ts';

export const systemsOnDemand: readonly UnloadedSystem[] = [
  {
    ...learningOutline,
    roles: [],
    roleNames: ['aggregator', 'bootstrap', 'client', 'worker'],
    load: async () => (await import('../actors/learning/system.ts')).learning,
  },
  {
    ...gossipOutline,
    roles: [],
    roleNames: ['gossiper'],
    load: async () => (await import('../actors/gossip/system.ts')).gossip,
  },
  {
    ...peersOutline,
    roles: [],
    roleNames: ['peer', 'proxy'],
    load: async () => (await import('../actors/peers/system.ts')).peers,
  },
  {
    ...chainOutline,
    roles: [],
    roleNames: ['validator', 'light-client', 'sponsor', 'contributor'],
    load: async () => (await import('../actors/chain/system.ts')).chain,
  },
  {
    ...marketOutline,
    roles: [],
    roleNames: ['requester', 'provider', 'auditor', 'owner', 'marketplace'],
    load: async () => (await import('../actors/market/system.ts')).market,
  },
  {
    ...tunnelsOutline,
    roles: [],
    roleNames: ['tunnel-client', 'tunnel-server', 'gateway'],
    load: async () => (await import('../actors/tunnels/system.ts')).tunnels,
  },
  {
    ...mixnetOutline,
    roles: [],
    roleNames: ['mix', 'mix-client', 'mix-directory', 'mix-observer'],
    load: async () => (await import('../actors/mixnet/system.ts')).mixnet,
  },
  {
    ...meshOutline,
    roles: [],
    roleNames: ['phone'],
    load: async () => (await import('../actors/mesh/system.ts')).mesh,
  },
  {
    ...asynchronousOutline,
    roles: [],
    roleNames: ['parameter-server', 'async-worker'],
    load: async () => (await import('../actors/asynchronous/system.ts')).asynchronous,
  },
  {
    ...swarmOutline,
    roles: [],
    roleNames: ['swarm-peer', 'gossip-learner'],
    load: async () => (await import('../actors/swarm/system.ts')).swarm,
  },
  {
    ...inferenceOutline,
    roles: [],
    roleNames: ['layer-server', 'inference-client'],
    load: async () => (await import('../actors/inference/system.ts')).inference,
  },
  {
    ...flowerOutline,
    roles: [],
    roleNames: ['superlink', 'supernode'],
    load: async () => (await import('../actors/flower/system.ts')).flower,
  },
];

const provenanceModules = new Map<string, () => Promise<{ provenance: Readonly<Record<string, OpenProvenance>> }>>([
  ['aggregator', () => import('../actors/learning/provenance.ts')],
  ['worker', () => import('../actors/learning/provenance.ts')],
  ['parameter-server', () => import('../actors/asynchronous/provenance.ts')],
  ['async-worker', () => import('../actors/asynchronous/provenance.ts')],
  ['swarm-peer', () => import('../actors/swarm/provenance.ts')],
  ['gossip-learner', () => import('../actors/swarm/provenance.ts')],
]);

/** Loads the code that compares a deployed node with its records; undefined for a role that keeps no model. */
export async function provenanceOf(role: string): Promise<OpenProvenance | undefined> {
  const loaded = await provenanceModules.get(role)?.();
  return loaded?.provenance[role];
}
