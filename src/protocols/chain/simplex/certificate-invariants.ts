/**
 * Properties of the certificates that honest validators accept, and of the votes that they cast.
 *
 * Journals of live nodes are merged by their clocks, so an effect may be seen before its cause. A property that misses
 * a cause therefore waits `graceUs` for it, or until the run ends.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { ChainData } from '../observations.ts';
import {
  ballotWords,
  choiceOf,
  noneRecent,
  placeOf,
  recentAt,
  recentEntry,
  remembered,
  viewWords,
  type Recent,
  type Said,
  type SeenBallot,
  type SeenMember,
} from './judging.ts';

const { property } = observing<ChainData>();

const graceUs = 5_000_000;
/** Views of each validator, and epochs, that are remembered. */
const rememberedFew = 64;

type Kind = SeenBallot['vote'];
type Held = { choice: string; fact: Said };
type HeldInView = { [kind in Kind]?: Held };

const acceptanceFact = (observation: ObservationOfKind<ChainData, 'certificate-accepted'>): Said =>
  factOf(observation, `accepted a certificate to ${ballotWords(observation.data)}`);

/** A property of two certificates of one view, whichever validators hold them. */
function neverInOneView(
  name: string,
  problem: string,
  clash: (a: Kind, b: Kind, isSameChoice: boolean) => boolean,
  subject: Kind,
) {
  const invariant: Property<Recent<HeldInView>> = property({
    name,
    kind: 'always',
    watches: ['certificate-accepted'],
    start: noneRecent,
    observe(views, observation) {
      const ballot = observation.data;
      const held = recentEntry(views, placeOf(ballot), remembered, (): HeldInView => ({}));
      if (held === undefined) return irrelevant;
      const choice = choiceOf(ballot);
      for (const [kind, other] of Object.entries(held) as [Kind, Held][]) {
        const isSame = other.choice === choice;
        if (!clash(kind, ballot.vote, isSame) && !clash(ballot.vote, kind, isSame)) continue;
        return violated(`${viewWords(ballot)} ${problem}`, other.fact, acceptanceFact(observation));
      }
      held[ballot.vote] ??= { choice, fact: acceptanceFact(observation) };
      return ballot.vote === subject ? satisfied : irrelevant;
    },
  });
  return invariant;
}

export const finalizedIsNotNullified = neverInOneView(
  'a finalized view is never nullified',
  'is both finalized and nullified',
  (a, b) => a === 'finalize' && b === 'nullify',
  'finalize',
);

export const finalizedHasNoRival = neverInOneView(
  'a finalized view certifies no other block',
  'is finalized, and has a certificate for another block',
  (a, b, isSame) => a === 'finalize' && b !== 'nullify' && !isSame,
  'finalize',
);

export const oneNotarizationAView = neverInOneView(
  'a view notarizes one block at most',
  'has two notarized blocks',
  (a, b, isSame) => a === 'notarize' && b === a && !isSame,
  'notarize',
);

/** A property of two ballots of one view that one validator observes. */
function neverByOneValidator(
  name: string,
  kind: 'certificate-accepted' | 'vote-cast',
  verb: string,
  clash: (a: Kind, b: Kind, isSameChoice: boolean) => boolean,
) {
  type Brief = readonly [choice: string, sequence: number, at: number];
  const invariant: Property<{ [node: NodeId]: Recent<{ [vote in Kind]?: Brief }> }> = property({
    name,
    kind: 'always',
    watches: [kind],
    start: () => ({}),
    observe(nodes, observation) {
      const { node, sequence, at } = observation;
      const ballot = observation.data;
      const held = recentEntry(
        (nodes[node] ??= noneRecent()),
        placeOf(ballot),
        rememberedFew,
        (): { [vote in Kind]?: Brief } => ({}),
      );
      if (held === undefined) return irrelevant;
      const choice = choiceOf(ballot);
      for (const [vote, before] of Object.entries(held) as [Kind, Brief][]) {
        if (!clash(vote, ballot.vote, before[0] === choice) && !clash(ballot.vote, vote, before[0] === choice)) {
          continue;
        }
        const [digest, parent] = before[0].split(' ') as [string, string];
        const words = `${verb} ${ballotWords({ ...ballot, vote, digest, parent: Number(parent) })}`;
        const facts = [
          { sequence: before[1], at: before[2], node, words },
          factOf(observation, `${verb} ${ballotWords(ballot)}`),
        ];
        return violated(`${node} ${words}, and also to ${ballotWords(ballot)}`, ...facts);
      }
      held[ballot.vote] ??= [choice, sequence, at];
      return satisfied;
    },
  });
  return invariant;
}

