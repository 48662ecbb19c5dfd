/** The list of actors/systems.ts, before any role is loaded. needed-systems.ts loads those that a scenario names. */
import { asynchronousOutline } from '../actors/asynchronous/outline.ts';
import { chainOutline } from '../actors/chain/outline.ts';
import { gossipOutline } from '../actors/gossip/outline.ts';
import { inferenceOutline } from '../actors/inference/outline.ts';
import { learningOutline } from '../actors/learning/outline.ts';
import { marketOutline } from '../actors/market/outline.ts';
import { meshOutline } from '../actors/mesh/outline.ts';
import { mixnetOutline } from '../actors/mixnet/outline.ts';
import { peersOutline } from '../actors/peers/outline.ts';
import { swarmOutline } from '../actors/swarm/outline.ts';
import type { SystemOutline } from '../actors/system.ts';
import { tunnelsOutline } from '../actors/tunnels/outline.ts';
import type { OpenProvenance } from '../protocols/provenance.ts';
import type { UnloadedSystem } from './needed-systems.ts';

function onDemand(outline: SystemOutline, roleNames: string[], load: UnloadedSystem['load']): UnloadedSystem {
  return { ...outline, roles: [], roleNames, load };
}

export const systemsOnDemand: readonly UnloadedSystem[] = [
  onDemand(
    learningOutline,
    ['aggregator', 'bootstrap', 'client', 'worker'],
    async () => (await import('../actors/learning/system.ts')).learning,
  ),
  onDemand(gossipOutline, ['gossiper'], async () => (await import('../actors/gossip/system.ts')).gossip),
  onDemand(peersOutline, ['peer', 'proxy'], async () => (await import('../actors/peers/system.ts')).peers),
  onDemand(
    chainOutline,
    ['validator', 'light-client', 'sponsor', 'contributor'],
    async () => (await import('../actors/chain/system.ts')).chain,
  ),
  onDemand(
    marketOutline,
    ['requester', 'provider', 'auditor', 'marketplace'],
    async () => (await import('../actors/market/system.ts')).market,
  ),
  onDemand(
    tunnelsOutline,
    ['tunnel-client', 'tunnel-server', 'gateway'],
    async () => (await import('../actors/tunnels/system.ts')).tunnels,
  ),
  onDemand(
    mixnetOutline,
    ['mix', 'mix-client', 'mix-directory', 'mix-observer'],
    async () => (await import('../actors/mixnet/system.ts')).mixnet,
  ),
  onDemand(meshOutline, ['phone'], async () => (await import('../actors/mesh/system.ts')).mesh),
  onDemand(
    asynchronousOutline,
    ['parameter-server', 'async-worker'],
    async () => (await import('../actors/asynchronous/system.ts')).asynchronous,
  ),
  onDemand(
    swarmOutline,
    ['swarm-peer', 'gossip-learner'],
    async () => (await import('../actors/swarm/system.ts')).swarm,
  ),
  onDemand(
    inferenceOutline,
    ['layer-server', 'inference-client'],
    async () => (await import('../actors/inference/system.ts')).inference,
  ),
];

/** Loads the code that compares a deployed node with its records; undefined for a role that keeps no model. */
export async function provenanceOf(role: string): Promise<OpenProvenance | undefined> {
  const isFederated = role === 'aggregator' || role === 'worker';
  if (!isFederated && !['parameter-server', 'async-worker', 'swarm-peer', 'gossip-learner'].includes(role))
    return undefined;
  const { openFederated, openLearner } = await import('../protocols/learning/training/restart.ts');
  return isFederated ? openFederated : openLearner;
}
