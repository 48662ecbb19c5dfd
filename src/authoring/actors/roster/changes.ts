/**
 * How the roster at a steward (step.ts) changes: one proposal at a time is decided, saved, and then adopted.
 *
 * So a version is on the disk before any peer gets it, and the registrar never signs one version twice.
 */
import { assert } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { decideProposal, type RosterDecision, type RosterProposal } from '../../protocols/roster/acts.ts';
import type { RosterData } from '../../protocols/roster/observations.ts';
import {
  findRosterEntry,
  forgottenBy,
  isMember,
  keyNumberOf,
  memberOrInvitedIdsOf,
  registrarKeyOf,
  rosterStateOf,
  type RosterEntry,
  type SignedRoster,
} from '../../protocols/roster/signed-roster.ts';
import { expiryOfReplacedKey } from '../../protocols/roster/spare-keys.ts';
import { rosterRecord } from '../../protocols/roster/supervision.ts';
import type { Callback, StewardPart, StewardStep } from './step.ts';

export type RosterChange = {
  readonly proposal: RosterProposal;
  /** It gets the `RosterDecision`. */
  readonly callback: Callback;
  /** Between `decided` and `saving`, another part may object to a removal. */
  readonly phase: 'queued' | 'deciding' | 'decided' | 'held' | 'saving' | 'done';
  readonly decision: RosterDecision;
};

/** After a save that has failed, a steward waits so long. */
export const diskRetryUs = 2_000_000;

/** Queues a proposal. Peers and owners have only a few requests open at a time, which bounds the queue. */
export function proposeRosterChange(step: StewardStep, proposal: RosterProposal, callback: Callback): void {
  step.set({ rosterChanges: [...step.state.rosterChanges, { proposal, callback, phase: 'queued', decision: {} }] });
}

function update(step: StewardStep, changes: Partial<RosterChange>): void {
  const { rosterChanges } = step.state;
  assert(rosterChanges.length > 0, 'a change of the roster is under way');
  step.set({ rosterChanges: rosterChanges.with(0, { ...rosterChanges[0]!, ...changes }) });
}

/** The members that the change under way removes, while `holdRemoval` can still delay it. */
export function membersToRemove(step: StewardStep): NodeId[] {
  const [change] = step.state.rosterChanges;
  if (change?.phase !== 'decided' || change.proposal.kind !== 'remove') return [];
  return rosterStateOf(change.decision.roster!).removed.filter((node) => step.isMember(node));
}

/** Delays that removal, and all later changes, until `releaseRemoval`. */
export const holdRemoval = (step: StewardStep): void => update(step, { phase: 'held' });

/** Lets the held removal go on, or declines it with an objection. */
export function releaseRemoval(step: StewardStep, objection: string | undefined): void {
  if (objection === undefined) save(step);
  else update(step, { phase: 'done', decision: { declined: { reason: 'nodeNeeded', message: objection } } });
}

function save(step: StewardStep): void {
  update(step, { phase: 'saving' });
  step.store(rosterRecord, step.state.rosterChanges[0]!.decision.roster!, ['rosterSaved']);
}

function advance(step: StewardStep): void {
  const { rosterChanges, roster, networkKey } = step.state;
  const [change, ...later] = rosterChanges;
  if (change === undefined) {
    saveAgain(step);
  } else if (change.phase === 'queued') {
    update(step, { phase: 'deciding' });
    const input = { proposal: change.proposal, roster, networkKey, nowMs: step.wallMs };
    step.act(decideProposal.call(input), ['rosterDecided']);
  } else if (change.phase === 'decided') {
    save(step);
  } else if (change.phase === 'done') {
    step.set({ rosterChanges: later });
    step.callBack(change.callback, change.decision);
    advance(step);
  }
}

function saveAgain(step: StewardStep): void {
  const { roster, saveRosterAt } = step.state;
  if (saveRosterAt === null || step.awaits('rosterSavedAgain') || !step.isDueElseWake(saveRosterAt)) return;
  step.store(rosterRecord, roster!, ['rosterSavedAgain']);
}

