/** The real module under every order of messages, time-outs and faults. */
import { expect, it } from 'vitest';
import matchmaking from '../../../../examples/matchmaking.ts';
import { checkedWith } from '../../../checker/intruder/attacks.ts';

const bounds = [{}, { restarts: 1, timeouts: 0, losses: 0 }, { steps: 2, timeouts: 0, losses: 0 }];

it.each(bounds.flatMap((one) => [one, { ...one, presence: 'module' }]))('all properties hold with %j', (values) => {
  expect(checkedWith(matchmaking, values).outcome).toBe('pass');
});
