/**
 * The properties of the models of a committee, and the texts that describe their actions and states in a
 * counterexample.
 */
import type { ModelProperty } from '../../../../checker/model.ts';
import type { RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';
import { roundCommitProtocol } from '../../../../protocols/learning/round-commit/protocol.ts';
import { isDiskTrouble, type Action } from './actions.ts';
import type { Committee, State } from './committee.ts';

/** The invariants of the protocol. */
export function promises(committee: Committee): readonly ModelProperty<State>[] {
  return roundCommitProtocol.invariants.map(({ name }) => ({
    name,
    kind: 'always',
    holds: (state) => committee.memoryOf(state).broken?.promise !== name,
    because: (state) => committee.memoryOf(state).broken?.because ?? '',
  }));
}

export function actionText({ members, parts }: Committee, action: Action): string {
  const member = members['member' in action ? action.member : action.to]!;
  if (action.what === 'cut') return `${member} is cut off for a while`;
  if (action.what === 'save') return `${member} has its oldest save on disk`;
  if (isDiskTrouble(action)) return `${member} ${troubleOf[action.what]}`;
  if (action.what === 'crash') {
    return `${member} crashes, keeping ${action.kept < 0 ? 'nothing' : `${action.kept} of its saves`}, and restarts`;
  }
  const end =
    action.crash === null
      ? ''
      : `, and crashes after ${action.crash.saves} saves${action.crash.keepsDisk ? '' : ' with an empty disk'}, and restarts`;
  if (action.what !== 'deliver') return `${member} ${verbOf[action.what]}${end}`;
  return `${members[action.from]!} > ${member} ${messageText(parts.message(action.message))}${end}`;
}

const verbOf = {
  stand: 'stands for election',
  beat: 'sends heartbeats',
  propose: 'proposes the model of round 1',
} as const;

const troubleOf = {
  refuse: 'is refused its oldest save by its disk',
  saveAgain: 'tries again to save what its disk refused',
  resign: 'leaves the lead to others, since its disk does not answer',
} as const;

/** `VoteRequested (term 2, lastIndex 1, lastTerm 1)` */
function messageText(message: RoundCommitMessage): string {
  const fields = Object.entries(message).flatMap(([name, value]) => {
    if (Array.isArray(value) && name === 'entries') return [`${value.length} entries`];
    return typeof value === 'number' || typeof value === 'boolean' ? [`${name} ${value}`] : [];
  });
  return `${message.kind} (${fields.join(', ')})`;
}

/** The state as words: each member, and what is on its way to it. */
export function describe(committee: Committee, state: State): Readonly<Record<string, string>> {
  const described: Record<string, string> = {};
  for (const [place, member] of committee.members.entries()) {
    const {
      state: { standing, term, votedFor, log, commitIndex },
      pending,
    } = committee.seatAt(state, place);
    const entries = log.map(
      (entry) =>
        `${entry.configuration?.members.join('+') ?? entry.decree.kind} of term ${entry.term}${entry.stored ? '' : ' (not on disk)'}`,
    );
    described[member] = `${standing} in term ${term}, voted for ${votedFor ?? 'no member'}`;
    described[`log of ${member}`] = `${entries.join(', ') || 'empty'}; decided up to ${commitIndex}`;
    if (pending.length > 0) described[`saves of ${member} under way`] = pending.map(({ key }) => key).join(', ');
    for (const [from, sender] of committee.members.entries()) {
      if (from === place) continue;
      const messages = committee.onTheWay(state, from, place);
      if (messages.length > 0) described[`${sender} > ${member}`] = messages.map(messageText).join('; ');
    }
  }
  return described;
}
