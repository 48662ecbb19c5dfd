/**
 * `orrery deploy --invite ROLE`: signs version 1 of the roster, and writes an invitation for each node of that role.
 *
 * From then on only the running registrar signs, because two signers could give one version two contents. A repeated
 * command keeps the roster, and refuses what would change it.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  invitationFileOf,
  invitationSecondsDefault,
  formatRosterInvitation,
  invitedEntries,
  newInvitation,
  parseRosterInvitation,
  type RosterInvitation,
  type InvitationTerms,
} from '../../../authoring/protocols/roster/invitation.ts';
import { withContacts, type CarrierRoute } from '../../../authoring/protocols/roster/route.ts';
import {
  findRosterEntry,
  listFoundingPeers,
  isSignedFormat,
  matesOf,
  signedRosterText,
  signRoster,
  roleOf,
  workingRoleOf,
  type RosterEntry,
  type SignedRoster,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import { secretBytes } from '../../../crypto/identity.ts';
import { rosterEntries } from '../../../deploy/edited-files.ts';
import type { NetworkPlan } from '../../../deploy/network-plan.ts';
import { lateInviteesOf, newcomersOf } from '../../../faults/members.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { addressAt } from '../../../live/node/node-address.ts';
import { parseRosterText } from '../../../live/service/membership/roster-store.ts';
import { seedOf } from '../../../live/service/network/key-files.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { createFile } from '../../../platform/whole-file.ts';
import { planFirstRoster } from '../../../scenario/invitations/first-roster.ts';
import { besideOf, isDialled } from '../../../scenario/machines/invited-machines.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf, rosterNamesIn } from '../../../terminal/deployment-record.ts';
import type { DeployFlags } from '../../../terminal/surroundings.ts';
import type { ChosenKeys } from './deployment-keys.ts';

interface Request extends Pick<ChosenKeys, 'pemOf'> {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly flags: DeployFlags;
  /** Known once the keys are. */
  readonly route: () => CarrierRoute | undefined;
}

export interface SignedDeployment extends NonNullable<NetworkPlan['signed']> {
  /** The nodes that get their keys and folders from this command. */
  readonly ownNodes: ResolvedScenario['nodes'];
  readonly words: readonly string[];
  saveInvitations(): void;
}

/**
 * Continues the signed roster in the output folder, or begins one. Returns undefined if the roster is not to be signed.
 */
export function signedDeployment(request: Request): SignedDeployment | undefined {
  const { out } = request.flags;
  const files = rosterNamesIn(out).map((name) => join(out, name));
  const texts = files.map((file) => String(contentOf(file)));
  const signed = texts.flatMap((text, index) => {
    if (!isSignedFormat(text)) return [];
    const roster = parseRosterText(text);
    if (typeof roster !== 'string') return [roster];
    throw new CommandRefused(`${files[index]} ${roster}; replace it with the roster.json in the folder of a node`);
  });
  const [newest] = signed.sort((a, b) => b.version - a.version);
  if (newest !== undefined) return repeated(request, newest);
  if (invitedRoles(request).length > 0) {
    return first(
      request,
      texts.flatMap((text) => rosterEntries(text) ?? []),
    );
  }
  const [newcomer] = newcomersOf(request.scenario.faults);
  if (newcomer === undefined) return undefined;
  throw new CommandRefused(`${newcomer} joins the roster later, which needs a signed one: add --invite with its role`);
}

const invitedRoles = ({ scenario, flags: { invite = [] } }: Request): readonly string[] =>
  invite.length > 0 ? invite : (scenario.invite ?? []);

const nodesWhere = ({ nodes }: ResolvedScenario, isWanted: (id: NodeId) => boolean): ResolvedScenario['nodes'] =>
  Object.fromEntries(
    Object.entries(nodes).map(([role, indices]) => [
      role,
      indices.filter((index) => isWanted(makeNodeId(role, index))),
    ]),
  );

