/** The rule and the cross-check of an all-reduce follow from its keys and the size of its groups. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { membersMax } from '../../../../src/protocols/swarm/all-reduce/messages.ts';
import {
  allReduceSettingsOf,
  allReduceWords,
  refusalOfGroup,
} from '../../../../src/protocols/swarm/all-reduce/options.ts';

const decode = Schema.decodeUnknownSync(Schema.Struct(allReduceWords));
const prepare = (written, peers) => allReduceSettingsOf(decode(written), { compression: null, length: 10, peers });
const trimming = { aggregate: 'trimmed-mean', byzantine: 1 };

test('the cross-check is on wherever attackers are tolerated, unless it is switched off', () => {
  const keys = [
    {},
    { ...trimming, byzantine: 0 },
    trimming,
    { ...trimming, crossCheckTolerance: 3 },
    { ...trimming, crossCheck: false },
  ];
  expect(keys.map((written) => prepare(written, 3).tolerance)).toEqual([null, null, 1, 3, null]);
});

test.each([
  [{ crossCheck: true }, 3, 'the mean tolerates no Byzantine peer'],
  [trimming, 2, 'too small'],
  [{ slack: '0s' }, 3, 'no message arrives at once'],
])('%j is refused for %i peers', (written, peers, words) => {
  expect(() => prepare(written, peers)).toThrow(words);
});

test('a group may have the most members, and more peers form several groups', () => {
  expect(refusalOfGroup({ name: 'mean' }, membersMax)).toBeUndefined();
  expect(refusalOfGroup({ name: 'mean' }, membersMax + 1)).toContain('at most');
  expect(prepare({}, membersMax + 1).rule).toEqual({ name: 'mean' });
});
