/**
 * A site's side of joining: it dials the registrar with the key of its invitation, and has its own key signed in.
 *
 * From then on the registrar refuses the invitation's key, so a site that repeats this dials with its own.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { BlobStore } from '../../../kernel/blobs.ts';
import { fromHex, toHex } from '../../../kernel/bytes.ts';
import type { Value } from '../../../kernel/codec.ts';
import { printable } from '../../../kernel/plain-words.ts';
import { backOff } from '../../../kernel/time.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { buildName } from '../../../scenario/identity.ts';
import { rosterQuestion } from '../../node/transport/changing-roster.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import { startTransport } from '../../node/transport/start-transport.ts';
import { NodeRefused } from '../node-refused.ts';
import type { Invitation } from './invitation.ts';
import type { Application } from './roster-changes.ts';
import { hasBuild, hasRoster, isRefusal, isRemoval } from './roster-exchange.ts';
import {
  applicationOf,
  entryOf,
  networkKeyOf,
  parseSignedRoster,
  peerOf,
  signDocument,
  type SignedRoster,
} from './signed-roster.ts';

export interface Applicant extends Pick<Application, 'addresses' | 'usesRelay'> {
  /** The secret seed of the site's own key. */
  readonly secret: Uint8Array;
  readonly route: Pick<TransportOptions, 'proxy' | 'networkKey'>;
  readonly hasScenario: boolean;
  readonly signal: AbortSignal;
  readonly warn: (line: string) => void;
}

/** The invitation is used, expired or void, and this call has not had the site's key signed in. */
export class InvitationSpent extends NodeRefused {}

/** The registrar does not listen between two of its incarnations. */
const attemptsMax = 5;
const retryMs = 250;

/** A registrar that is just stopping also closes a connection after its handshake, but not twice. */
const refusalsMin = 2;

/** A member that asks this gets the roster. */
const rosterRequest = { version: 0, signature: '' };

/** Gives a roster that has the site. It can be repeated with the same key. Throws `NodeRefused`. */
export async function redeem(invitation: Invitation, applicant: Applicant): Promise<SignedRoster> {
  const { node, registrar } = invitation;
  const { secret, addresses, usesRelay, hasScenario, warn } = applicant;
  const signer = ed25519Node.signerOf(secret);
  const publicKey = toHex(signer.publicKey);
  const proof = signDocument(signer, applicationOf(registrar.publicKey, node));
  const answer = await apply(invitation, { publicKey, proof, addresses, usesRelay, hasScenario }, applicant);
  if (isRemoval(answer)) throw new NodeRefused(`${node} was removed: ask for a new invitation`);
  if (isRefusal(answer)) {
    // A spent invitation normally fails at the handshake. A final refusal comes only if it was spent during this
    // connection, or from a registrar of an earlier version.
    const words = printable(answer.refused.slice(0, 500));
    throw answer.isFinal === true ? new InvitationSpent(words) : new NodeRefused(words);
  }
  const roster = hasRoster(answer) ? parseSignedRoster(answer.roster) : 'is missing';
  if (typeof roster === 'string') throw new NodeRefused(`the roster from ${registrar.id} ${roster}`);
  const entry = entryOf(roster, node);
  if (networkKeyOf(roster) !== registrar.publicKey || entry?.publicKey !== publicKey) {
    throw new NodeRefused(`the roster from ${registrar.id} is that of another network, or lacks the key of ${node}`);
  }
  if (hasBuild(answer) && answer.build !== buildName()) {
    const builds = `the coordinator runs ${printable(answer.build.slice(0, 80))}, and this is ${buildName()}`;
    warn(`${builds}. Install the coordinator's package before you start, or ${node} may decline its trainings.`);
  }
  if ((entry.addresses ?? []).join() !== addresses.join()) {
    warn(`the roster keeps the addresses with which ${node} first joined: ${entry.addresses?.join(', ') ?? 'none'}.`);
  }
  return roster;
}

/**
 * What the registrar says of a key. A refused handshake gives `unknown`, because the registrar's limits also refuse
 * members. Throws `NodeRefused`.
 */
