/**
 * Round commit: three aggregators agree on the model of a round despite crashes and partitions.
 *
 * The members of a committee elect a leader, and what the leader proposes is decided once a majority
 * has it on disk (Raft). This model holds no second description of that: it calls the functions of
 * src/protocols/raft and round-commit that the aggregators of every scenario call, and tries every order of
 * what can happen to three of them. A member may stand for election, a leader may propose the model of
 * round 1, any message may arrive next, a member may crash with any number of its last saves kept and
 * begin its next life, and the network may cut a member off, all at any moment, within the numbers
 * that the parameters give. In every state the protocol's own properties are judged.
 *
 *     orrery check examples/round-commit.ts --symmetry                        everything at once: some minutes
 *     orrery check examples/round-commit.ts --symmetry --set terms=2          seconds
 *     orrery check examples/round-commit.ts --symmetry --set terms=2 --set network=datagrams
 *     orrery check examples/round-commit.ts --symmetry --set network=echoes   everything at once, over datagrams and worse
 *     orrery run examples/round-commit.ts --seed 7
 *
 * What is left out:
 * - Time stands still. A member stands whenever the numbers allow, without asking for pre-votes: they
 *   change nothing at the member that answers them, and only hold candidates back. Heartbeats happen `heartbeats`
 *   times; without any, only a later leader sends again what a cut or crash has lost.
 * - A crash and a cut are one step each, at the moment of their end. As long as a member is dead or cut
 *   off it takes no input, which every member may do at any time; what was on its way to or from it is
 *   lost at the end. Of datagrams nothing is lost by either: one that never arrives is the same.
 * - `disks=prompt`: a disk answers before its member takes the next input, or the member crashes before
 *   any of these answers and keeps the saves before it. What may happen while a disk is at work is for
 *   `disks=late`, where every answer is a step of its own, or never comes, or is a refusal (`refusals`), and
 *   a leader may give up meanwhile; it has several times the states.
 * - `begins=led`: term 1 has a leader, and nothing is on its way. `begins=fresh` takes that election in.
 * - Models are recomputed at once and found right. Damaged records are not explored. committee-change.ts adds
 *   checkpoints and changes of the members.
 *
 * States that behave alike for ever count as one, with or without --symmetry: see `plainState` and
 * `canonicalSeat` in seat.ts, frame-numbers.ts, and `withoutSpent` in parts.ts. Over datagrams there are still too many
 * to take in everything at once; echoes.ts says what stands for them.
 *
 * Distinct states of complete checks with other bounds, with --symmetry:
 * - streams, prompt disks, terms up to 2, from the first moment (`begins=fresh`): 4,461,000
 * - datagrams, terms up to 2, a crash: 1,237,006
 * - datagrams, terms up to 3, a crash, no proposal: 2,933,644
 * - datagrams, terms up to 3, 2 candidacies, 1 proposal, no crash: 1,142,873
 * - streams, late disks, terms up to 2, a crash and a cut: 778,561
 * - streams, late disks, terms up to 3, 2 candidacies, a crash and a cut, no proposal: 876,273
 * - streams, late disks, terms up to 3, 2 candidacies, 2 proposals: 1,944,513
 * - streams, late disks that refuse a save, terms up to 2, 1 candidacy, 1 proposal, a crash: 294,254
 */
import { defineModel, type ParameterValues } from '../../../checker/model-file.ts';
import type { Model, ModelProperty } from '../../../checker/model.ts';
import { assert } from '../../../kernel/assert.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { majorityOf } from '../../../protocols/raft/rules.ts';
import type { Action, CommitteeBounds, Network } from './round-commit/actions.ts';
import { Committee, type State } from './round-commit/committee.ts';
import { MemberSymmetry } from './round-commit/renaming.ts';
import { firstSeat, type Plant, type Seat } from './round-commit/seat.ts';
import { actionText, describe, promises } from './round-commit/telling.ts';

