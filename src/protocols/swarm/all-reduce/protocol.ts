/** All-reduce as a protocol: a role lists it, and embeds the module of all-reduce.ts. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import type { SwarmData } from '../observations.ts';
import { allReduceMessages } from './messages.ts';

const { property } = observing<SwarmData>();

const ended = 'all-reduce-ended';
const has =
  (field: string) =>
  (data: ValueMap): boolean =>
    Array.isArray(data[field]) && data[field].length > 0;

/** For scenarios without crashes and partitions, where only an adversary is silent. */
const honestPartsArrive: Property<{ honest: Record<NodeId, true>; lost: Record<NodeId, true> }> = property({
  name: 'no part of an honest reducer is lost',
  kind: 'always',
  watches: [ended],
  start: () => ({ honest: {}, lost: {} }),
  observe({ honest, lost }, observation) {
    const reducers = observation.data.lostReducers;
    honest[observation.node] = true;
    for (const reducer of reducers) lost[reducer] = true;
    const victim = [observation.node, ...reducers].find((node) => honest[node] && lost[node]);
    if (victim === undefined) return reducers.length === 0 ? irrelevant : satisfied;
    return violated(`the part of ${victim} was lost`, factOf(observation, `ended group ${observation.data.group}`));
  },
});

export const allReduceProtocol = defineProtocol({
  name: 'all-reduce',
  about: 'A group averages its vectors without a server: each member reduces one part, directly or round a ring.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any members: each costs its own contribution and the part that it reduces',
    byzantine: 'as many members as byzantine says, with the cross-check; without it a single one can spoil the result',
    liars: ['swarm-peer'],
  },
  messages: allReduceMessages,
  records: {
    [ended]:
      'a member has the result of a group: its digest, the lost and corrupt parts, and the silent and invalid members',
    'all-reduce-refused': 'a member could not take part in a group, and why',
  },
  invariants: [],
  phrases: [
    honestPartsArrive,
    sometimesObserved('a part was lost', ended, has('lost')),
    sometimesObserved('a member sent an invalid part', ended, has('invalid')),
    sometimesObserved('a part failed the cross-check', ended, has('corrupt')),
    sometimesObserved('the ring skipped a silent member', ended, (data) => data['skipped'] !== 0),
  ],
  measures: [],
});
