/** The rules by which the registrar changes a roster. They are pure, and throw `OperationDeclined`. */
import * as Schema from 'effect/Schema';
import type { Signer, VerifySignature } from '../../../crypto/identity.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { isoTextOf } from '../../../kernel/time.ts';
import { OperationDeclined } from './operation-declined.ts';
import {
  Addresses,
  applicationOf,
  entriesMax,
  findRosterEntry,
  forgottenBy,
  isMember,
  isSignatureOf,
  KeyHex,
  matesOf,
  rosterMembersMax,
  keyNumberAt,
  registrarKeyOf,
  registrarKeysOf,
  removalOf,
  roleOf,
  SignatureHex,
  signDocument,
  signRoster,
  type RosterEntry,
  type SignedRoster,
} from './signed-roster.ts';

/** What a site sends to redeem its invitation. */
export const JoinApplication = Schema.Struct({
  publicKey: KeyHex,
  proof: SignatureHex,
  addresses: Addresses,
  usesRelay: Schema.Boolean,
  hasScenario: Schema.optionalKey(Schema.Boolean),
  /** The public key of each mate. */
  mates: Schema.optionalKey(Schema.Record(Schema.String, KeyHex)),
});
export type JoinApplication = typeof JoinApplication.Type;

export function membershipStatusOf(
  { publicKey, invitation, removed }: RosterEntry,
  nowMs: number,
): 'member' | 'invited' | 'expired' | 'removed' {
  if (removed !== undefined) return 'removed';
  if (publicKey !== undefined) return 'member';
  return invitation!.expires <= isoTextOf(nowMs) ? 'expired' : 'invited';
}

/** The next version, in which these entries are added or replaced. */
export function withEntries(roster: SignedRoster, entries: readonly RosterEntry[], signer: Signer): SignedRoster {
  if (registrarKeysOf(roster)[keyNumberAt(roster.version + 1)] !== registrarKeyOf(roster)) {
    const advice = roster.registrarKeys === undefined ? 'deploy a new network' : 'run orrery node key replace';
    throw new OperationDeclined('rosterFull', `the registrar's key has signed its last version: ${advice}`);
  }
  const byId = new Map([...roster.nodes, ...entries].map((entry) => [entry.id, entry]));
  return signRoster(signer, { ...roster, version: roster.version + 1, nodes: [...byId.values()] });
}

/**
 * The ids that an invitation covers: the invited node, then its *mates*, which share its machine, such as its carrier.
 * A role gets its next unused ids. The id of an unredeemed invitation gets the same ids again, to replace that
 * invitation. With `isDirect`, the node joins without mates, and so without a carrier.
 */
export function idsToInvite(roster: SignedRoster, roleOrId: string, isDirect: boolean = false): NodeId[] {
  if (isDirect) checkDirectInvitation(roster, roleOrId);
  const listed = findRosterEntry(roster, roleOrId);
  if (listed !== undefined) {
    const isOpen = listed.publicKey === undefined && listed.removed === undefined;
    if (isOpen) return listEntriesOfMachine(roster, listed).map(({ id }) => id);

    const fate = isMember(listed) ? 'has joined already' : 'was removed';
    throw new OperationDeclined(
      'idUsed',
      `${listed.id} ${fate}, and no id is used twice: invite the role ${roleOf(listed)}`,
    );
  }
  if (!Object.hasOwn(roster.roles, roleOrId)) {
    const roles = Object.keys(roster.roles).join(', ');
    throw new OperationDeclined(
      'unknownRole',
      `"${printable(roleOrId)}" is no role or invited node of this network, whose roles are ${roles}`,
    );
  }

  const { mates = [], whyFixed } = roster.roles[roleOrId]!;
  if (whyFixed !== undefined) throw new OperationDeclined('fixedRole', `no further ${roleOrId} can join: ${whyFixed}`);

  const roles = [roleOrId, ...(isDirect ? [] : mates)];
  const [deaf] = roles.flatMap((role) => roster.roles[role]!.unnoticedBy);
  if (deaf !== undefined) {
    const reason = `the role ${deaf} knows only those of the scenario, and does not handle rosterChanged`;
    throw new OperationDeclined('fixedRole', `no further ${roleOrId} can join: ${reason}`);
  }
  const present = roster.nodes.filter(({ removed }) => removed === undefined);
  if (present.length + roles.length > rosterMembersMax || roster.nodes.length + roles.length > entriesMax) {
    const limit = `${rosterMembersMax} members and invitations, and ${entriesMax} with the removed ones`;
    throw new OperationDeclined('rosterFull', `the roster is full: it takes ${limit}`);
  }

  const ids = roster.nodes.map(({ id }) => id);
  for (const role of roles) {
    const indices = ids.filter((id) => roleOf({ id }) === role).map((id) => parseNodeId(id)!.index);
    ids.push(makeNodeId(role, Math.max(-1, ...indices) + 1));
  }
  return ids.slice(-roles.length);
}

function checkDirectInvitation(roster: SignedRoster, roleOrId: string): void {
  const refusal = (reason: string): Error =>
    new OperationDeclined('needsCarrier', `${roleOrId} needs a carrier: ${reason}`);
  if (matesOf(roster, roleOrId).length > 0) throw refusal('it was invited with one. Remove it, and invite its role');

  const terms = roster.roles[roleOrId];
  if (terms?.mates === undefined) return;
  if (terms.needsAddress) throw refusal('it talks to the passengers of its role');
  if (findRosterEntry(roster, roster.registrar)!.addresses === undefined) throw refusal('the registrar has no address');
}

/** The entries that join and leave together with this one, beginning with that of the invited node. */
export function listEntriesOfMachine(roster: SignedRoster, { id, beside = id }: RosterEntry): RosterEntry[] {
  return [findRosterEntry(roster, beside)!, ...matesOf(roster, beside)];
}

