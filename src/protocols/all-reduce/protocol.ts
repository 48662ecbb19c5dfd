/** All-reduce as a protocol: a role lists it, and embeds the module of all-reduce.ts. */
import type { ValueMap } from '../../kernel/codec.ts';
import { defineProtocol } from '../define.ts';
import { sometimes } from '../sometimes.ts';
import { allReduceMessages } from './messages.ts';

const ended = 'all-reduce-ended';
const has = (field: string) => (data: ValueMap): boolean => (data[field] as readonly unknown[]).length > 0;

export const allReduceProtocol = defineProtocol({
  name: 'all-reduce',
  about: 'A group averages its vectors without a server: each member reduces one part, directly or round a ring.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any members: each costs its own contribution and the part that it reduces',
    byzantine: 'as many members as byzantine gives to a robust rule, with the cross-check; under the mean a single one can spoil the result',
    liars: ['swarm-peer'],
  },
  messages: allReduceMessages,
  records: {
    [ended]: 'a member has the result of a group: its digest, the lost and corrupt parts, and the silent and invalid members',
    'all-reduce-refused': 'a member could not take part in a group, and why',
  },
  invariants: [],
  phrases: [
    sometimes('a part was lost', ended, has('lost')),
    sometimes('a member sent an invalid part', ended, has('invalid')),
    sometimes('a part failed the cross-check', ended, has('corrupt')),
    sometimes('the ring skipped a silent member', ended, (data) => data['skipped'] !== 0),
  ],
  measures: [],
});
