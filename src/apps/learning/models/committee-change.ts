/**
 * Committee change: leaders add and remove members, despite elections and crashes.
 *
 * This is the model of round-commit.ts, with its real code, properties and abstractions, and with two more steps. A
 * leader may try at any moment to remove any member or to make any learner a member, caught up or not. Any node may
 * take a checkpoint.
 *
 * It begins in term 1, with the newcomers as learners. Messages keep their order, and disks are prompt. With
 * `steps=exchanges`, two nodes deliver all messages between them in one step, answers included, and no node crashes
 * within a step. With `steps=calls`, a follower's messages are also lost unless they are answers within such a step.
 * That leaves out more orders, but reaches the three terms of four members that the bug of 2015 needs.
 */
import { defineModel, type ParameterValues } from '../../../checker/model-file.ts';
import type { Model, ModelProperty } from '../../../checker/model.ts';
import { inIdOrder, makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { turnOf, wishMembers } from '../../../protocols/learning/round-commit/committee.ts';
import { proposeConfiguration } from '../../../protocols/raft/changing-members.ts';
import { saveCheckpoint } from '../../../protocols/raft/checkpoints.ts';
import { configurationAt, latestConfiguration } from '../../../protocols/raft/configurations.ts';
import { majorityOf, termAt } from '../../../protocols/raft/rules.ts';
import type { RaftStep } from '../../../protocols/raft/step.ts';
import type { Action as CommitteeAction } from './round-commit/actions.ts';
import { Committee, type State } from './round-commit/committee.ts';
import { emptyChannel } from './round-commit/parts.ts';
import { MemberSymmetry } from './round-commit/renaming.ts';
import { firstSeat, type Plant } from './round-commit/seat.ts';
import { actionText, describe, promises } from './round-commit/telling.ts';

const parameters = {
  members: { about: 'how many members the committee begins with', default: 3, min: 1, max: 5 },
  newcomers: { about: 'how many learners it begins with', default: 1, min: 0, max: 2 },
  changes: { about: 'how often a leader adds or removes a member', default: 2, min: 1, max: 7 },
  candidacies: { about: 'how often members stand for election', default: 1, min: 0, max: 7 },
  crashes: { about: 'how often a node crashes', default: 0, min: 0, max: 7 },
  checkpoints: { about: 'how often a node takes a checkpoint', default: 0, min: 0, max: 7 },
  trustDisks: { about: 'whether disks keep what they acknowledged; if not, a crash may also empty one', default: true },
  steps: {
    about:
      'whether a step delivers one message, or all between two nodes; calls also lose what a follower says unasked',
    default: 'exchanges',
    oneOf: ['messages', 'exchanges', 'calls'],
  },
} as const;

/** Values of the parameters. */
export type CommitteeChangeValues = ParameterValues<typeof parameters>;

/** Bugs to be found. */
export interface Plants {
  readonly plant?: Plant;
  readonly propose?: typeof proposeConfiguration;
}

type Action =
  | CommitteeAction
  | { readonly what: 'change'; readonly member: number; readonly other: number; readonly isRemoval: boolean }
  | { readonly what: 'exchange'; readonly member: number; readonly other: number }
  | { readonly what: 'checkpoint'; readonly member: number };

export const model = defineModel({
  name: 'committee-change',
  about: 'A committee of aggregators adds and removes members, through elections and crashes.',
  parameters,
  build: (values) => committeeChange(values),
});

/** The model of these values. */
export function committeeChange(
  values: CommitteeChangeValues,
  plants: Plants = {},
): Omit<Model<State, Action>, 'name' | 'about'> {
  const changing = new ChangingCommittee(values, plants);
  const { committee } = changing;
  return {
    init: () => [changing.first()],
    actions: (state) => changing.actions(state),
    next: (state, action) => changing.next(state, action),
    properties: [...promises(committee), changeIsDecided(committee, values.members)],
    fingerprint: (state, words) => {
      for (const word of state) words.word(word);
    },
    restore: (words) => committee.restore(words),
    symmetry: new MemberSymmetry(committee, values.members).symmetry(),
    actionText: (action) => textOf(committee, action),
    describe: (state) => describe(committee, state),
  };
}

/** The states of a committee whose members change, and what may happen in them. */
class ChangingCommittee {
  readonly committee: Committee;
  readonly #values: CommitteeChangeValues;
  /** For each node, the input by which a leader adds or removes it. */
  readonly #changeInputs: readonly number[];
  readonly #checkpointInput: number;

  constructor(values: CommitteeChangeValues, { propose = proposeConfiguration, ...planted }: Plants) {
    const nodes = Array.from({ length: values.members + values.newcomers }, (_, at) => makeNodeId('aggregator', at));
    const unused = { proposals: 0, heartbeats: 0, cuts: 0, refusals: 0 };
    const timeless = { electionTimeout: 0, heartbeatEvery: 0, checkpointEvery: 1 };
    this.#values = values;
    this.committee = new Committee(
      nodes,
      { ...values, ...unused, terms: values.candidacies + 1, network: 'streams', disks: 'prompt' },
      { ...timeless, ...planted, quorum: majorityOf(values.members), trustDisk: values.trustDisks },
    );
    this.#changeInputs = nodes.map((node) => this.#inputOf((step) => addOrRemove(step, node, propose)));
    this.#checkpointInput = this.#inputOf(takeCheckpoint);
  }

  #inputOf(write: (step: RaftStep) => void): number {
    return this.committee.parts.addInput((state) => turnOf(state, write));
  }

  first(): State {
    const { committee } = this;
    const members = committee.members.slice(0, this.#values.members);
    const learners = committee.members.slice(this.#values.members);
    const seats = committee.members
      .map((node) => firstSeat(node, members))
      .map((seat) => ({ ...seat, state: wishMembers(seat.state, { version: 1, members: committee.members }).state }));
    const led = committee.settled(committee.begin(seats, []), 0);
    const addLearners = this.#inputOf((step) => proposeConfiguration(step, { members, learners, version: 1 }));
    return learners.length === 0 ? led : committee.quiet(committee.given(led, 0, addLearners));
  }

  actions(state: State): readonly Action[] {
    const { committee } = this;
    const added = committee.members.flatMap((_, member) => this.#initiativesOf(state, member));
    if (this.#values.steps === 'messages') return [...committee.actions(state), ...added];
    const whole = committee
      .actions(state)
      .filter((action) => action.what === 'crash' || (action.what === 'stand' && action.crash === null));
    const exchanges = committee.channels
      .filter(({ at }) => state[at] !== emptyChannel)
      .map(({ from, to }): Action => ({ what: 'exchange', member: from, other: to }));
    return [...exchanges, ...whole, ...added];
  }

  #initiativesOf(state: State, member: number): readonly Action[] {
    const { committee } = this;
    const { standing, members } = committee.seatAt(state, member).state;
    const actions: Action[] = committee.left(state, 'checkpoints') > 0 ? [{ what: 'checkpoint', member }] : [];
    if (standing !== 'leader' || committee.left(state, 'changes') === 0) return actions;
    // A sole member cannot recover from the loss of its disk.
    const membersMin = this.#values.trustDisks ? 1 : 2;
    for (const [other, node] of committee.members.entries()) {
      const isRemoval = members.includes(node);
      if (!isRemoval || members.length > membersMin) actions.push({ what: 'change', member, other, isRemoval });
    }
    return actions;
  }

  /** The oldest message in each direction. */
  #deliveriesBetween(state: State, one: number, other: number): readonly CommitteeAction[] {
    const oldest = (from: number, to: number): CommitteeAction[] => {
      const [message] = this.committee.parts.channel(state[this.committee.channelAt(from, to)]!);
      return message === undefined ? [] : [{ what: 'deliver', from, to, position: 0, message, crash: null }];
    };
    return [...oldest(one, other), ...oldest(other, one)];
  }

  next(state: State, action: Action): State | null {
    const after = this.#after(state, action);
    if (after === null || this.#values.steps !== 'calls') return after;
    const pruned = after.slice();
    for (const { from, at } of this.committee.channels) {
      if (this.committee.seatAt(after, from).state.standing === 'follower') pruned[at] = emptyChannel;
    }
    return pruned;
  }

  #after(state: State, action: Action): State | null {
    const { committee } = this;
    if (action.what === 'exchange') {
      const deliveries = this.#deliveriesBetween(state, action.member, action.other);
      if (deliveries.length === 0) return state;
      return this.#after(committee.next(state, deliveries[0]!)!, action);
    }
    if (action.what !== 'change' && action.what !== 'checkpoint') return committee.next(state, action);
    const after =
      action.what === 'change'
        ? committee.given(state, action.member, this.#changeInputs[action.other]!, 'changes')
        : committee.given(state, action.member, this.#checkpointInput, 'checkpoints');
    return after[action.member] === state[action.member] ? null : after;
  }
}

function addOrRemove(step: RaftStep, node: NodeId, propose: typeof proposeConfiguration): void {
  const { members, learners } = latestConfiguration(step.state);
  const isOther = (other: NodeId): boolean => other !== node;
  if (members.includes(node)) propose(step, { members: members.filter(isOther), learners, version: 1 });
  if (!learners.includes(node)) return;
  propose(step, { members: inIdOrder([...members, node]), learners: learners.filter(isOther), version: 1 });
}

function takeCheckpoint(step: RaftStep): void {
  const index = step.state.commitIndex;
  saveCheckpoint(step, { ...step.contents.first, index, term: termAt(step.state, index) ?? 0 });
}

function changeIsDecided(committee: Committee, founders: number): ModelProperty<State> {
  const knowsChange = (state: State, place: number): boolean => {
    const member = committee.seatAt(state, place).state;
    return configurationAt(member, member.commitIndex).members.length !== founders;
  };
  return {
    name: 'a change is decided',
    kind: 'sometimes',
    holds: (state) => committee.members.some((_, place) => knowsChange(state, place)),
  };
}

function textOf(committee: Committee, action: Action): string {
  const { members } = committee;
  switch (action.what) {
    case 'change':
      return `${members[action.member]!} ${action.isRemoval ? 'removes' : 'adds'} ${members[action.other]!}`;
    case 'exchange':
      return `${members[action.member]!} and ${members[action.other]!} exchange their messages`;
    case 'checkpoint':
      return `${members[action.member]!} takes a checkpoint`;
    default:
      return actionText(committee, action);
  }
}