/** The entries that change when an invitation is redeemed; none for a site that repeats its application. */
export function redeemInvitation(
  roster: SignedRoster,
  entry: RosterEntry,
  application: JoinApplication,
  nowMs: number,
  verify: VerifySignature,
): RosterEntry[] {
  const { id } = entry;
  const { publicKey, proof, addresses, usesRelay } = application;
  const refusal = (words: string): Error => new OperationDeclined('invitation', `the invitation of ${id} ${words}`);
  const standing = membershipStatusOf(entry, nowMs);
  if (standing === 'removed') throw refusal(`is void, because ${id} was removed: ask for a new one`);
  if (standing === 'expired') {
    throw refusal(`expired at ${entry.invitation!.expires}: ask for a new one, from orrery node invite ${id}`);
  }
  if (!isSignatureOf(publicKey, applicationOf(registrarKeyOf(roster), id), proof, verify)) {
    throw refusal('came with a key that the site has not proved');
  }

  // A used invitation gets no new connection, so these two cases arise only on one that was open when it was used.
  if (entry.publicKey === publicKey) return [];
  if (standing === 'member') {
    throw refusal(`was already used, with another key: ask for a new one, and have ${id} removed if that was not you`);
  }

  const mates = matesOf(roster, id).map((mate) => ({ ...mate, publicKey: application.mates?.[mate.id] ?? publicKey }));
  const keys = new Set([publicKey, ...mates.map((mate) => mate.publicKey)]);
  if (entry.beside !== undefined || keys.size <= mates.length) {
    throw refusal('needs a key for each node of its machine');
  }

  const owner = roster.nodes.find((other) => keys.has(other.publicKey ?? '') || keys.has(other.invitation?.key ?? ''));
  if (owner !== undefined) {
    throw refusal(`came with the key of ${owner.id}: join where that node's node.yaml and roster.json are`);
  }
  if (registrarKeysOf(roster).some((key) => keys.has(key))) throw refusal('came with a key of the registrar');
  if (roster.roles[roleOf(entry)]!.needsAddress && addresses.length === 0 && !usesRelay && mates.length === 0) {
    throw refusal('is for a node that others dial: add --listen /ip4/ADDRESS/tcp/PORT, and --announce behind NAT');
  }
  return [{ ...entry, publicKey, ...(addresses.length > 0 && { addresses }) }, ...mates];
}

const asRemoved = (entry: RosterEntry, signer: Signer): RosterEntry => ({
  ...entry,
  removed: signDocument(signer, removalOf(entry.id)),
});

/** The roster without a member or an invitation, and without its mates. To repeat a removal changes nothing. */
export function removeMember(roster: SignedRoster, id: NodeId, signer: Signer): SignedRoster {
  const entry = findRosterEntry(roster, id);
  if (entry === undefined) {
    throw new OperationDeclined(
      'unknownNode',
      `the roster has no "${printable(id)}": orrery node roster lists its nodes`,
    );
  }
  if (entry.removed !== undefined) return roster;

  const leaving = listEntriesOfMachine(roster, entry);
  for (const member of [entry, ...leaving].filter(isMember)) {
    const need = whyNeeded(roster, member, leaving);
    const subject = member === entry ? id : `${id} shares a machine with ${member.id}, which`;
    if (need !== undefined) throw new OperationDeclined('nodeNeeded', `${subject} cannot be removed: ${need}`);
  }
  return withEntries(
    roster,
    leaving.map((one) => asRemoved(one, signer)),
    signer,
  );
}

function whyNeeded(roster: SignedRoster, entry: RosterEntry, leaving: readonly RosterEntry[]): string | undefined {
  if (entry.id === roster.registrar) return 'it is the registrar, whose key signs the roster';
  const role = roleOf(entry);
  const { needsMajority, unnoticedBy } = roster.roles[role]!;
  const members = roster.nodes.filter((other) => isMember(other) && roleOf(other) === role).length;
  const staying = members - leaving.filter((other) => roleOf(other) === role).length;
  if (staying === 0 && unnoticedBy.length > 0) return `it is the last ${role}, and no other can join`;
  if (needsMajority && 2 * staying <= members) {
    return `${staying} of ${members} are no majority. Invite another ${role} first`;
  }
  return undefined;
}

/**
 * Merges two rosters that have diverged, as when the registrar signed one before and one after a restore from a backup.
 * An id that the registrar gave to two keys, or put on two machines, is removed with its mates.
 */
export function reconcileRosters(own: SignedRoster, other: SignedRoster, signer: Signer): SignedRoster {
  const idsBeside = (roster: SignedRoster, entry: RosterEntry): NodeId[] =>
    listEntriesOfMachine(roster, entry).map(({ id }) => id);
  const contested = new Set(
    other.nodes.flatMap((theirs) => {
      const ours = findRosterEntry(own, theirs.id);
      if (ours === undefined) return [];

      const ourIds = idsBeside(own, ours);
      const theirIds = idsBeside(other, theirs);
      const hasTwoKeys = ours.publicKey !== undefined && (theirs.publicKey ?? ours.publicKey) !== ours.publicKey;
      return hasTwoKeys || ourIds.join() !== theirIds.join() ? [...ourIds, ...theirIds] : [];
    }),
  );

  const entries = [...own.nodes, ...forgottenBy(own, other)].map((entry) =>
    contested.has(entry.id) ? asRemoved(entry, signer) : entry,
  );
  const registrarKeys = own.registrarKeys ?? other.registrarKeys;
  const version = Math.max(own.version, other.version);
  return withEntries({ ...own, ...(registrarKeys && { registrarKeys }), version }, entries, signer);
}