export const noValidatorHoldsBoth = neverByOneValidator(
  'no validator holds a nullification and a finalization of one view',
  'certificate-accepted',
  'accepted a certificate to',
  (a, b) => a === 'finalize' && b === 'nullify',
);

export const noConflictingVotes = neverByOneValidator(
  'an honest validator never casts conflicting votes',
  'vote-cast',
  'voted to',
  (a, b, isSame) => (a === b ? !isSame : a === 'finalize' && b === 'nullify'),
);

type Passing = { final?: Said; passedBy?: Said };

export const noneOverAFinalizedView: Property<Recent<Passing>> = property({
  name: 'no notarized block passes over a finalized view',
  kind: 'always',
  watches: ['certificate-accepted'],
  start: noneRecent,
  observe(views, observation) {
    const ballot = observation.data;
    const { vote, epoch, view, parent } = ballot;
    if (vote === 'nullify') return irrelevant;
    for (let one = Math.max(parent + 1, view - remembered / 2); one <= view; one += 1) {
      const entry = recentEntry(views, placeOf({ epoch, view: one }), remembered, (): Passing => ({}));
      if (entry === undefined) continue;
      if (one < view) entry.passedBy ??= acceptanceFact(observation);
      else if (vote === 'finalize') entry.final ??= acceptanceFact(observation);
      if (entry.final === undefined || entry.passedBy === undefined) continue;
      return violated(
        `a notarized block passes over the finalized ${viewWords({ epoch, view: one })}`,
        entry.final,
        entry.passedBy,
      );
    }
    return satisfied;
  },
});

/** Removes and gives the effects that have waited long enough for their causes. */
function due<Owed extends { fact: Said }>(owed: Owed[], { kind, data, at }: Observation): Owed[] {
  if (kind === 'world-run-ended' && data.complete === true) return owed.splice(0);
  const waiting = owed.findIndex(({ fact }) => at - fact.at <= graceUs);
  return owed.splice(0, waiting === -1 ? owed.length : waiting);
}

type Notarized = { [choice: string]: true };

/** One validator may see a finalization alone, but the honest ones among its signers saw the notarization. */
export const finalizedWasNotarized: Property<{ views: Recent<Notarized>; owed: { ballot: SeenBallot; fact: Said }[] }> =
  property({
    name: 'a finalized block was notarized',
    kind: 'always',
    watches: ['certificate-accepted', 'world-run-ended'],
    start: () => ({ views: noneRecent(), owed: [] }),
    observe({ views, owed }, observation) {
      for (const { ballot, fact } of due(owed, observation)) {
        const notarized = recentAt(views, placeOf(ballot));
        if (notarized === undefined || notarized[choiceOf(ballot)] === true) continue;
        return violated(
          `no honest validator saw a notarization of the block that ${viewWords(ballot)} finalized`,
          fact,
        );
      }
      const { kind, data: ballot } = observation;
      if (kind !== 'certificate-accepted' || ballot.vote === 'nullify') return irrelevant;
      const notarized = recentEntry(views, placeOf(ballot), remembered, (): Notarized => ({}));
      if (notarized === undefined) return irrelevant;
      if (ballot.vote === 'notarize') notarized[choiceOf(ballot)] = true;
      else if (notarized[choiceOf(ballot)] !== true) owed.push({ ballot, fact: acceptanceFact(observation) });
      return ballot.vote === 'finalize' ? satisfied : irrelevant;
    },
  });