/** The targets whose files a folder has. */
function targetsIn(folder: string): DeployFlags['target'][] {
  const targets: DeployFlags['target'][] = [];
  if (existsSync(join(folder, 'compose.yaml'))) targets.push('compose');
  if (existsSync(join(folder, 'kustomization.yaml'))) targets.push('kubernetes');
  if (rosterNamesIn(folder).some((name) => name !== 'roster.json')) targets.push('systemd');
  return targets;
}

function repeated({ scenario, flags }: Request, roster: SignedRoster): SignedDeployment {
  const refuse = (change: string, advice: string): never => {
    throw new CommandRefused(`the roster in ${flags.out} is signed, and ${change}: ${advice}, or name another --out`);
  };
  // Under another target the nodes would start with empty folders, and admit used invitations again.
  const targets = targetsIn(flags.out);
  if (targets.length > 0 && !targets.includes(flags.target)) {
    refuse(`its nodes keep their data under ${targets[0]}`, `use --target ${targets[0]}`);
  }

  const ids = nodeIdsOf(scenario.nodes);
  const founders = listFoundingPeers(roster).map(({ id }) => id);
  const added = ids.find((id) => findRosterEntry(roster, id) === undefined && !lateInviteesOf(scenario).includes(id));
  if (added !== undefined) refuse(`has no ${added}`, 'keep the nodes of the scenario and use orrery node invite');
  const dropped = founders.find((id) => !ids.includes(id));
  if (dropped !== undefined) refuse(`has ${dropped}`, 'keep the nodes of the scenario and use orrery node remove');
  const ways = new MachineRoutes(scenario);
  const isCarried = (id: NodeId): boolean => {
    const { invitation, addresses } = findRosterEntry(roster, id)!;
    return matesOf(roster, id).length > 0 && (invitation !== undefined || addresses === undefined);
  };
  const moved = ids
    .filter(
      (id) =>
        findRosterEntry(roster, id) !== undefined &&
        findRosterEntry(roster, id)!.beside === undefined &&
        !lateInviteesOf(scenario).includes(id),
    )
    .find((id) => isCarried(id) !== (ways.carrierOver(id) !== undefined));
  if (moved !== undefined) {
    refuse(`has ${moved} ${isCarried(moved) ? 'with' : 'without'} a carrier`, 'keep machines and carry');
  }

  return {
    registrar: roster.registrar,
    invited: roster.nodes
      .filter(({ invitation, beside }) => invitation !== undefined && beside === undefined)
      .map(({ id }) => describeInvited(id, matesOf(roster, id), roster.roles)),
    ownNodes: nodesWhere(scenario, (id) => founders.includes(id)),
    words: ['Kept the signed roster, and wrote no invitation. orrery node invite makes further ones.'],
    saveInvitations: () => {},
    rosterText(publicKeys, placeOf) {
      for (const [id, key] of publicKeys) {
        const { publicKey, addresses = [] } = findRosterEntry(roster, id)!;
        if (publicKey !== toHex(key)) refuse(`the folder keys lacks its key of ${id}`, 'restore that file');
        const isMoved = addresses.length > 0 && !addresses.includes(addressAt(placeOf(id)));
        if (isMoved) refuse(`has ${id} at ${addresses[0]}`, 'give --host and --port as before');
      }
      return signedRosterText(roster);
    },
  };
}

