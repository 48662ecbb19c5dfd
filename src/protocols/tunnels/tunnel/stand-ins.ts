/** A run dials no real address. A gateway plays each real route, so that faults and adversaries can strike it alone. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { CastStandIns } from '../../../authoring/protocols/sections/placed-sections.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { findRouteProblems, isRealRoute, type Route, type TunnelOptions } from './options.ts';

/** Gives each real route without a `standIn` a new gateway, numbered after those of the file. */
export const castGateways: CastStandIns = (section, nodes) => {
  const { routes: written } = section as TunnelOptions;
  checkKeys(written);
  const hasEnds = [nodes['tunnel-client'], nodes['tunnel-server']].some((indices = []) => indices.length > 0);
  if (!hasEnds || !written.some(isRealRoute)) return undefined;

  const indices = nodes['gateway'] ?? [];
  const gateways = indices.map((index) => makeNodeId('gateway', index));
  let nextIndex = Math.max(-1, ...indices) + 1;
  const added: string[] = [];
  const routes = written.map((route): Route => {
    if (!isRealRoute(route) || route.standIn !== undefined) return route;
    const standIn = makeNodeId('gateway', nextIndex++);
    gateways.push(standIn);
    added.push(`${standIn} plays the route ${route.name}`);
    return { ...route, standIn };
  });
  checkStandIns(routes, gateways);

  return {
    nodes: routes.flatMap(({ standIn }) => standIn ?? []),
    inRun: { ...section, routes },
    deployed: { ...section, routes: routes.map(({ standIn: _standIn, ...route }) => route) },
    notes: added.length === 0 ? [] : [`A run dials no real address: ${added.join(', ')}.`],
  };
};

/** Refuses the keys of real routes where they could have no effect. */
function checkKeys(routes: readonly Route[]): void {
  for (const [index, route] of routes.entries()) {
    const key = ['standIn', 'shaping', 'looksLike'].find((name) => name in route);
    if (key === undefined || isRealRoute(route)) continue;
    const message = `the route "${route.name}" has no real address: give it one, or remove ${key}`;
    throw new SectionRefused(message, ['routes', String(index), key]);
  }

  const looksLikeProblem = findRouteProblems(routes).find(({ key }) => key === 'looksLike');
  if (looksLikeProblem !== undefined) {
    throw new SectionRefused(looksLikeProblem.message, [
      'routes',
      String(looksLikeProblem.index),
      looksLikeProblem.key,
    ]);
  }
}

/** A deployment lacks the stand-ins, so no other route may depend on one. */
function checkStandIns(routes: readonly Route[], gateways: readonly NodeId[]): void {
  for (const [index, route] of routes.entries()) {
    const refusal = (words: string): SectionRefused =>
      new SectionRefused(`the route "${route.name}" ${words}`, ['routes', String(index)]);
    const { standIn, address = gateways[index] } = route;
    if (standIn !== undefined && !gateways.includes(standIn)) {
      throw refusal(`has the standIn ${standIn}, which is no gateway of this scenario: remove it, and one is added`);
    }

    const gateway = standIn ?? address;
    const played = routes.find((other) => other !== route && gateway !== undefined && other.standIn === gateway);
    if (played !== undefined) {
      throw refusal(`has no gateway, because ${gateway} plays "${played.name}": give it one of its own`);
    }
  }
}
