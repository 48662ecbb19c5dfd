/**
 * How an invited site joins a network. With the key of its invitation, it asks the registrar to add the site's own key
 * to the signed roster.
 *
 * From then on the registrar refuses the invitation's key, so a site that repeats the request uses its own key.
 */
import { printable } from '../../../kernel/text/plain-words.ts';
import { isoTextOf, type Micros } from '../../../kernel/time.ts';
import type { PrivateRef } from '../../../kernel/vault.ts';
import { openInvitation, type RosterDecision, type OpenedInvitation } from '../../protocols/roster/acts.ts';
import { hasBuild, hasRoster, isStewardRefusal, isRemoval } from '../../protocols/roster/messages.ts';
import type { RosterData } from '../../protocols/roster/observations.ts';
import type { JoinApplication } from '../../protocols/roster/roster-changes.ts';
import { findRosterEntry, registrarKeysOf } from '../../protocols/roster/signed-roster.ts';
import { proposeRosterChange } from './changes.ts';
import type { StewardReply, StewardPart, StewardStep } from './step.ts';

/** What a site says of itself. */
type Site = Required<Pick<JoinApplication, 'addresses' | 'usesRelay' | 'hasScenario'>>;

/** A call of `roster.join` under way, or without `site`, one of `roster.standing`. */
export type Joining = {
  readonly call: string;
  readonly site: Site | null;
  readonly invitation: OpenedInvitation;
  /** When the next attempt begins; null during one. */
  readonly dueAt: Micros | null;
  readonly attempts: number;
  /** How often the registrar has refused the site's own key. */
  readonly refusals: number;
  /** Whether the application may have arrived, although no answer has. */
  readonly mayHaveArrived: boolean;
};

/** The registrar does not listen between two of its incarnations. */
const attemptsMax = 5;

/** A registrar that is just stopping also closes a connection after its handshake, but not twice. */
const refusalsMin = 2;

type Input = Partial<Site> & { readonly invitation: PrivateRef };

function join(step: StewardStep, input: Input, call: string): void {
  const { invitation: text, addresses = [], usesRelay = false, hasScenario = true } = input;
  step.act(openInvitation.call({ text }), ['beginJoining', { call, site: { addresses, usesRelay, hasScenario } }]);
}

function askStanding(step: StewardStep, { invitation: text }: Input, call: string): void {
  step.act(openInvitation.call({ text }), ['beginJoining', { call, site: null }]);
}

function beginJoining(
  step: StewardStep,
  invitation: OpenedInvitation | null,
  request: Pick<Joining, 'call' | 'site'>,
): void {
  if (step.state.joining !== null) return step.decline(request.call, 'alreadyJoining');
  const { roster, networkKey } = step.state;
  const keys = [networkKey, ...(roster === null ? [] : registrarKeysOf(roster))];
  if (invitation === null || !keys.includes(invitation.registrar.publicKey)) {
    return step.decline(request.call, 'noInvitation');
  }
  step.set({ joining: { ...request, invitation, dueAt: 0, attempts: 0, refusals: 0, mayHaveArrived: false } });
}

function update(step: StewardStep, changes: Partial<Joining>): void {
  step.set({ joining: { ...step.state.joining!, ...changes } });
}

/** Gives the id of the call that ends. */
function endJoining(step: StewardStep): string {
  const { call } = step.state.joining!;
  step.set({ joining: null });
  return call;
}

/** The reason `invitationSpent` promises that this call has not had the site's key signed in. */
function fail(step: StewardStep, reason: 'notJoined' | 'invitationSpent', message: string): void {
  step.declineWith(endJoining(step), { reason, message });
}

function advance(step: StewardStep): void {
  const { joining, config } = step.state;
  if (joining === null || joining.dueAt === null || !step.isDueElseWake(joining.dueAt)) return;

  const { site, invitation, attempts } = joining;
  update(step, { dueAt: null, attempts: attempts + 1 });
  if (site === null) askWithOwnKey(step);
  else step.ask(config.registrar, 'roster', { ...invitation.keys, ...site }, ['applicationAnswered'], invitation.key);
}

/** Tests whether the site is a member already: it claims version 0, so the registrar sends a member the roster. */
function askWithOwnKey(step: StewardStep): void {
  step.ask(step.state.config.registrar, 'roster', { version: 0, signature: '' }, ['ownKeyAnswered']);
}

function applicationAnswered(step: StewardStep, reply: StewardReply): void {
  if (reply.failure === null) return takeAnswer(step, reply);
  if (reply.failure === 'refused') return askWithOwnKey(step);

  if (reply.failure === 'broken') update(step, { mayHaveArrived: true });
  retry(step);
}