/** `listed` are the entries of the folder's unsigned rosters. Those nodes stay members, with their keys. */
function first(request: Request, listed: readonly RosterEntry[]): SignedDeployment {
  const { scenario, flags, pemOf } = request;
  const keyed = listed.map(({ id }) => id);
  const plan = planFirstRoster(scenario, request.registry, invitedRoles(request), keyed);
  if ('refusal' in plan) throw new CommandRefused(plan.refusal);

  const { registrar, founders, invited, roles } = plan;
  const ownNodes = nodesWhere(scenario, (id) => founders.includes(id));
  const folder = join(flags.out, 'invitations');
  const fileOf = (node: NodeId): string => join(folder, invitationFileOf(node));
  let invitations: readonly RosterInvitation[] = [];
  const nearOnly =
    flags.host.length === 0 && (scenario.carry === undefined || invited.some(({ mates }) => mates.length === 0))
      ? ['Without --host, only sites on this machine can join.']
      : [];
  return {
    registrar,
    invited: invited.map(({ node, mates }) => describeInvited(node, mates, roles)),
    ownNodes,
    words: [
      `${folder} has ${counted(invited.length, 'invitation')}: secret, for one site each, valid for 7 days.`,
      ...(workingRoleOf(plan) === roleOf({ id: registrar }) ? wordsForFounder(registrar) : []),
      ...nearOnly,
      `Once ${registrar} runs, use orrery node key prepare. Without that, its key cannot be replaced if it is lost or stolen.`,
    ],
    rosterText(publicKeys, placeOf, innerPlaceOf) {
      const members = [...publicKeys].map(([id, key]): RosterEntry => {
        const inner = innerPlaceOf && addressAt(innerPlaceOf(id));
        const earlier = listed.filter((entry) => entry.id === id).flatMap(({ addresses = [] }) => addresses);
        const edited = earlier.filter((address) => address !== inner);
        const addresses = [...new Set([...edited, addressAt(placeOf(id))])];
        return { id, publicKey: toHex(key), ...(isDialled(id, request) && { addresses }), ...besideOf(id, request) };
      });
      const signing = members.find(({ id }) => id === registrar)!;
      const route = request.route();
      const terms = { registrar: signing, ...(route && { route: withContacts(route, { nodes: members }) }) };
      invitations = invited.map((site) => invitationAt(fileOf(site.node), { ...site, ...terms }));
      const nodes = [...members, ...invitations.flatMap((invitation) => invitedEntries(invitation, ed25519Node))];
      const signer = ed25519Node.signerOf(secretOf(registrar, pemOf(registrar)));
      const text = signedRosterText(signRoster(signer, { version: 1, registrar, roles, nodes }));
      const checked = parseRosterText(text);
      if (typeof checked !== 'string') return text;
      throw new CommandRefused(`the signed roster ${checked}: a node has at most 4 addresses, over TCP`);
    },
    saveInvitations() {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      keepFolderOutOfGit(folder);
      for (const invitation of invitations) {
        const file = fileOf(invitation.node);
        if (contentOf(file) === undefined) {
          createFile(file, formatRosterInvitation(invitation), { mode: 0o600, flush: true });
        }
      }
    },
  };
}

/** A node with a carrier on its machine is reached through that. */
function describeInvited(
  node: NodeId,
  mates: readonly unknown[],
  roles: SignedRoster['roles'],
): SignedDeployment['invited'][number] {
  return { node, needsAddress: roles[roleOf({ id: node })]!.needsAddress && mates.length === 0 };
}

const wordsForFounder = (founder: NodeId): string[] => [
  `${founder} is your own peer, and signs the roster. The training begins when all invited peers run.`,
  'A swarm then trains with the first `minGroup` peers that are ready, so a slow one can miss rounds.',
  'Peers dial each other, so each one without a tunnel joins with --listen /ip4/ADDRESS/tcp/PORT.',
];

/** A command that was killed before it wrote the roster may have left the invitation. */
function invitationAt(file: string, terms: Omit<InvitationTerms, 'expiresMs'>): RosterInvitation {
  const expiresMs = Date.now() + invitationSecondsDefault * 1_000;
  const fresh = newInvitation({ ...terms, expiresMs }, crypto.getRandomValues(new Uint8Array(secretBytes)));
  const content = contentOf(file);
  if (content === undefined) return fresh;
  const found = parseRosterInvitation(String(content));
  const purposeOf = (one: RosterInvitation): string => JSON.stringify([one.node, one.registrar, one.mates, one.route]);
  if (typeof found !== 'string' && purposeOf(found) === purposeOf(fresh)) return found;
  throw new CommandRefused(`${file} is no invitation to this network, and stays as it is: move it away`);
}

function secretOf(registrar: NodeId, pem: string | undefined): Uint8Array {
  if (pem === undefined) {
    throw new CommandRefused(`${registrar} signs the roster, so the folder keys needs its secret key`);
  }
  return seedOf(pem);
}
