/** Checks of src/apps/learning/models/committee-change.ts, and the bugs that they must find. */
import {
  committeeChange,
  type CommitteeChangeValues,
  type Plants,
} from '../../../src/apps/learning/models/committee-change.ts';
import { hasCommittedInTerm, hasUncommittedChange } from '../../../src/protocols/raft/changing-members.ts';
import { advanceCommit } from '../../../src/protocols/raft/commitment.ts';
import { appendEntry } from '../../../src/protocols/raft/leading.ts';
import type { RaftState } from '../../../src/protocols/raft/member.ts';
import { change } from '../../../src/protocols/raft/step.ts';
import { after, checkModel, type Checked } from './committee-proof.ts';

const least: CommitteeChangeValues = {
  members: 3,
  newcomers: 0,
  changes: 1,
  candidacies: 0,
  crashes: 0,
  checkpoints: 0,
  trustDisks: true,
  steps: 'exchanges',
};

export function changeModel(values: Partial<CommitteeChangeValues>, plants: Plants = {}) {
  return { ...committeeChange({ ...least, ...values }, plants), name: 'committee-change', about: 'A committee.' };
}

export function checkChange(values: Partial<CommitteeChangeValues>, plants: Plants = {}): Checked {
  return checkModel(changeModel(values, plants), true);
}

const proposingIf = (isAllowed: (state: RaftState) => boolean): Plants => ({
  propose(turn, configuration) {
    if (isAllowed(turn.state)) appendEntry(turn, { ...turn.contents.nothing, configuration });
  },
});

/** The dissertation as published: a leader need not have committed an entry of its term. */
export const lacksFixOf2015 = proposingIf((state) => !hasUncommittedChange(state));

/** A leader does not wait until its last change is committed. */
export const overlapsChanges = proposingIf(hasCommittedInTerm);

/** A leader that removes itself still counts its own disk. */
export const countsRemovedLeader: Plants = {
  plant: (outcome) =>
    after(outcome, (turn) => {
      const { standing, self, members, quorum } = turn.state;
      if (standing !== 'leader' || members.includes(self)) return;
      change(turn, { quorum: quorum - 1 });
      advanceCommit(turn);
      change(turn, { quorum });
    }),
};