function ownKeyAnswered(step: StewardStep, reply: StewardReply): void {
  const { site, refusals, mayHaveArrived, invitation } = step.state.joining!;
  if (reply.failure === null) {
    if (site !== null) return takeAnswer(step, reply);
    return step.answer(endJoining(step), isRemoval(reply.body) ? 'removed' : 'member');
  }

  if (reply.failure === 'refused') update(step, { refusals: refusals + 1 });
  if (step.state.joining!.refusals < refusalsMin) return retry(step);
  if (site === null) return step.answer(endJoining(step), 'unknown');

  // The registrar gives no reason, because it tells the holder of such an invitation nothing.
  const { node } = invitation;
  const advice = `ask for a new one, and have ${node} removed if orrery node roster shows a key that is not yours`;
  const clock =
    invitation.keys.mates === undefined ? '' : '. A tunnel also refuses a machine whose clock is an hour off';
  const spent = `the invitation of ${node} was already used, withdrawn or replaced, or has expired, or its file was changed: ${advice}${clock}`;
  fail(step, mayHaveArrived ? 'notJoined' : 'invitationSpent', describeExpiry(step) ?? spent);
}

function retry(step: StewardStep): void {
  const { attempts, invitation } = step.state.joining!;
  if (attempts < attemptsMax) return update(step, { dueAt: step.retryAt(attempts - 1) });

  const { node, registrar } = invitation;
  const isCarried = invitation.keys.mates !== undefined;
  const place = `the registrar ${registrar.id}${isCarried ? '' : ` at ${registrar.addresses.join(' and ')}`}`;
  const advice = `check that it runs and that ${isCarried ? 'a route' : 'its port'} is open, and repeat the command`;
  fail(step, 'notJoined', describeExpiry(step) ?? `${place} did not answer the invitation of ${node}: ${advice}`);
}

/** Says that the node's invitation has expired, and what to do; undefined while it is valid. */
function describeExpiry(step: StewardStep): string | undefined {
  const { node, expires } = step.state.joining!.invitation;
  if (expires > isoTextOf(step.wallMs)) return undefined;
  return `the invitation of ${node} expired at ${expires}: ask for a new one, from orrery node invite ${node}`;
}

function takeAnswer(step: StewardStep, { peer, body }: StewardReply): void {
  const { node } = step.state.joining!.invitation;
  if (isRemoval(body)) return fail(step, 'notJoined', `${node} was removed: ask for a new invitation`);
  if (isStewardRefusal(body)) {
    return fail(step, body.isFinal === true ? 'invitationSpent' : 'notJoined', printable(body.refused.slice(0, 500)));
  }
  if (!hasRoster(body)) return fail(step, 'notJoined', `the roster from ${peer} is missing`);

  const { build } = step.state.config;
  if (hasBuild(body) && body.build !== build) {
    const builds = `the coordinator runs ${printable(body.build.slice(0, 80))}, and this is ${build}`;
    step.log('warn', `${builds}. Install the coordinator's package before you start, or ${node} may decline its work.`);
  }
  proposeRosterChange(step, { kind: 'offer', peer, text: body.roster }, ['finishJoining']);
}

function finishJoining(step: StewardStep, { declined }: RosterDecision): void {
  const { roster, key, config } = step.state;
  const { invitation, site } = step.state.joining!;
  const { node } = invitation;
  const entry = roster === null ? undefined : findRosterEntry(roster, node);
  if (declined?.reason === 'diskFailed') return step.declineWith(endJoining(step), declined);
  if (entry?.publicKey !== key) {
    return fail(
      step,
      'notJoined',
      `the roster from ${config.registrar} ${declined?.message ?? `lacks the key of ${node}`}`,
    );
  }

  if ((entry.addresses ?? []).join() !== site!.addresses.join()) {
    const kept = entry.addresses?.join(', ') ?? 'none';
    step.log('warn', `the roster keeps the addresses with which ${node} first joined: ${kept}.`);
  }
  const joined: RosterData['roster-joined'] = { node: config.node, as: node, invitation: invitation.key, key };
  step.observe('roster-joined', joined);
  step.answer(endJoining(step), { node, version: roster!.version });
}

export const joiningPart: StewardPart = {
  operations: { 'roster.join': join, 'roster.standing': askStanding },
  callbacks: { beginJoining, applicationAnswered, ownKeyAnswered, finishJoining },
  advance,
};
