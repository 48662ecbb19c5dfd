/**
 * What nodes say to each other about the roster.
 *
 * A member sends its version and signature. If they differ from the peer's, the newer roster travels, and the other
 * one too if the first does not replace it. A guest gets no roster unless it redeems its invitation.
 */
import * as Schema from 'effect/Schema';
import { fromHex, toHex } from '../../../kernel/bytes.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId, NodeKey } from '../../../kernel/ids.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { buildName } from '../../../scenario/identity.ts';
import type { AskPeer, ChangingRoster } from '../../node/transport/changing-roster.ts';
import type { Guest } from '../../node/transport/roster.ts';
import { OperationDeclined } from '../host-operations.ts';
import type { Membership } from './membership.ts';
import { Application, redeemed, standingOf, withEntries } from './roster-changes.ts';
import { entriesMax, entryOf, signedRosterText, type Entry } from './signed-roster.ts';

const isSummary = Schema.is(Schema.Struct({ version: Schema.Int, signature: Schema.String }));
export const isRemoval = Schema.is(Schema.Struct({ removed: Schema.String }));
export const hasRoster = Schema.is(Schema.Struct({ roster: Schema.String }));
export const hasBuild = Schema.is(Schema.Struct({ build: Schema.String }));
export const isRefusal = Schema.is(
  Schema.Struct({ refused: Schema.String, isFinal: Schema.optionalKey(Schema.Boolean) }),
);

const wholeOf = ({ roster }: Membership) => ({ roster: signedRosterText(roster), signature: roster.signature });

/** The side of a membership that the transport sees. */
export function changingRosterOf(membership: Membership): ChangingRoster {
  return {
    registrar: membership.registrar,
    peersMax: entriesMax,
    peers: () => membership.peers,
    guests: () => membership.roster.nodes.flatMap((entry) => guestsOf(entry, membership.isRegistrar)),
    onChange: (listener) => membership.onChange(listener),
    compare: (peer, ask) => compare(membership, peer, ask),
    answerMember: (peer, question) => answerMember(membership, peer, question),
    answerGuest: (guest, question) => answerGuest(membership, guest, question),
  };
}

/** A removed node may come to hear of its removal. An invitation admits its holder only while it can be redeemed. */
function guestsOf({ id, publicKey, invitation, removed }: Entry, isRegistrar: boolean): Guest[] {
  if (publicKey !== undefined) return removed === undefined ? [] : [{ id, publicKey: fromHex(publicKey) }];
  if (!isRegistrar || invitation === undefined || removed !== undefined) return [];
  return [{ id, publicKey: fromHex(invitation.key), untilMs: Date.parse(invitation.expires) }];
}

async function compare(membership: Membership, peer: NodeId, ask: AskPeer): Promise<void> {
  const { version, signature } = membership.roster;
  const answer = await ask({ version, signature });
  if (isRemoval(answer)) return membership.hearRemoval(answer.removed);
  if (hasRoster(answer)) membership.offer(peer, answer.roster);
  if (isOwn(membership, answer)) return;
  const objection = await ask(wholeOf(membership));
  if (hasRoster(objection)) membership.offer(peer, objection.roster);
}

const isOwn = ({ roster }: Membership, message: Value): boolean =>
  (message as { signature?: Value } | null)?.signature === roster.signature;

function answerMember(membership: Membership, peer: NodeId, question: Value): Value {
  if (hasRoster(question)) membership.offer(peer, question.roster);
  const isBehind = isSummary(question) && question.version > membership.version;
  return isBehind || isOwn(membership, question) ? { signature: membership.roster.signature } : wholeOf(membership);
}

function answerGuest(membership: Membership, { id, publicKey }: NodeKey, question: Value): Value {
  const { roster } = membership;
  const entry = entryOf(roster, id)!;
  if (entry.invitation?.key !== toHex(publicKey)) {
    membership.warnOnce(`refuses ${id}, which was removed from the roster`);
    return { removed: entry.removed ?? '' };
  }
  if (!Schema.is(Application)(question)) return { refused: `the application of ${id} is malformed` };
  try {
    const joined = redeemed(roster, entry, question, Date.now());
    if (membership.needsScenario && question.hasScenario === false) {
      return {
        refused: `this network sends ${id} no scenario: get its file from the coordinator, and add --scenario FILE`,
      };
    }
    if (joined !== entry) membership.publish(withEntries(roster, [joined], membership.signer));
    // Only submitted trainings need the same build on all nodes.
    return { ...wholeOf(membership), ...(!membership.needsScenario && { build: buildName() }) };
  } catch (error) {
    if (!(error instanceof OperationDeclined || error instanceof FolderRefused)) throw error;
    membership.warnOnce(`refuses a site: ${error.message}`);
    return {
      refused:
        error instanceof FolderRefused ? 'the registrar cannot write to its disk: try again later' : error.message,
      isFinal: error instanceof OperationDeclined && standingOf(entry, Date.now()) !== 'invited',
    };
  }
}