/** Saves end in their order, so no newer roster has been adopted since. */
function rosterSavedAgain(step: StewardStep, failure: string | null): void {
  if (failure === null) adoptRoster(step, step.state.roster!, { isSaved: true });
  else step.set({ saveRosterAt: step.mono + diskRetryUs });
}

function rosterDecided(step: StewardStep, decision: RosterDecision): void {
  const { proposal } = step.state.rosterChanges[0]!;
  if (proposal.kind === 'offer' && decision.declined !== undefined) {
    step.warnOnce(`refuses the roster from ${proposal.peer}, which ${decision.declined.message}`);
  }
  update(step, { decision, phase: decision.roster === undefined ? 'done' : 'decided' });
}

/** A follower adopts a roster that it cannot save, because a removal must take effect on a full disk too. */
function rosterSaved(step: StewardStep, failure: string | null): void {
  const roster = step.state.rosterChanges[0]!.decision.roster!;
  if (failure !== null && (step.isRegistrar || step.state.roster === null)) {
    return update(step, { phase: 'done', decision: { declined: { reason: 'diskFailed', message: failure } } });
  }
  if (failure !== null) step.log('warn', `has version ${roster.version} of the roster only in memory: ${failure}`);

  const before = new Set((step.state.roster ?? roster).nodes.map(describeEntry));
  const news = roster.nodes.map(describeEntry).filter((line) => !before.has(line));
  step.log('info', [`has version ${roster.version} of the roster`, ...news].join('; '));
  reportNewKey(step, roster);
  adoptRoster(step, roster, { isSaved: failure === null });
  update(step, { phase: 'done' });
}

/** Logs a replacement of the registrar's key, with the entries of the node's own roster that it takes back. */
function reportNewKey(step: StewardStep, roster: SignedRoster): void {
  const own = step.state.roster;
  if (own === null || keyNumberOf(roster) === keyNumberOf(own)) return;

  const undone = forgottenBy(roster, own)
    .filter(({ id }) => id !== own.registrar)
    .map(describeEntry);
  const line = `the registrar has replaced its key by ${registrarKeyOf(roster)}`;
  step.log('warn', undone.length === 0 ? line : `${line}, and has taken back: ${undone.join('; ')}`);
}

function describeEntry(entry: RosterEntry): string {
  if (isMember(entry)) return `${entry.id} has joined`;
  if (entry.removed !== undefined) return `${entry.id} is removed`;
  const hasExpired = entry.invitation?.expires === expiryOfReplacedKey;
  return hasExpired ? `the invitation of ${entry.id} has expired` : `${entry.id} is invited`;
}

/** Makes a roster the steward's own, and tells the supervisor. */
export function adoptRoster(step: StewardStep, roster: SignedRoster, { isSaved }: { readonly isSaved: boolean }): void {
  const { node } = step.state.config;
  const hadJoined = step.hasJoined;
  step.set({ roster, saveRosterAt: isSaved ? null : step.mono + diskRetryUs });

  const { version, removed } = rosterStateOf(roster);
  const keys = Object.fromEntries(roster.nodes.filter(isMember).map(({ id, publicKey }) => [id, publicKey!]));
  const invited = memberOrInvitedIdsOf(roster).filter((id) => !(id in keys));
  const adopted: RosterData['roster-adopted'] = { node, version, keys, invited, removed, isSaved };
  step.observe('roster-adopted', adopted);

  // A new key of the registrar can drop a member without the signature of a removal.
  if (findRosterEntry(roster, node)?.removed !== undefined || (hadJoined && !step.hasJoined)) leaveNetwork(step);
  else if (step.hasJoined) step.order('roster/admit', { roster });
}

/** The steward has the registrar's signature of its node's removal. */
export function leaveNetwork(step: StewardStep): void {
  if (step.state.isRemoved) return;
  step.set({ isRemoved: true });
  step.observe('roster-left', { node: step.state.config.node });
  step.order('roster/leave', null);
}

export const changesPart: StewardPart = {
  restore: (step, records) => step.set({ roster: (records[rosterRecord] ?? null) as SignedRoster | null }),
  callbacks: { rosterDecided, rosterSaved, rosterSavedAgain },
  advance,
};
