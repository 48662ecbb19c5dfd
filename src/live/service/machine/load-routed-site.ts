/**
 * Loads a site that has joined by an invitation with a route, and so sends its frames over a carrier
 * (host/carriage/carriage.ts). The carrier's node on the site's machine is its *mate*.
 *
 * The site's folder has the layout of a node without a carrier, so the site can join again with or without one. The
 * carrier's files follow from the site's key, roster and route, and need no backup.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { secretOfMate } from '../../../authoring/protocols/roster/invitation.ts';
import { routeFileOf } from '../../../authoring/protocols/roster/route.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { loadRoute, readRoute } from '../../../scenario/machines/route-scenario.ts';
import { openIdentity } from '../../node/storage/identity.ts';
import { carrierFolderName } from '../../node/storage/node-folder.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import type { LoadedScenario } from '../data/node-needs.ts';
import type { Membership } from '../membership/membership.ts';
import type { LoadMember, MachineLoaded } from '../supervisor/member.ts';

interface RoutedSite {
  readonly configuration: NodeConfiguration;
  readonly membership: Membership;
  readonly mate: NodeId;
  readonly scenario: LoadedScenario | undefined;
}

/** Loads a site and its carrier as the two members of one machine. Throws `NodeFolderRefused`. */
export async function loadRoutedSite(site: RoutedSite, loadMember: LoadMember): Promise<MachineLoaded> {
  const { configuration, membership, mate, scenario } = site;
  const { id: node, data, roster, journal } = configuration;
  const secret = secretOfMate(openIdentity(data, { publicKey: membership.keyOf(node)! }, { hasLived: true }), mate);
  const read = await readRoute(roster);
  if (read.kind === 'refused') return read;

  const folder = join(data, carrierFolderName);
  orRefuse('make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
  const { registrar } = membership;
  const routed = await loadRoute(read.route, { node, mate, registrar, source: routeFileOf(roster), folder });
  if (routed.kind === 'refused') return routed;

  const passenger = await loadMember(configuration, scenario, routed);
  if (passenger.kind === 'refused') return passenger;

  const { site: _site, policy: _policy, epsilonMax: _limit, masks: _masks, ...common } = configuration;
  const carrierSettings = { id: mate, data: join(folder, mate), listen: [], announce: [], start: 'now' } as const;
  // A carrier's journal would hold each piece twice.
  const carrier = await loadMember(
    { ...common, ...carrierSettings, journal: journal === 'write' ? 'off' : journal },
    routed,
  );
  if (carrier.kind === 'refused') return carrier;

  const withKey = { ...carrier.member, loaded: { ...carrier.member.loaded, secret, notes: [] } };
  const members = inIdOrder([node, mate]).map((id) => (id === node ? passenger.member : withKey));
  return { kind: 'loaded', machine: { members, carriers: new Set([mate]) } };
}
