/** Answers the requests of a node's owner about the roster. Every node shows it, and only the registrar changes it. */
import type { NodeId } from '../../../kernel/ids.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import { rosterOperations } from '../../node/control/roster-operations.ts';
import { hostOperations, OperationDeclined } from '../host-operations.ts';
import { invitationSecondsDefault, invitationText, invitedEntry, newInvitation } from './invitation.ts';
import type { Membership } from './membership.ts';
import { idToInvite, standingOf, withEntries, without } from './roster-changes.ts';
import { entryOf, roleOf, type SignedRoster } from './signed-roster.ts';

/** Why the network's present work needs a node; undefined if it does not. */
type WhyNeeded = (node: NodeId) => Promise<string | undefined>;

export function rosterRequests(membership: Membership, whyNeeded?: WhyNeeded): ServedOperations {
  return hostOperations(rosterOperations, {
    'roster.list': () => {
      const { version, registrar, nodes } = membership.roster;
      const rows = nodes.map((entry) => ({
        id: entry.id,
        standing: standingOf(entry, Date.now()),
        publicKey: entry.publicKey ?? null,
        addresses: entry.addresses ?? [],
        expires: entry.publicKey === undefined ? entry.invitation!.expires : null,
      }));
      return { version, registrar, nodes: rows };
    },
    'roster.invite': ({ role, validSeconds = invitationSecondsDefault }) => {
      const roster = rosterToChange(membership);
      const node = idToInvite(roster, role);
      const invitation = newInvitation(node, entryOf(roster, roster.registrar)!, Date.now() + validSeconds * 1_000);
      publish(membership, withEntries(roster, [invitedEntry(invitation)], membership.signer));
      return { node, expires: invitation.expires, invitation: invitationText(invitation) };
    },
    'roster.remove': async ({ node }) => {
      await remove(membership, node, whyNeeded);
      const { version, roles } = membership.roster;
      return { version, wasInCommittee: roles[roleOf({ id: node })]!.needsMajority };
    },
  });
}

async function remove(membership: Membership, node: NodeId, whyNeeded: WhyNeeded | undefined): Promise<void> {
  const roster = rosterToChange(membership);
  const next = without(roster, node, membership.signer);
  const need = await whyNeeded?.(node);
  // Another node may have joined or been removed in the meantime.
  if (membership.roster !== roster) return remove(membership, node, whyNeeded);
  if (need !== undefined) throw new OperationDeclined('nodeNeeded', `${node} cannot be removed: ${need}`);
  publish(membership, next);
}

function rosterToChange({ isRegistrar, isKept, registrar, roster }: Membership): SignedRoster {
  if (!isRegistrar) {
    throw new OperationDeclined('notRegistrar', `only the registrar changes the roster: ask ${registrar}`);
  }
  if (!isKept) throw new OperationDeclined('nodeStopped', `${registrar} is still starting: try again`);
  return roster;
}

function publish(membership: Membership, roster: SignedRoster): void {
  try {
    membership.publish(roster);
  } catch (error) {
    throw error instanceof FolderRefused ? new OperationDeclined('diskFailed', error.message) : error;
  }
}
