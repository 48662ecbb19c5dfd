/** A site's side of joining: it dials the registrar with the key of its invitation, and has its own key signed in. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Signer } from '../../../crypto/identity.ts';
import { BlobStore } from '../../../kernel/blobs.ts';
import { fromHex, toHex } from '../../../kernel/bytes.ts';
import type { Value } from '../../../kernel/codec.ts';
import { printable } from '../../../kernel/plain-words.ts';
import { backOff } from '../../../kernel/time.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { buildName } from '../../../scenario/identity.ts';
import { rosterQuestion } from '../../node/transport/changing-roster.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import { startTransport } from '../../node/transport/start-transport.ts';
import { NodeRefused } from '../node-refused.ts';
import type { Invitation } from './invitation.ts';
import type { Application } from './roster-changes.ts';
import { hasBuild, hasRoster, isRefusal } from './roster-exchange.ts';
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
  readonly signer: Signer;
  readonly route: Pick<TransportOptions, 'proxy' | 'networkKey'>;
  readonly hasScenario: boolean;
  readonly signal: AbortSignal;
  readonly warn: (line: string) => void;
}

/** The registrar has said that the invitation is used, expired or void. */
export class InvitationSpent extends NodeRefused {}

/** The registrar does not listen between two of its incarnations. */
const attemptsMax = 5;
const retryMs = 250;

/** Gives a roster that has the site. It can be repeated with the same key. Throws `NodeRefused`. */
export async function redeem(invitation: Invitation, applicant: Applicant): Promise<SignedRoster> {
  const { node, registrar } = invitation;
  const { signer, addresses, usesRelay, hasScenario, warn } = applicant;
  const publicKey = toHex(signer.publicKey);
  const proof = signDocument(signer, applicationOf(registrar.publicKey, node));
  const answer = await askRegistrar(invitation, { publicKey, proof, addresses, usesRelay, hasScenario }, applicant);
  if (isRefusal(answer)) {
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

const ignore = (): void => {};

async function askRegistrar(
  invitation: Invitation,
  application: Application,
  { route, signal }: Applicant,
): Promise<Value> {
  const { node, secret, registrar } = invitation;
  const transport = await startTransport({
    ...route,
    id: node,
    secret: fromHex(secret),
    peers: [peerOf(registrar)],
    medium: 'tcp',
    listen: [],
    protocols: [],
    blobs: new BlobStore(sha256Node),
    events: { arrived: async () => {}, linkUp: ignore, linkDown: ignore, refused: ignore, turnedAway: ignore },
  });
  try {
    for (let attempt = 0; attempt < attemptsMax && !signal.aborted; attempt += 1) {
      if (attempt > 0) await sleep(backOff(retryMs, attempt - 1));
      const answer = await transport.ask(registrar.id, rosterQuestion, application, signal).catch(ignore);
      if (answer !== undefined) return answer;
    }
  } finally {
    await transport.abort();
  }
  throw new NodeRefused(silenceWords(invitation));
}

function silenceWords({ node, expires, registrar }: Invitation): string {
  if (Date.parse(expires) <= Date.now()) return `the invitation of ${node} expired at ${expires}: ask for a new one`;
  const place = `the registrar ${registrar.id} at ${registrar.addresses.join(' and ')}`;
  const advice = 'check that it runs, that its port is open and that no newer invitation has replaced this one';
  return `${place} did not answer the invitation of ${node}: ${advice}, and repeat the command`;
}