type Nodes = { [node: NodeId]: true };
/**
 * Who cast each vote of a view. A killed live node may have sent its last votes before it journalled them, so it is
 * `excused`.
 */
type Cast = { voters: { [vote: string]: Nodes }; excused: Nodes };

type Signing = {
  epochs: Recent<readonly SeenMember[]>;
  views: Recent<Cast>;
  liars: Nodes;
  /** The place of each validator's newest vote. */
  newest: { [node: NodeId]: number };
  owed: { ballot: SeenBallot; signers: NodeId[]; fact: Said }[];
};

const voteOf = (ballot: SeenBallot): string => `${ballot.vote} ${choiceOf(ballot)}`;
const castIn = ({ views }: Signing, ballot: SeenBallot): Cast | undefined =>
  recentEntry(views, placeOf(ballot), remembered / 4, () => ({ voters: {}, excused: {} }));

/** The honest ones among `signers` that were not seen to cast the ballot. */
function listUnseenSigners(state: Signing, ballot: SeenBallot, signers: readonly NodeId[]): NodeId[] {
  const cast = castIn(state, ballot);
  if (cast === undefined) return [];
  const voters = cast.voters[voteOf(ballot)] ?? {};
  return signers.filter((node) => voters[node] !== true && state.liars[node] !== true && cast.excused[node] !== true);
}

function judgeCertificate(
  state: Signing,
  observation: ObservationOfKind<ChainData, 'certificate-accepted'>,
): PropertyOutcome {
  const ballot = observation.data;
  const bitmap = observation.data.signers;
  const members = recentAt(state.epochs, ballot.epoch);
  if (members === undefined) return irrelevant;
  const signers: NodeId[] = [];
  let power = 0;
  let total = 0;
  for (let index = 0; index < Math.max(members.length, bitmap.length * 8); index += 1) {
    const member = members[index];
    total += member?.power ?? 0;
    if (((bitmap[Math.floor(index / 8)] ?? 0) & (1 << (index % 8))) === 0) continue;
    if (member === undefined) {
      return violated(`a certificate names signer ${index} of ${members.length} members`, acceptanceFact(observation));
    }
    power += member.power;
    signers.push(member.node);
  }
  if (3 * power <= 2 * total) {
    return violated(`a certificate has the power ${power} of ${total}, and so no quorum`, acceptanceFact(observation));
  }
  const missing = listUnseenSigners(state, ballot, signers);
  if (missing.length > 0) state.owed.push({ ballot, signers: missing, fact: acceptanceFact(observation) });
  return satisfied;
}

export const certificatesAreValid: Property<Signing> = property({
  name: 'certificates are valid',
  kind: 'always',
  watches: [
    'certificate-accepted',
    'vote-cast',
    'epoch-entered',
    'world-adversary-started',
    'world-killed',
    'world-run-ended',
  ],
  start: () => ({ epochs: noneRecent(), views: noneRecent(), liars: {}, newest: {}, owed: [] }),
  observe(state, observation) {
    const { kind, node, data } = observation;
    for (const { ballot, signers, fact } of due(state.owed, observation)) {
      const [signer] = listUnseenSigners(state, ballot, signers);
      if (signer !== undefined) {
        return violated(`a certificate names ${signer}, which never voted to ${ballotWords(ballot)}`, fact);
      }
    }
    if (kind === 'certificate-accepted') return judgeCertificate(state, observation);
    if (kind === 'vote-cast') {
      const ballot = observation.data;
      const cast = castIn(state, ballot);
      if (cast !== undefined) (cast.voters[voteOf(ballot)] ??= {})[node] = true;
      state.newest[node] = Math.max(state.newest[node] ?? 0, placeOf(ballot));
    } else if (kind === 'epoch-entered') {
      recentEntry(state.epochs, data.epoch, rememberedFew, () => data.members);
    } else if (kind === 'world-adversary-started') state.liars[node] = true;
    else if (kind === 'world-killed') {
      for (const place of state.views.order) {
        if (place >= (state.newest[node] ?? 0)) recentAt(state.views, place)!.excused[node] = true;
      }
    }
    return irrelevant;
  },
});
