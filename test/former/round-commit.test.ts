/** A program that imports from former modules of round commit calls their functions as it always did. */
import { expect, it } from 'vitest';
import { blobOf, modelNumber, roundCommand } from '../../src/apps/learning/models/round-commit/seat.ts';
import * as former from '../../src/former/round-commit.ts';
import {
  firstMember,
  type CommitteeOutcome,
  type RoundCommitState,
} from '../../src/protocols/learning/round-commit/committee.ts';
import { firstLedger } from '../../src/protocols/learning/round-commit/ledger.ts';
import { headerKey } from '../../src/protocols/raft/checkpoints.ts';
import { logKey } from '../../src/protocols/raft/disk-records.ts';
import { committedAfter } from '../../src/protocols/raft/rules.ts';
import { committeeOptions } from '../support/committee/committee-world.ts';

/** A committee of one, whose disk answers at once. */
function settled({ state }: CommitteeOutcome): RoundCommitState {
  const [owed] = state.owedSaves;
  return owed === undefined ? state : settled(former.takeSaved(state, owed.key, owed.ticket, committeeOptions, 0));
}

it('elects, proposes, decides and stores', () => {
  const follower = firstMember('aggregator-00', ['aggregator-00'], 0);
  const leader = settled(former.electionTimedOut(follower, 0));
  expect(leader.standing).toBe('leader');
  const model = blobOf(modelNumber(1));
  const decided = settled(former.propose(leader, roundCommand(1), null, model, 0));
  expect(committedAfter(decided, 1)).toMatchObject([{ index: 2, term: 1, decree: roundCommand(1), model }]);
  const published = former.publish(decided, { version: 1, serving: ['aggregator-00'] }, 0);
  expect(published.state.bulletin.version).toBe(1);
  expect(former.verify(published.state, 2, 1, model, 0).state).toEqual(published.state);
});

it('reads checkpoints and logs that it has written', () => {
  const checkpoint = { ...firstLedger(), index: 4, term: 2, workers: [{ worker: 'worker-00', among: 1, removed: '' }] };
  const records = {
    ...Object.fromEntries(former.chunkRecords(checkpoint, 1)),
    [headerKey(1)]: former.headerRecord(checkpoint, 1),
    [logKey(5)]: { index: 5, term: 2, previousTerm: 2, decree: { kind: 'termBegun' }, model: null },
  };
  expect(former.completeCheckpoints(records)).toEqual([{ version: 1, checkpoint }]);
  expect(former.storedLog(records, checkpoint)).toMatchObject([
    { index: 5, term: 2, decree: { kind: 'termBegun' }, stored: true },
  ]);
});
