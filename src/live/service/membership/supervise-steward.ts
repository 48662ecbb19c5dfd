/**
 * Runs a deployed node together with its steward (live-steward.ts), and carries out the steward's orders about the
 * roster.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { derivePublicKey } from '../../../authoring/protocols/roster/invitation.ts';
import { rosterOperations } from '../../../authoring/protocols/roster/operations.ts';
import { upstreamOf } from '../../../authoring/protocols/roster/placing.ts';
import { withContacts } from '../../../authoring/protocols/roster/route.ts';
import {
  findRosterEntry,
  keyNumberOf,
  registrarKeysOf,
  type SignedRoster,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import { rosterRecord } from '../../../authoring/protocols/roster/supervision.ts';
import type { Value } from '../../../kernel/codec.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { buildName } from '../../../scenario/identity.ts';
import { readRoute } from '../../../scenario/machines/route-scenario.ts';
import { problemText } from '../../../scenario/problems.ts';
import { isTcpAddress } from '../../node/address-form.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import { identityFileName, readKey } from '../../node/storage/identity.ts';
import { openNodeFolder } from '../../node/storage/open-node-folder.ts';
import { rosterQuestion } from '../../node/transport/changing-roster.ts';
import type { NodeEnd } from '../node-end.ts';
import { NodeRefused, refusalOf } from '../node-refused.ts';
import type { LoadedMember, MemberHandle } from '../supervisor/member.ts';
import { LiveSteward, type StewardParts } from './live-steward.ts';
import { removalWords, type Membership } from './membership.ts';

/** The live side of a `StewardExtension`. Its orders decide which scenarios the node runs. */
export interface StewardService extends Pick<StewardParts, 'extension' | 'records' | 'carryOut'> {
  /** Resolves when the node has stopped after the signal. Rejects with what ends the node earlier. */
  run(steward: LiveSteward, signal: AbortSignal): Promise<NodeEnd>;
}

/**
 * Runs a node and its steward. Without a service, the node runs its own scenario once. A node that learns of its
 * removal shuts down gracefully, and then this throws `NodeRefused`.
 */
export async function superviseSteward(
  member: MemberHandle,
  outer: AbortSignal,
  openService: LoadedMember['openService'],
): Promise<NodeEnd> {
  const failure = new AbortController();
  const signal = AbortSignal.any([outer, failure.signal]);
  let steward: LiveSteward | undefined;
  try {
    const opening = claimFolder(member);
    const service = await openService?.(member);
    const config = await configure(member, service);
    steward = startSteward(member, { config, opening }, service, (error) => failure.abort(error));

    const end = await (service?.run(steward, signal) ?? member.play(member.loaded, signal));
    failure.signal.throwIfAborted();
    return end;
  } catch (error) {
    throw error instanceof FolderRefused
      ? new NodeRefused(error.message, { cause: error })
      : (refusalOf(error) ?? error);
  } finally {
    steward?.close();
  }
}

const membershipOf = ({ loaded }: MemberHandle): Membership => loaded.network.membership!;

/** On a machine in a container, the registrar's folder has a copy of the mounted key. That copy may be of a replaced key. */
function removeReplacedKey(folder: string, roster: SignedRoster): void {
  const file = join(folder, identityFileName);
  const replaced = registrarKeysOf(roster).slice(0, keyNumberOf(roster));
  if (replaced.length === 0 || !existsSync(file)) return;
  if (replaced.includes(derivePublicKey(readKey(file), ed25519Node))) orRefuse('write', file, () => rmSync(file));
}

/** Refuses another node's folder and one that is in use, and binds the folder to this network and version. */
function claimFolder(member: MemberHandle): StewardParts['opening'] {
  const { configuration, loaded, log } = member;
  const { roster, networkKey, store } = membershipOf(member);
  if (loaded.secret !== undefined) removeReplacedKey(configuration.data, roster);
  const folder = openNodeFolder(configuration.data, {
    publicKey: loaded.self.publicKey,
    ...(loaded.secret && { secret: loaded.secret }),
  });
  const opening = { secret: folder.secret, networkKey, roster, isNew: folder.lives === 0 };

  log.say('info', `has version ${roster.version} of the roster, signed by ${roster.registrar}`);
  try {
    store(roster);
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    log.say('warn', `has version ${roster.version} of the roster only in memory: ${error.message}`);
  } finally {
    folder.close();
  }
  return opening;
}

async function configure(member: MemberHandle, service: StewardService | undefined): Promise<StewardParts['config']> {
  const { id: node, roster: rosterFile } = member.configuration;
  const { registrar, roster, layout, ways } = membershipOf(member);
  const upstream = ways === undefined ? registrar : upstreamOf(node, registrar, ways);
  const config = { node, registrar, upstream, build: service === undefined ? null : buildName() };
  if (node !== registrar || layout?.scenario.carry === undefined) return config;

  const read = await readRoute(rosterFile);
  if (read.kind === 'refused') throw new NodeRefused(read.problems.map(problemText).join('\n'));
  return { ...config, route: withContacts(read.route, roster) };
}

function startSteward(
  member: MemberHandle,
  { config, opening }: Pick<StewardParts, 'config' | 'opening'>,
  service: StewardService | undefined,
  failed: StewardParts['failed'],
): LiveSteward {
  const { id: node } = member.configuration;
  const membership = membershipOf(member);
  const site = findRosterEntry(membership.roster, node)!.beside ?? node;
  const steward = new LiveSteward({
    config,
    extension: service?.extension,
    opening,
    records: { [rosterRecord]: { value: null, save: membership.store }, ...service?.records },
    async carryOut(order) {
      if (order.task === 'roster/admit') membership.admit((order.input as { roster: SignedRoster }).roster);
      else if (order.task === 'roster/leave') failed(new NodeRefused(removalWords(site)));
      else return service!.carryOut(order);
      return null;
    },
    async ask(peer, topic, question) {
      const body = await member.ask(peer, topic, question.body);
      return body === undefined ? { body: null, failure: 'broken' } : { body };
    },
    log: (level, line) => member.log.say(level, line),
    failed,
  });

  membership.steward = {
    linked: (peer) => steward.linked(peer),
    answer: (asker, question) => steward.answer(asker, rosterQuestion, hasBadAddress(question) ? null : question),
  };
  member.addOperations(rosterRequests(steward));
  return steward;
}

const hasAddresses = Schema.is(Schema.Struct({ addresses: Schema.Array(Schema.String) }));

/** Only libp2p knows which addresses it can dial, and a site must get no other into the roster. */
const hasBadAddress = (question: Value): boolean => hasAddresses(question) && !question.addresses.every(isTcpAddress);

function rosterRequests(steward: LiveSteward): ServedOperations {
  return {
    definitions: rosterOperations,
    async operate(name, input, signal) {
      const outcome = await steward.operate(name, input, [], signal);
      if (name !== 'roster.invite' || 'declined' in outcome) return outcome;

      // The vault gives private content as bytes.
      const result = outcome.result as { readonly invitation: Uint8Array };
      return { result: { ...result, invitation: new TextDecoder().decode(result.invitation) } };
    },
  };
}