const parameters = {
  begins: {
    about: 'with a committee that has no leader yet, or one whose first member leads term 1',
    default: 'led',
    oneOf: ['fresh', 'led'],
  },
  members: { about: 'how many members the committee has', default: 3, min: 1, max: 5 },
  terms: { about: 'the last term in which a member stands for election', default: 3, min: 1, max: 9 },
  candidacies: {
    about: 'how often members stand for election; 15 for as often as the terms allow',
    default: 15,
    min: 0,
    max: 15,
  },
  proposals: {
    about: 'how often a leader proposes a model of round 1; 15 for each leader one',
    default: 15,
    min: 0,
    max: 15,
  },
  crashes: { about: 'how often a member crashes', default: 1, min: 0, max: 15 },
  cuts: { about: 'how often a member is cut off from all others', default: 1, min: 0, max: 15 },
  heartbeats: { about: 'how often a leader sends heartbeats', default: 0, min: 0, max: 15 },
  refusals: {
    about: 'how often a disk refuses a save, which is tried again later; only of late disks',
    default: 0,
    min: 0,
    max: 15,
  },
  network: {
    about:
      'streams keep the order of messages; datagrams overtake each other, are not duplicated, and need not arrive; ' +
      'echoes do all that datagrams can, and arrive any number of times',
    default: 'streams',
    oneOf: ['streams', 'datagrams', 'echoes'],
  },
  disks: {
    about: 'whether a disk answers before the next input, or late',
    default: 'prompt',
    oneOf: ['prompt', 'late'],
  },
  trustDisks: { about: 'whether disks keep what they acknowledged; if not, a crash may also empty one', default: true },
} as const;

/** Values of the parameters. */
export type RoundCommitValues = ParameterValues<typeof parameters>;

/** Overrides for tests. */
export interface Alterations {
  /** A bug to be found. */
  readonly plant?: Plant;
  /** Where the members begin, and what was observed before. */
  readonly seats?: readonly Seat[];
  readonly history?: readonly Observation[];
}

export const model = defineModel({
  name: 'round-commit',
  about: 'A committee of aggregators decides the model of a round, through elections, crashes and cuts.',
  parameters,
  build: (values) => roundCommit(values),
});

/** The model of these values. */
export function roundCommit(
  values: RoundCommitValues,
  alterations: Alterations = {},
): Omit<Model<State, Action>, 'name' | 'about'> {
  assert(
    values.network !== 'echoes' || (values.trustDisks && values.disks === 'prompt'),
    'network=echoes is for disks that are prompt and keep what they acknowledged: leave trustDisks and disks as they are',
  );
  assert(values.refusals === 0 || values.disks === 'late', 'refusals are for late disks: set disks=late as well');
  const members = Array.from({ length: values.members }, (_, place) => makeNodeId('aggregator', place));
  const committee = new Committee(members, boundsOf(values), {
    // Time stands still, so time-outs are nothing and no silence is ever too long.
    electionTimeout: 0,
    heartbeatEvery: 0,
    checkpointEvery: 5,
    quorum: majorityOf(members.length),
    trustDisk: values.trustDisks,
    ...(alterations.plant === undefined ? {} : { plant: alterations.plant }),
  });
  const seats = alterations.seats ?? members.map((node) => firstSeat(node, members));
  const first = committee.begin(seats, alterations.history ?? []);
  return {
    init: () => [values.begins === 'led' && alterations.seats === undefined ? committee.settled(first, 0) : first],
    actions: (state) => committee.actions(state),
    next: (state, action) => committee.next(state, action),
    properties: [...promises(committee), ...witnesses(committee, values)],
    fingerprint: (state, words) => {
      for (let index = 0; index < committee.width; index += 1) words.word(state[index]!);
    },
    restore: (words) => committee.restore(words),
    symmetry: new MemberSymmetry(committee).symmetry(),
    actionText: (action) => actionText(committee, action),
    describe: (state) => describe(committee, state),
  };
}

function boundsOf({ network, disks, ...numbers }: RoundCommitValues): CommitteeBounds {
  return { ...numbers, network: network as Network, disks: disks as 'prompt' | 'late' };
}

/** What has to be seen somewhere, or the numbers are too small for anything to happen. */
function witnesses(committee: Committee, { proposals }: RoundCommitValues): readonly ModelProperty<State>[] {
  if (proposals === 0) return [];
  return [
    {
      name: 'every member knows that the round is decided',
      kind: 'sometimes',
      holds: (state) => committee.members.every((_, place) => knowsRound(committee.seatAt(state, place))),
    },
  ];
}

const knowsRound = ({ state: { log, commitIndex } }: Seat): boolean =>
  log.some(({ index, decree }) => index <= commitIndex && decree.kind === 'roundClosed');
