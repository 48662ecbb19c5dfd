/**
 * What a network with invitations promises of its roster.
 *
 * A steward *loses its records* when it starts from a backup, or when a disk fault has damaged them. Each property says
 * what that excuses. A kill excuses nothing.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Fact,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import { registrarSteward } from './messages.ts';
import type { RosterData } from './observations.ts';
import { keyNumberAt } from './signed-roster.ts';

const { property, isKind } = observing<RosterData>();

/** A fact as a plain value, which the state of a property must be. */
export type PlainFact = Readonly<Pick<Fact, keyof Fact>>;

/** Whether the observer starts without some of what it had saved. */
export const hasLostRecords = (observation: Observation): boolean =>
  isKind(observation, 'world-restored') && (observation.data.backup !== undefined || observation.data.lost.length > 0);

type AdoptedRoster = RosterData['roster-adopted'];
type Adoption = { readonly roster: AdoptedRoster; readonly fact: PlainFact };

/** What `earlier` has and `later` has lost; undefined if nothing is lost. */
function findLoss(later: AdoptedRoster, earlier: AdoptedRoster): string | undefined {
  if (later.version < earlier.version) return `version ${earlier.version}`;
  // A new key of the registrar overrides what the old key has signed.
  if (keyNumberAt(later.version) > keyNumberAt(earlier.version)) return undefined;

  const revivedId = earlier.removed.find((id) => !later.removed.includes(id));
  if (revivedId !== undefined) return `the removal of ${revivedId}`;

  const remainingIds = Object.keys(earlier.keys).filter((id) => !later.removed.includes(id));
  const [lostMemberId] = remainingIds.filter((id) => !(id in later.keys)).sort();
  return lostMemberId && `the member ${lostMemberId}`;
}

/**
 * A steward that has lost its records may begin again with an older roster, but no other steward may go back to that
 * roster. After a restart, a follower may also lack a roster that its disk had refused.
 */
const neverRollsBack: Property<Record<'held' | 'saved', Record<NodeId, Adoption>>> = property({
  name: 'a roster never rolls back',
  kind: 'always',
  watches: ['roster-adopted', 'world-restored'],
  start: () => ({ held: {}, saved: {} }),
  observe({ held, saved }, observation) {
    const { node } = observation;
    if (observation.kind === 'world-restored') {
      delete held[node];
      if (hasLostRecords(observation)) delete saved[node];
      return irrelevant;
    }

    const roster = observation.data;
    const fact = factOf(observation, `${roster.node} adopted version ${roster.version}`);
    const previousAdoption = held[node] ?? saved[node];
    held[node] = { roster, fact };
    if (roster.isSaved || node === registrarSteward) saved[node] = held[node];
    if (previousAdoption === undefined) return irrelevant;

    const loss = findLoss(roster, previousAdoption.roster);
    return loss === undefined
      ? satisfied
      : violated(`the roster of ${roster.node} has lost ${loss}`, previousAdoption.fact, fact);
  },
});

type Admissions = { keys: Record<NodeId, { key: string; fact: PlainFact }>; isRestored: boolean };

/**
 * The registrar signs one key for an id, and only that key's site is told that it has joined. A registrar that has lost
 * its records may give an id away again if its restored roster lacks the key.
 */
const oneKeyPerInvitation: Property<Admissions & { signed: string[] }> = property({
  name: 'an invitation admits one key',
  kind: 'always',
  watches: ['roster-adopted', 'roster-joined', 'world-restored'],
  start: () => ({ keys: {}, signed: [], isRestored: false }),
  observe(state, observation) {
    const { kind, node, data } = observation;
    if (kind === 'roster-joined') {
      if (state.signed.includes(`${data.as} ${data.key}`)) return satisfied;
      const fact = factOf(observation, `${data.node} joined as ${data.as}`);
      return violated(`the invitation of ${data.as} admitted a key that the registrar has not adopted`, fact);
    }
    if (node !== registrarSteward) return irrelevant;
    if (kind === 'world-restored') {
      state.isRestored ||= hasLostRecords(observation);
      return irrelevant;
    }

    if (state.isRestored) Object.assign(state, { keys: {}, isRestored: false });
    for (const id of Object.keys(data.keys).sort()) {
      if (id === data.node) continue;
      const key = data.keys[id]!;
      const fact = factOf(observation, `version ${data.version} gives ${id} the key ${key.slice(0, 8)}`);
      const firstAdmission = (state.keys[id] ??= { key, fact });
      if (firstAdmission.key !== key) {
        return violated(`the invitation of ${id} admitted two keys`, firstAdmission.fact, fact);
      }
      if (!state.signed.includes(`${id} ${key}`)) state.signed.push(`${id} ${key}`);
    }
    return irrelevant;
  },
});

type Secrecy = {
  /** The removals that the registrar has signed. */
  removals: Record<NodeId, PlainFact>;
  /** For each node, the removals in its steward's roster. */
  known: Record<NodeId, readonly NodeId[]>;
  /** For each document, the nodes that were removed before the registrar signed that document. */
  barred: Record<string, readonly NodeId[]>;
  newestVersion: number;
  /** Whether the registrar has lost a version of the roster, so that one version number may name two rosters. */
  hasForked: boolean;
};

