/**
 * The records of a member whose committee has changed. Its checkpoint has removed aggregator-01, its log adds
 * aggregator-03, and its vote says that this one has lost a disk.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { firstMember, restoreMember } from '../../src/protocols/learning/round-commit/committee.ts';
import { lifeIn } from '../../src/protocols/raft/crash-vectors.ts';
import { committeeOf } from '../support/committee/committee-world.ts';

test('a member finds the changes of its committee in these records', () => {
  const records = JSON.parse(readFileSync(new URL('stored/changed-committee.json', import.meta.url), 'utf8'));
  const { state } = restoreMember(firstMember('aggregator-00', committeeOf(3), 1), records, [], { trustDisk: true }, 0);
  expect(state.checkpoint.configuration?.learners).toEqual(['aggregator-03']);
  expect(state.members).toEqual(['aggregator-00', 'aggregator-02', 'aggregator-03']);
  expect(lifeIn(state, state.crashVector, 'aggregator-03')).toBe(1);
});
