/** Answers the requests of a node's owner about the roster. Every node shows it, and only the registrar changes it. */
import { FolderRefused } from '../../../platform/refused.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import { rosterOperations } from '../../node/control/roster-operations.ts';
import { hostOperations, OperationDeclined } from '../host-operations.ts';
import { invitationSecondsDefault, invitationText, invitedEntry, newInvitation } from './invitation.ts';
import type { Membership } from './membership.ts';
import { idToInvite, standingOf, withEntries, without } from './roster-changes.ts';
import { entryOf, roleOf, type SignedRoster } from './signed-roster.ts';

export function rosterRequests(membership: Membership): ServedOperations {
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
    'roster.remove': ({ node }) => {
      publish(membership, without(rosterToChange(membership), node, membership.signer));
      const { version, roles } = membership.roster;
      return { version, wasInCommittee: roles[roleOf({ id: node })]!.needsMajority };
    },
  });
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