/** Notes a document that the registrar signs, and judges a document that a follower gets. */
function judgeDocument(state: Secrecy, observation: Observation, holder: NodeId, document: string): PropertyOutcome {
  if (observation.node === registrarSteward) state.barred[document] ??= Object.keys(state.removals);

  const barred = state.barred[document] ?? [];
  if (state.hasForked || barred.length === 0) return irrelevant;
  if (!barred.includes(holder)) return satisfied;

  const fact = factOf(observation, `${holder} got ${document}`);
  return violated(`${holder} got a document that was signed since its removal`, state.removals[holder]!, fact);
}

function noteRoster(state: Secrecy, observation: ObservationOfKind<RosterData, 'roster-adopted'>): void {
  const { node, version, removed } = observation.data;
  state.known[node] = removed;
  if (observation.node !== registrarSteward) return;

  state.hasForked ||= version < state.newestVersion;
  state.newestVersion = version;
  for (const id of removed) state.removals[id] ??= factOf(observation, `version ${version} removed ${id}`);
}

/**
 * A node that knows of a removal sends that site no frame, and the site gets no document that was signed since. Only the
 * second part is excused, once the registrar has started from a backup that lacks a version of the roster.
 */
const nothingForRemoved: Property<Secrecy> = property({
  name: 'a removed site gets nothing new',
  kind: 'always',
  watches: ['roster-adopted', 'document-adopted', 'world-sent-to-removed'],
  start: () => ({ removals: {}, known: {}, barred: {}, newestVersion: 0, hasForked: false }),
  observe(state, observation) {
    if (observation.kind === 'roster-adopted') {
      noteRoster(state, observation);
      const { node, version } = observation.data;
      return judgeDocument(state, observation, node, `version ${version} of the roster`);
    }
    if (observation.kind === 'document-adopted') {
      const { node, name, version, signature } = observation.data;
      return judgeDocument(state, observation, node, `version ${version} of the ${name} (${signature.slice(0, 8)})`);
    }

    const { node, data } = observation;
    if (state.known[node]?.includes(data.to) !== true) return irrelevant;
    const fact = factOf(observation, `${node} sent it a ${data.kind}`);
    return violated(`${node} talked to ${data.to}, and knew of its removal`, state.removals[data.to] ?? fact, fact);
  },
});

type Signers = {
  registrar: NodeId;
  /** The registrar's keys, in the order in which a steward has first adopted them. */
  keys: string[];
  /**
   * For each steward, the index in `keys` of the latest key that it has adopted: in memory (`held`), and on its disk
   * (`saved`).
   */
  held: Record<NodeId, { index: number; fact: PlainFact }>;
  saved: Signers['held'];
};

/**
 * A steward that has adopted the registrar's new key accepts nothing signed with an earlier key. A steward that has
 * lost its records may do so, until it has caught up again.
 */
const replacedKeyIsRefused: Property<Signers> = property({
  name: 'a replaced key of the registrar is refused',
  kind: 'always',
  watches: ['roster-adopted', 'document-adopted', 'world-restored'],
  start: () => ({ registrar: '', keys: [], held: {}, saved: {} }),
  observe(state, observation) {
    const { keys, held, saved } = state;
    const { node: steward, kind, data } = observation;
    if (kind === 'world-restored') {
      delete held[steward];
      if (hasLostRecords(observation)) delete saved[steward];
      return irrelevant;
    }

    const previousKey = held[steward] ?? saved[steward];
    const documentName = `version ${data.version} of the ${kind === 'roster-adopted' ? 'roster' : data.name}`;
    const fact = factOf(observation, `${data.node} adopted ${documentName}`);
    let index = keyNumberAt(data.version);
    if (kind === 'roster-adopted') {
      if (steward === registrarSteward) state.registrar = data.node;
      const key = data.keys[state.registrar];
      if (key === undefined) return irrelevant;
      if (!keys.includes(key)) keys.push(key);
      index = keys.indexOf(key);
      held[steward] = { index, fact };
      if (data.isSaved) saved[steward] = held[steward];
    }
    if (previousKey === undefined || previousKey.index <= 0) return irrelevant;
    return index >= previousKey.index
      ? satisfied
      : violated(`${data.node} took ${documentName} under a replaced key`, previousKey.fact, fact);
  },
});

/** The simulator checks this after each change. A lag is excused while a fault lasts or a machine stays down. */
const catchesUp: Property<null> = property({
  name: 'the network recovers after faults',
  kind: 'always',
  watches: ['world-network-checked'],
  start: () => null,
  observe(_, observation) {
    const { lags, isHealed } = observation.data;
    if (lags.length === 0) return satisfied;
    if (!isHealed) return irrelevant;
    return violated(`long after the last fault, ${lags[0]}`, ...lags.map((lag) => factOf(observation, lag)));
  },
});

export const rosterInvariants: readonly Property[] = [
  replacedKeyIsRefused,
  neverRollsBack,
  oneKeyPerInvitation,
  nothingForRemoved,
  catchesUp,
];
