/**
 * Redeems an invitation: asks the registrar to add a site's key to the roster.
 *
 * It runs a temporary steward (authoring/actors/roster/joining.ts), which opens a new connection for each question.
 */
import {
  formatRosterInvitation,
  derivePublicKey,
  isInvitationTo,
  type RosterInvitation,
} from '../../../authoring/protocols/roster/invitation.ts';
import type { QuestionFailure, StewardQuestion } from '../../../authoring/protocols/roster/messages.ts';
import { joiningOperations } from '../../../authoring/protocols/roster/operations.ts';
import type { JoinApplication } from '../../../authoring/protocols/roster/roster-changes.ts';
import { peerOfEntry, type SignedRoster } from '../../../authoring/protocols/roster/signed-roster.ts';
import { rosterRecord } from '../../../authoring/protocols/roster/supervision.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { buildName } from '../../../scenario/identity.ts';
import { rosterQuestion } from '../../node/transport/changing-roster.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import { liveServices, type FirstContact } from '../live-services.ts';
import { NodeRefused } from '../node-refused.ts';
import { LiveSteward, type AnswerOfPeer } from './live-steward.ts';

export interface Applicant extends Pick<JoinApplication, 'addresses' | 'usesRelay'> {
  /** The secret seed of the site's own key. */
  readonly secret: Uint8Array;
  readonly route: Pick<TransportOptions, 'proxy' | 'networkKey'>;
  readonly hasScenario: boolean;
  readonly signal: AbortSignal;
  readonly warn: (line: string) => void;
}

/** The invitation is used, expired or void, and this call has not had the site's key signed in. */
export class InvitationSpent extends NodeRefused {}

/** Gives a roster that has the site. It can be repeated with the same key. Throws `NodeRefused`. */
export async function redeem(invitation: RosterInvitation, applicant: Applicant): Promise<SignedRoster> {
  const { addresses, usesRelay, hasScenario } = applicant;
  const { roster } = await callFollower('roster.join', { addresses, usesRelay, hasScenario }, invitation, applicant);
  // The site has told by the invitation which of its files belong to this network, so the roster must bear that out.
  if (isInvitationTo(roster!, invitation)) return roster!;
  throw new NodeRefused(
    `the roster from ${invitation.registrar.id} is of another network than the invitation names: ask for a new invitation`,
  );
}

type Standing = (typeof joiningOperations)['roster.standing']['result']['Type'];

/** What the registrar says of the applicant's key. Throws `NodeRefused`. */
export async function askStanding(invitation: RosterInvitation, applicant: Applicant): Promise<Standing> {
  const { result } = await callFollower('roster.standing', {}, invitation, applicant);
  return result as Standing;
}

const ignore = (): void => {};

async function callFollower(
  name: keyof typeof joiningOperations,
  input: ValueMap,
  invitation: RosterInvitation,
  applicant: Applicant,
): Promise<{ readonly result: Value; readonly roster: SignedRoster | undefined }> {
  const { node, registrar } = invitation;
  const failure = new AbortController();
  let roster: SignedRoster | undefined;
  let isUnreachable = false;
  const follower = new LiveSteward({
    config: { node, registrar: registrar.id, upstream: registrar.id, build: buildName() },
    opening: { secret: applicant.secret, networkKey: registrar.publicKey, roster: null, isNew: true },
    records: { [rosterRecord]: { value: null, save: (saved: SignedRoster) => void (roster = saved) } },
    carryOut: async () => null,
    async ask(_peer, _topic, question) {
      // A follower that has joined would go on to compare rosters.
      if (roster !== undefined) return { body: null, failure: 'unreachable' };
      const answer = await askRegistrar(question, invitation, applicant);
      isUnreachable = answer.failure === 'unreachable';
      return answer;
    },
    log: (level, line) => void (level === 'info' || applicant.warn(line)),
    failed: (error) => failure.abort(error),
  });

  const { privateFields } = joiningOperations[name];
  const outcome = await follower.operate(
    name,
    { ...input, invitation: formatRosterInvitation(invitation) },
    privateFields,
    applicant.signal,
  );
  follower.close();
  failure.signal.throwIfAborted();
  if ('result' in outcome) return { result: outcome.result, roster };

  const { declined, message = `${node} has not joined: repeat the command` } = outcome;
  if (declined === 'invitationSpent') throw new InvitationSpent(message);
  // A registrar with another key than the invitation names fails the handshake, and so counts as unreachable.
  const advice = 'If the registrar has replaced its key since it wrote the invitation, ask for a new invitation';
  throw new NodeRefused(isUnreachable ? `${message}. ${advice}` : message);
}

/** The registrar closes a connection after the handshake if it does not admit the key. */
async function askRegistrar(
  { key, body }: StewardQuestion,
  invitation: RosterInvitation,
  { secret, route, signal, warn }: Applicant,
): Promise<AnswerOfPeer> {
  const { node, registrar } = invitation;
  let failure: QuestionFailure = 'unreachable';
  const linkUp = (): void => void (failure = 'broken');
  const options: TransportOptions = {
    ...route,
    id: node,
    secret: key === derivePublicKey(secret, ed25519Node) ? secret : fromHex(invitation.secret),
    peers: [peerOfEntry(registrar)],
    medium: 'tcp',
    listen: [],
    protocols: [],
    blobs: new BlobStore(sha256Node),
    proved: () => void (failure = 'refused'),
    events: { arrived: async () => {}, linkUp, linkDown: ignore, refused: ignore, turnedAway: ignore },
  };
  if (invitation.mates !== undefined) return askOverCarrier(invitation, { options, question: body, signal, warn });

  const { startTransport } = await import('../../node/transport/start-transport.ts');
  const transport = await startTransport(options);
  try {
    return { body: await transport.ask(registrar.id, rosterQuestion, body, signal) };
  } catch {
    return { body: null, failure };
  } finally {
    await transport.abort();
  }
}

function askOverCarrier(
  { mates, route }: RosterInvitation,
  contact: Omit<FirstContact, 'mate' | 'route'>,
): Promise<AnswerOfPeer> {
  for (const service of liveServices) {
    const answer = route && mates?.length === 1 && service.askOverCarrier?.({ ...contact, route, mate: mates[0]! });
    if (answer) return answer;
  }
  throw new NodeRefused('the invitation has no route that this Orrery can use: ask the coordinator for it again');
}