export async function askStanding(invitation: Invitation, caller: Caller): Promise<'member' | 'removed' | 'unknown'> {
  let refusals = 0;
  for await (const _attempt of attempts(caller.signal)) {
    const outcome = await askRegistrar(invitation, rosterRequest, caller);
    if (outcome.kind === 'answered') return isRemoval(outcome.answer) ? 'removed' : 'member';
    if (outcome.kind === 'refused') refusals += 1;
    if (refusals === refusalsMin) return 'unknown';
  }
  throw new NodeRefused(silenceWords(invitation));
}

/** Gives the registrar's answer to the invitation, or to the site's own key if the invitation is spent. */
async function apply(invitation: Invitation, application: Application, applicant: Applicant): Promise<Value> {
  let refusals = 0;
  let mayHaveArrived = false;
  for await (const _attempt of attempts(applicant.signal)) {
    const asGuest = await askRegistrar(invitation, application, { ...applicant, secret: fromHex(invitation.secret) });
    if (asGuest.kind === 'answered') return asGuest.answer;
    if (asGuest.kind === 'broken') mayHaveArrived = true;
    if (asGuest.kind !== 'refused') continue;

    const asMember = await askRegistrar(invitation, rosterRequest, applicant);
    if (asMember.kind === 'answered') return asMember.answer;
    if (asMember.kind === 'refused') refusals += 1;
    if (refusals === refusalsMin) throw new (mayHaveArrived ? NodeRefused : InvitationSpent)(spentWords(invitation));
  }
  throw new NodeRefused(silenceWords(invitation));
}

/** Yields once for each attempt, with growing pauses in between. */
async function* attempts(signal: AbortSignal): AsyncGenerator<void, void> {
  for (let attempt = 0; attempt < attemptsMax && !signal.aborted; attempt += 1) {
    if (attempt > 0) await sleep(backOff(retryMs, attempt - 1));
    yield;
  }
}

type Caller = Pick<Applicant, 'secret' | 'route' | 'signal'>;

/**
 * How one question to the registrar has ended.
 *
 * - `unreachable`: no handshake with the registrar was completed.
 * - `refused`: the registrar closed the connection after the handshake, as it does for a key that it does not admit.
 * - `broken`: the connection was admitted and then lost, so the question may have arrived.
 */
type Outcome =
  | { readonly kind: 'answered'; readonly answer: Value }
  | { readonly kind: 'unreachable' | 'refused' | 'broken' };

const ignore = (): void => {};

async function askRegistrar(
  { node, registrar }: Invitation,
  question: Value,
  { secret, route, signal }: Caller,
): Promise<Outcome> {
  let failure: Outcome = { kind: 'unreachable' };
  const linkUp = (): void => void (failure = { kind: 'broken' });
  const transport = await startTransport({
    ...route,
    id: node,
    secret,
    peers: [peerOf(registrar)],
    medium: 'tcp',
    listen: [],
    protocols: [],
    blobs: new BlobStore(sha256Node),
    proved: () => void (failure = { kind: 'refused' }),
    events: { arrived: async () => {}, linkUp, linkDown: ignore, refused: ignore, turnedAway: ignore },
  });
  try {
    return { kind: 'answered', answer: await transport.ask(registrar.id, rosterQuestion, question, signal) };
  } catch {
    return failure;
  } finally {
    await transport.abort();
  }
}

const hasExpired = ({ expires }: Invitation): boolean => Date.parse(expires) <= Date.now();
const expiryWords = ({ node, expires }: Invitation): string =>
  `the invitation of ${node} expired at ${expires}: ask for a new one, from orrery node invite ${node}`;

/** The registrar gives no reason, because it tells the holder of such an invitation nothing. */
function spentWords(invitation: Invitation): string {
  if (hasExpired(invitation)) return expiryWords(invitation);
  const { node } = invitation;
  const advice = `ask for a new one, and have ${node} removed if orrery node roster shows a key that is not yours`;
  return `the invitation of ${node} was already used, withdrawn or replaced, or has expired: ${advice}`;
}

function silenceWords(invitation: Invitation): string {
  if (hasExpired(invitation)) return expiryWords(invitation);
  const { node, registrar } = invitation;
  const place = `the registrar ${registrar.id} at ${registrar.addresses.join(' and ')}`;
  const advice = 'check that it runs and that its port is open, and repeat the command';
  return `${place} did not answer the invitation of ${node}: ${advice}`;
}
