/**
 * Spreads the signed roster among the stewards (step.ts) of a network's members.
 *
 * A steward sends a peer the version and the signature of its roster. If they differ from the peer's, the newer roster
 * is sent. If that roster does not replace the older one, the older one is sent too. A steward compares with each
 * contact when the two connect, and after each change.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { verifyRemoval, type RosterDecision } from '../../protocols/roster/acts.ts';
import { hasRoster, hasSignature, isRemoval, isSummary, wholeRosterOf } from '../../protocols/roster/messages.ts';
import { isMember, registrarKeyOf, spareKeysOf, type RegistrarKeys } from '../../protocols/roster/signed-roster.ts';
import { leaveNetwork, proposeRosterChange } from './changes.ts';
import { answerGuest } from './registrar.ts';
import type { Asker, StewardReply, StewardPart, StewardStep } from './step.ts';

/** The node that this steward follows (`upstream` of its configuration), or a member that is connected or has asked. */
export type GossipContact = {
  readonly peer: NodeId;
  /** The signature of this steward's roster when the two last compared; null if they have to again. */
  readonly compared: string | null;
  readonly isComparing: boolean;
  /** The time of the next attempt after a failure. For the upstream node, also that of the next check. */
  readonly dueAt: Micros;
  readonly failures: number;
};

/** A carried link can end unnoticed, so a follower also asks when nothing has changed. */
const upstreamCheckUs = 15_000_000;

/** Any contact but the upstream node is dropped after so many failures in a row. */
const failuresMax = 3;

const signatureOf = ({ state }: StewardStep): string => state.roster?.signature ?? '';

const contactOf = ({ state }: StewardStep, peer: NodeId): GossipContact | undefined =>
  state.contacts.find((contact) => contact.peer === peer);

/** Adds the contact if it is new. */
function updateContact(step: StewardStep, peer: NodeId, changes: Partial<GossipContact>): void {
  const known = contactOf(step, peer) ?? { peer, compared: null, isComparing: false, dueAt: 0, failures: 0 };
  const others = step.state.contacts.filter((contact) => contact !== known);
  step.set({ contacts: [...others, { ...known, ...changes }] });
}

function dropContact(step: StewardStep, peer: NodeId): void {
  step.set({ contacts: step.state.contacts.filter((contact) => contact.peer !== peer) });
}

/** Compares rosters with a peer as soon as possible. */
export function compareWith(step: StewardStep, peer: NodeId): void {
  updateContact(step, peer, { compared: null, dueAt: 0 });
}

/** The members that can be asked in the registrar's place: first its contacts, then others with an address. */
export function otherMembers({ state }: StewardStep): NodeId[] {
  const { node, registrar } = state.config;
  const contacts = new Set(state.contacts.map(({ peer }) => peer));
  return (state.roster?.nodes ?? [])
    .filter((entry) => isMember(entry) && (contacts.has(entry.id) || entry.addresses !== undefined))
    .map(({ id }) => id)
    .filter((id) => id !== node && id !== registrar)
    .sort((a, b) => Number(contacts.has(b)) - Number(contacts.has(a)));
}

function advance(step: StewardStep): void {
  const { upstream, registrar } = step.state.config;
  // A node that follows the registrar gets its first roster by joining (joining.ts). A carrier on the same machine
  // follows that node instead, and so must ask before it has joined.
  if (!step.hasJoined && upstream === registrar) return;
  if (!step.isRegistrar && contactOf(step, upstream) === undefined) compareWith(step, upstream);

  const signature = signatureOf(step);
  for (const { peer, compared, isComparing, dueAt, failures } of step.state.contacts) {
    const hasNews = compared !== signature;
    if (isComparing || (!hasNews && peer !== upstream)) continue;

    if (peer !== upstream && !step.isMember(peer)) dropContact(step, peer);
    else if ((hasNews && failures === 0) || step.isDueElseWake(dueAt)) {
      updateContact(step, peer, { isComparing: true, compared: signature });
      step.ask(peer, 'roster', { version: step.state.roster?.version ?? 0, signature }, ['summaryAnswered']);
    }
  }
}

function endComparison(step: StewardStep, peer: NodeId): void {
  updateContact(step, peer, { isComparing: false, failures: 0, dueAt: step.mono + upstreamCheckUs });
}

