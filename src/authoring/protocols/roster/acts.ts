/**
 * The acts by which a steward (supervision.ts) uses secrets and signatures: for the key of its node, for invitations,
 * and for changes of the roster. An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import { secretBytes, type SignatureScheme, type Signer } from '../../../crypto/identity.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { privateHandle, type PrivateRef } from '../../../kernel/vault.ts';
import {
  formatRosterInvitation,
  invitedEntries,
  newInvitation,
  parseRosterInvitation,
  derivePublicKey,
  secretOfMate,
  type RosterInvitation,
} from './invitation.ts';
import { OperationDeclined } from './operation-declined.ts';
import {
  idsToInvite,
  reconcileRosters,
  redeemInvitation,
  withEntries,
  removeMember,
  type JoinApplication,
} from './roster-changes.ts';
import type { CarrierRoute } from './route.ts';
import {
  applicationOf,
  documentOfKeys,
  findRosterEntry,
  forgottenBy,
  isSignatureOf,
  keyNumberOf,
  firstKeyOf,
  parseSignedRoster,
  registrarKeyOf,
  removalOf,
  signDocument,
  type RegistrarKeys,
  type SignedRoster,
} from './signed-roster.ts';
import { addSpareKeys, findObjection } from './spare-keys.ts';

const keyHandle = 'steward/key';

/** Ed25519 as a vault computes it. */
export const vaultSignatureScheme = ({ primitives }: Pick<ActContext, 'primitives'>): SignatureScheme => ({
  signerOf: (secret) => ({
    publicKey: primitives.verifyingKey(secret),
    sign: (bytes) => primitives.sign(secret, bytes),
  }),
  verify: (signature, bytes, key) => primitives.verify(key, bytes, signature),
});

const secretOf = (vault: ActContext): Uint8Array => vault.get(keyHandle) as Uint8Array;

/** Signs with the key of the steward's node. */
export const signerOf = (vault: ActContext): Signer => vaultSignatureScheme(vault).signerOf(secretOf(vault));

/** Keeps the node's secret for this incarnation, and gives its public key. */
export const takeKey = defineAct('roster/take-key', ({ secret }: { readonly secret: PrivateRef }, vault): string => {
  vault.put(keyHandle, vault.get(secret.private)!, 'memory');
  return toHex(signerOf(vault).publicKey);
});

type Removal = {
  /** The registrar's present key, as far as the node knows it. */
  readonly networkKey: string;
  readonly node: NodeId;
  readonly signature: string;
  /** The spare keys of the node's roster. */
  readonly spareKeys?: readonly string[];
  /** What a peer says that they are, if the node's roster has none. */
  readonly offeredKeys?: RegistrarKeys;
};

/** Whether the registrar has signed the removal of a node, with the key that the node knows or a later one. */
export const verifyRemoval = defineAct('roster/verify-removal', (input: Removal, vault): boolean => {
  const { networkKey: knownKey, node, signature, spareKeys = [], offeredKeys: offered } = input;
  const { verify } = vaultSignatureScheme(vault);
  const isListed = offered && isSignatureOf(knownKey, documentOfKeys(offered.keys), offered.signature, verify);
  const keys = [knownKey, ...(isListed === true ? offered!.keys : spareKeys)];
  return keys.some((key) => isSignatureOf(key, removalOf(node), signature, verify));
});

/** An invitation without its secret, and what the site proves to redeem it. */
export type OpenedInvitation = Pick<RosterInvitation, 'node' | 'expires' | 'registrar'> & {
  /** The invitation's public key. */
  readonly key: string;
  readonly keys: Pick<JoinApplication, 'publicKey' | 'proof' | 'mates'>;
};

/** Null if the text is no invitation. */
export const openInvitation = defineAct(
  'roster/open-invitation',
  ({ text }: { readonly text: PrivateRef }, vault): OpenedInvitation | null => {
    const invitation = parseRosterInvitation(new TextDecoder().decode(vault.get(text.private) as Uint8Array));
    if (typeof invitation === 'string') return null;

    const { node, expires, registrar, mates, secret } = invitation;
    const scheme = vaultSignatureScheme(vault);
    const keyOfMate = (id: NodeId): string => derivePublicKey(secretOfMate(secretOf(vault), id), scheme);
    const keys = {
      publicKey: derivePublicKey(secretOf(vault), scheme),
      proof: signDocument(signerOf(vault), applicationOf(registrar.publicKey, node)),
      ...(mates && { mates: Object.fromEntries(mates.map((id) => [id, keyOfMate(id)])) }),
    };
    return { node, expires, registrar, key: derivePublicKey(fromHex(secret), scheme), keys };
  },
);

/** A reason to change the roster. Followers get only offers. `call` is the id of an operation. */
export type RosterProposal =
  | { readonly kind: 'offer'; readonly peer: NodeId; readonly text: string }
  | {
      readonly kind: 'invite';
      readonly call: string;
      readonly role: string;
      readonly validMs: number;
      readonly isDirect: boolean;
      readonly route: CarrierRoute | null;
    }
  | { readonly kind: 'redeem'; readonly key: string; readonly application: JoinApplication }
  | { readonly kind: 'remove'; readonly node: NodeId }
  | { readonly kind: 'spare'; readonly keys: readonly string[] };

