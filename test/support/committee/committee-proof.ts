/** Checks of src/apps/learning/models/round-commit, where else they begin, and the bugs that they must find. */
import {
  roundCommit,
  type Alterations,
  type RoundCommitValues,
} from '../../../src/apps/learning/models/round-commit.ts';
import {
  blobOf,
  modelNumber,
  roundCommand,
  type Plant,
  type SeatOptions,
} from '../../../src/apps/learning/models/round-commit/seat.ts';
import { wholeExploration } from '../../../src/checker/exploration.ts';
import { ModelCheck } from '../../../src/checker/model-check.ts';
import type { Model } from '../../../src/checker/model.ts';
import {
  turnOf,
  type CommitteeEntry,
  type CommitteeOutcome,
} from '../../../src/protocols/learning/round-commit/committee.ts';
import { advanceCommit } from '../../../src/protocols/raft/commitment.ts';
import { standForElection, takeStoredVote } from '../../../src/protocols/raft/elections.ts';
import { entryAt, heldIndex, voteIsStored } from '../../../src/protocols/raft/rules.ts';
import { change, note, type RaftStep } from '../../../src/protocols/raft/step.ts';
import { committeeOptions, CommitteeWorld } from './committee-world.ts';

/** Nothing happens but what a check asks for. */
const quiet: RoundCommitValues = {
  begins: 'led',
  members: 3,
  terms: 1,
  candidacies: 0,
  proposals: 0,
  crashes: 0,
  cuts: 0,
  heartbeats: 0,
  refusals: 0,
  network: 'streams',
  disks: 'prompt',
  trustDisks: true,
};

/** The model with these values in place of nothing. */
export function committeeModel(values: Partial<RoundCommitValues>, alterations: Alterations = {}) {
  return { ...roundCommit({ ...quiet, ...values }, alterations), name: 'round-commit', about: 'A committee.' };
}

/** What a check has visited, and the first promise that it found broken, with a shortest path to that. */
export interface Checked {
  readonly outcome: 'pass' | 'fail' | 'bounded';
  /** Different states, and how often one was met. */
  readonly unique: number;
  readonly met: number;
  readonly depth: number;
  readonly violation?: { readonly property: string; readonly because: string | null; readonly path: readonly string[] };
}

export function check(
  values: Partial<RoundCommitValues>,
  alterations: Alterations & { readonly symmetry?: boolean } = {},
): Checked {
  return checkModel(committeeModel(values, alterations), alterations.symmetry ?? false);
}

export function checkModel<State, Action>(model: Model<State, Action>, symmetry: boolean): Checked {
  const whole = new ModelCheck(model, 'bfs', { ...wholeExploration, symmetry });
  while (!whole.advance(100_000));
  if (whole.crash !== null) throw whole.crash.error;
  const { visited, generated, depth } = whole.exploration;
  const known = { outcome: whole.outcome(), unique: visited.count, met: generated, depth };
  const broken = whole.verdicts().find(({ kind, verdict }) => kind === 'always' && verdict === 'fails');
  if (broken === undefined) return known;
  const { property, because, path } = broken;
  return {
    ...known,
    violation: { property, because, path: path!.steps.map(({ action }) => model.actionText(action)) },
  };
}

/** A check that begins where a world stands, with nothing in flight. */
export function checkFrom(world: CommitteeWorld, values: Partial<RoundCommitValues>, plant?: Plant): Checked {
  const seats = world.members.map((node) => world.seat(node));
  const alterations = { seats, history: world.observations, ...(plant === undefined ? {} : { plant }) };
  return check({ ...values, members: world.members.length }, alterations);
}

/** Time stands still here, so time-outs are nothing and no silence is ever too long. */
const timeless: SeatOptions = { ...committeeOptions, electionTimeout: 0, heartbeatEvery: 0 };

/** A committee of which nobody has said anything. */
export function freshCommittee(count: number): CommitteeWorld {
  const world = new CommitteeWorld(count, timeless);
  world.stepUs = 0;
  return world;
}

/** Figure 8 (b) with three members: one holds an entry of term 2, another one of term 3, both undecided. */
function figure8(): CommitteeWorld {
  const world = freshCommittee(3);
  const held = (index: number, term: number): CommitteeEntry => ({
    index,
    term,
    decree: roundCommand(term, index),
    model: blobOf(modelNumber(term)),
    evidence: null,
    verified: true,
    stored: true,
    disputed: false,
  });
  const logs = [[held(1, 1), held(2, 2)], [held(1, 1)], [held(1, 1), held(2, 3)]];
  for (const [place, node] of world.members.entries()) {
    world.place(node, { term: 3, log: logs[place]! });
    for (const { index, term } of logs[place]!) world.note(node, 'entry-stored', { index, term });
  }
  return world;
}

/**
 * On the way to Figure 8 (c): the first member was elected in term 4 and has sent its entry of term 2 to
 * the second, whose disk has yet to answer. The third has heard of the term, and its answer is lost.
 */
export function figure8Led(): CommitteeWorld {
  const world = figure8();
  const [first, second, third] = world.members as [string, string, string];
  world.give(first, (state) => turnOf(state, standForElection));
  world.saveAll(first);
  world.deliver(first, second);
  world.saveAll(second);
  world.deliver(second, first);
  world.beat(first);
  while (world.deliver(first, second) || world.deliver(second, first));
  while (world.deliver(first, third));
  world.breakConnections(third);
  return world;
}

export const after = (
  { state, commands, heard = false }: CommitteeOutcome,
  write: (turn: RaftStep) => void,
): CommitteeOutcome => {
  const more = turnOf(state, write);
  return { state: more.state, commands: [...commands, ...more.commands], heard };
};

/** A leader takes its own disk for enough. */
export const commitsAlone: Plant = (outcome) => {
  const { standing, quorum } = outcome.state;
  return after(outcome, (turn) => {
    if (standing !== 'leader') return;
    change(turn, { quorum: 1 });
    advanceCommit(turn);
    change(turn, { quorum });
  });
};

/** A vote leaves before it is on disk. */
export const votesBeforeSaving: Plant = (outcome) =>
  after(outcome, (turn) => {
    const { voteStored, voteSequence, voteOwed } = turn.state;
    if (voteIsStored(turn.state) || voteOwed === null) return;
    change(turn, { voteStored: voteSequence });
    takeStoredVote(turn, 0);
    change(turn, { voteStored });
  });

/** A leader decides by counting, whatever the term of the entry (Figure 8). */
export const countsEarlierTerms: Plant = (outcome) =>
  after(outcome, (turn) => {
    const { standing, followers, quorum, commitIndex, members } = turn.state;
    if (standing !== 'leader') return;
    const stored = turn.state.log.findLast((entry) => entry.stored)?.index ?? 0;
    const matches = [stored, ...followers.map(({ matchIndex }) => matchIndex)].sort((a, b) => b - a);
    const next = Math.min(matches[quorum - 1] ?? 0, heldIndex(turn.state));
    if (next <= commitIndex) return;
    change(turn, { commitIndex: next });
    for (let index = commitIndex + 1; index <= next; index += 1) {
      const entry = entryAt(turn.state, index)!;
      note(turn, 'entry-committed', {
        index,
        term: entry.term,
        ...turn.contents.describe(entry),
        members: members.length,
      });
    }
  });