function retryComparison(step: StewardStep, peer: NodeId): void {
  const { upstream, registrar } = step.state.config;
  const failures = contactOf(step, peer)?.failures ?? 0;
  if (peer !== upstream && failures + 1 >= failuresMax) return dropContact(step, peer);
  updateContact(step, peer, {
    isComparing: false,
    compared: null,
    failures: failures + 1,
    dueAt: step.retryAt(failures),
  });

  // While the registrar is out of reach, the other members take turns.
  const others = peer === registrar && failures > 0 ? otherMembers(step) : [];
  if (others.length > 0) updateContact(step, others[failures % others.length]!, {});
}

function checkRemoval(step: StewardStep, signature: string, offeredKeys: RegistrarKeys | undefined): void {
  const { roster, config } = step.state;
  const knownKey = roster === null ? step.state.networkKey : registrarKeyOf(roster);
  const later = roster?.registrarKeys ? { spareKeys: spareKeysOf(roster) } : offeredKeys && { offeredKeys };
  step.act(verifyRemoval.call({ networkKey: knownKey, node: config.node, signature, ...later }), ['removalVerified']);
}

function summaryAnswered(step: StewardStep, { peer, body, failure }: StewardReply): void {
  if (isRemoval(body)) checkRemoval(step, body.removed, body.registrarKeys);
  if (failure !== null || !hasSignature(body)) return retryComparison(step, peer);

  const theirs = { peer, signature: body.signature };
  if (hasRoster(body)) {
    proposeRosterChange(step, { kind: 'offer', peer, text: body.roster }, ['offerOwnRoster', theirs]);
  } else offerOwnRoster(step, {}, theirs);
}

type Theirs = { readonly peer: NodeId; readonly signature: string };

function offerOwnRoster(step: StewardStep, { declined }: RosterDecision, { peer, signature }: Theirs): void {
  if (declined?.reason === 'diskFailed') retryComparison(step, peer);
  else if (signature === signatureOf(step) || !step.isMember(peer)) endComparison(step, peer);
  else step.ask(peer, 'roster', wholeRosterOf(step.state.roster!), ['offerAnswered']);
}

function offerAnswered(step: StewardStep, { peer, body, failure }: StewardReply): void {
  if (failure !== null) return retryComparison(step, peer);
  if (hasRoster(body)) proposeRosterChange(step, { kind: 'offer', peer, text: body.roster }, ['ignore']);
  endComparison(step, peer);
}

function answerQuestion(step: StewardStep, body: Value, asker: Asker): void {
  if (!step.isMember(asker.peer)) return answerGuest(step, body, asker);

  const { peer } = asker;
  const signature = hasSignature(body) ? body.signature : '';
  if (contactOf(step, peer) === undefined) updateContact(step, peer, { compared: signatureOf(step) });
  if (hasRoster(body)) {
    return proposeRosterChange(step, { kind: 'offer', peer, text: body.roster }, [
      'answerMember',
      { asker, signature },
    ]);
  }

  const isBehind = isSummary(body) && body.version > step.state.roster!.version;
  if (isBehind) step.reply(asker, { signature: signatureOf(step) });
  else answerMember(step, {}, { asker, signature });
}

/** `signature` is that of the asker's roster. */
function answerMember(
  step: StewardStep,
  _: RosterDecision,
  { asker, signature }: { asker: Asker; signature: string },
): void {
  step.replyToMember(asker, signature === signatureOf(step) ? { signature } : wholeRosterOf(step.state.roster!));
}

function linkChanged(step: StewardStep, peer: NodeId, isUp: boolean): void {
  if (isUp) compareWith(step, peer);
  else if (peer === step.state.config.upstream) updateContact(step, peer, { compared: null });
  else if (contactOf(step, peer)?.isComparing === false) dropContact(step, peer);
}

function removalVerified(step: StewardStep, isSigned: boolean): void {
  if (isSigned) leaveNetwork(step);
}

export const gossipPart: StewardPart = {
  questions: { roster: answerQuestion },
  callbacks: { summaryAnswered, offerOwnRoster, offerAnswered, answerMember, removalVerified },
  linkChanged,
  advance,
};
