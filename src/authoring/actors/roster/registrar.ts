/**
 * Serves the requests about the roster that come from a node's owner and from *guests*, which are invited or removed
 * nodes. Only the *registrar*, the steward (step.ts) that signs the roster, grants requests that change it.
 */
import * as Schema from 'effect/Schema';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { RosterDecision } from '../../protocols/roster/acts.ts';
import { invitationSecondsDefault } from '../../protocols/roster/invitation.ts';
import { wholeRosterOf } from '../../protocols/roster/messages.ts';
import type { rosterOperations } from '../../protocols/roster/operations.ts';
import { JoinApplication, listEntriesOfMachine, membershipStatusOf } from '../../protocols/roster/roster-changes.ts';
import { findRosterEntry, roleOf } from '../../protocols/roster/signed-roster.ts';
import { proposeRosterChange } from './changes.ts';
import type { Asker, StewardPart, StewardStep } from './step.ts';

type Input<Name extends keyof typeof rosterOperations> = (typeof rosterOperations)[Name]['input']['Type'];

/** Declines an operation at a follower. `subject` is what the operation changes. */
export function referToRegistrar(step: StewardStep, call: string, subject: string): void {
  const message = `only the registrar changes ${subject}: ask ${step.state.config.registrar}`;
  step.declineWith(call, { reason: 'notRegistrar', message });
}

function list(step: StewardStep, _: Input<'roster.list'>, call: string): void {
  const { version, registrar, registrarKeys, nodes } = step.state.roster!;
  const rows = nodes.map((entry) => ({
    id: entry.id,
    standing: membershipStatusOf(entry, step.wallMs),
    publicKey: entry.publicKey ?? null,
    addresses: entry.addresses ?? [],
    expires: entry.publicKey === undefined ? entry.invitation!.expires : null,
  }));
  step.answer(call, { version, registrar, ...(registrarKeys && { registrarKeys: registrarKeys.keys }), nodes: rows });
}

function invite(step: StewardStep, input: Input<'roster.invite'>, call: string): void {
  if (!step.isRegistrar) return referToRegistrar(step, call, 'the roster');

  const { role, direct: isDirect = false, validSeconds = invitationSecondsDefault } = input;
  const { route = null } = step.state.config;
  proposeRosterChange(step, { kind: 'invite', call, role, isDirect, validMs: validSeconds * 1_000, route }, [
    'answerInvite',
    call,
  ]);
}

function answerInvite(step: StewardStep, { declined, invited }: RosterDecision, call: string): void {
  if (declined === undefined) step.answer(call, invited!);
  else step.declineWith(call, declined);
}

function remove(step: StewardStep, { node }: Input<'roster.remove'>, call: string): void {
  if (step.isRegistrar) proposeRosterChange(step, { kind: 'remove', node }, ['answerRemove', { call, node }]);
  else referToRegistrar(step, call, 'the roster');
}

function answerRemove(
  step: StewardStep,
  { declined }: RosterDecision,
  { call, node }: { call: string; node: NodeId },
): void {
  if (declined !== undefined) return step.declineWith(call, declined);

  const roster = step.state.roster!;
  const machine = listEntriesOfMachine(roster, findRosterEntry(roster, node)!);
  const mates = machine.map(({ id }) => id).filter((id) => id !== node);
  const wasInCommittee = machine.some((entry) => roster.roles[roleOf(entry)]!.needsMajority);
  step.answer(call, { version: roster.version, wasInCommittee, ...(mates.length > 0 && { mates }) });
}

function prepareKeys(step: StewardStep, { keys }: Input<'roster.prepareKeys'>, call: string): void {
  if (step.isRegistrar) proposeRosterChange(step, { kind: 'spare', keys }, ['answerPrepareKeys', call]);
  else referToRegistrar(step, call, 'the roster');
}

function answerPrepareKeys(step: StewardStep, { declined }: RosterDecision, call: string): void {
  if (declined === undefined) step.answer(call, { version: step.state.roster!.version });
  else step.declineWith(call, declined);
}

const isApplication = Schema.is(JoinApplication);

/** A guest is a removed node, or the holder of an open invitation. It gets no roster unless it redeems that. */
export function answerGuest(step: StewardStep, body: Value, asker: Asker): void {
  const { peer, key } = asker;
  const { removed } = findRosterEntry(step.state.roster!, peer)!;
  if (removed !== undefined) {
    step.warnOnce(`refuses ${peer}, which was removed from the roster`);
    // A node that has missed the spare keys needs them to verify a removal that one of them has signed.
    const { registrarKeys } = step.state.roster!;
    return step.reply(asker, { removed, ...(registrarKeys && { registrarKeys }) });
  }

  if (!isApplication(body)) return step.reply(asker, { refused: `the application of ${peer} is malformed` });
  if (step.state.config.build === null && body.hasScenario === false) {
    const advice = 'get its file from the coordinator, and add --scenario FILE';
    return step.reply(asker, { refused: `this network sends ${peer} no scenario: ${advice}` });
  }
  proposeRosterChange(step, { kind: 'redeem', key, application: body }, ['answerApplication', asker]);
}

function answerApplication(step: StewardStep, { declined }: RosterDecision, asker: Asker): void {
  const { build } = step.state.config;
  const roster = step.state.roster!;
  if (declined === undefined) return step.reply(asker, { ...wholeRosterOf(roster), ...(build !== null && { build }) });

  step.warnOnce(`refuses a site: ${declined.message}`);
  const isOwnFault = declined.reason === 'diskFailed';
  step.reply(asker, {
    refused: isOwnFault ? 'the registrar cannot write to its disk: try again later' : declined.message,
    isFinal: membershipStatusOf(findRosterEntry(roster, asker.peer)!, step.wallMs) !== 'invited',
  });
}

export const registrarPart: StewardPart = {
  operations: {
    'roster.list': list,
    'roster.invite': invite,
    'roster.remove': remove,
    'roster.prepareKeys': prepareKeys,
  },
  callbacks: { answerInvite, answerRemove, answerPrepareKeys, answerApplication },
};