export type DeclinedProposal = { readonly reason: string; readonly message: string };

export type RosterDecision = {
  /** The next roster, if there is one. */
  readonly roster?: SignedRoster;
  readonly declined?: DeclinedProposal;
  readonly invited?: { readonly node: NodeId; readonly expires: string; readonly invitation: PrivateRef };
};

type Deciding = {
  readonly proposal: RosterProposal;
  /** Null at a site that has yet to join. */
  readonly roster: SignedRoster | null;
  /** The registrar's key in the site's invitation. It is read only while `roster` is null. */
  readonly networkKey: string;
  readonly nowMs: number;
};

/** Applies a proposal to the roster, and signs the result where that is new. */
export const decideProposal = defineAct('roster/decide', (input: Deciding, vault): RosterDecision => {
  try {
    return decide(input, vault);
  } catch (error) {
    if (!(error instanceof OperationDeclined)) throw error;
    return { declined: { reason: error.declined, message: error.message } };
  }
});

function decide(input: Deciding, vault: ActContext): RosterDecision {
  const { proposal, nowMs } = input;
  if (proposal.kind === 'offer') return decideOffer(proposal.text, input, vault);

  const roster = input.roster!;
  const signer = signerOf(vault);
  if (proposal.kind === 'remove' || proposal.kind === 'spare') {
    const next =
      proposal.kind === 'remove'
        ? removeMember(roster, proposal.node, signer)
        : addSpareKeys(roster, proposal.keys, signer);
    return next === roster ? {} : { roster: next };
  }

  if (proposal.kind === 'redeem') {
    const entry = roster.nodes.find(({ invitation }) => invitation?.key === proposal.key);
    if (entry === undefined) throw new OperationDeclined('invitation', 'the invitation was replaced: use the new one');

    const entries = redeemInvitation(roster, entry, proposal.application, nowMs, vaultSignatureScheme(vault).verify);
    return entries.length === 0 ? {} : { roster: withEntries(roster, entries, signer) };
  }

  const [node, ...mates] = idsToInvite(roster, proposal.role, proposal.isDirect);
  const registrar = findRosterEntry(roster, roster.registrar)!;
  const terms = { node: node!, mates, route: proposal.route, registrar, expiresMs: nowMs + proposal.validMs };
  const invitation = newInvitation({ ...terms, firstKey: firstKeyOf(roster) }, vault.random(secretBytes));
  // The host erases the entries of an operation when that is answered.
  const handle = privateHandle(`operation/${proposal.call}/invitation`);
  vault.put(handle, new TextEncoder().encode(formatRosterInvitation(invitation)), 'memory');
  return {
    roster: withEntries(roster, invitedEntries(invitation, vaultSignatureScheme(vault)), signer),
    invited: { node: invitation.node, expires: invitation.expires, invitation: { private: handle } },
  };
}

/** A peer's roster is taken if it continues the node's own. A refusal's message follows "the roster …". */
function decideOffer(
  text: string,
  { roster: own, networkKey: invitingKey }: Deciding,
  vault: ActContext,
): RosterDecision {
  const refusal = (message: string): RosterDecision => ({ declined: { reason: 'badRoster', message } });
  const offered = parseSignedRoster(text, vaultSignatureScheme(vault).verify);
  if (typeof offered === 'string') return refusal(offered);
  // A site that joins trusts the registrar's key in its invitation. That key must have signed the roster or its list of
  // spare keys. To be named in the list proves nothing, because anyone can list a public key.
  const isOfNetwork =
    own === null
      ? [registrarKeyOf(offered), firstKeyOf(offered)].includes(invitingKey)
      : firstKeyOf(offered) === firstKeyOf(own);
  if (!isOfNetwork) return refusal('is that of another network');
  if (own === null) return { roster: offered };

  if (offered.signature === own.signature) return {};
  const objection = findObjection(own, offered);
  if (objection !== undefined) return refusal(objection);

  const keepsSpareKeys = own.registrarKeys === undefined || offered.registrarKeys !== undefined;
  const continues = keepsSpareKeys && forgottenBy(offered, own).length === 0;
  // What an earlier key has signed may be the work of its thief, so a later key need not continue it. A later key
  // always has a higher version (`versionsPerKey`).
  const hasLaterKey = keyNumberOf(offered) > keyNumberOf(own);
  if (offered.version > own.version && (continues || hasLaterKey)) return { roster: offered };
  const hasNewKeys = own.registrarKeys === undefined && offered.registrarKeys !== undefined;
  if (offered.version < own.version && forgottenBy(own, offered).length === 0 && !hasNewKeys) {
    return refusal(`would be rolled back from version ${own.version} to ${offered.version}`);
  }

  const signer = signerOf(vault);
  if (toHex(signer.publicKey) === registrarKeyOf(offered)) return { roster: reconcileRosters(own, offered, signer) };
  return refusal(`contradicts version ${own.version}: the registrar was rolled back, and will join the two`);
}
