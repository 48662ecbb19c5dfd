/** The matchmaking protocol, and what holds of every group. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { factOf, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import type { SwarmData } from '../observations.ts';
import { matchmakingMessages } from './messages.ts';

const { property } = observing<SwarmData>();

type Joined = SwarmData['group-joined'];
type Seen = Joined & { sequence: number; at: number };

/** Each join is compared with the last join of every peer, so the state does not grow with the run. */
const membersAgree: Property<Record<NodeId, Seen>> = property({
  name: 'the members of a group agree, and each search joins one group',
  kind: 'always',
  watches: ['group-joined'],
  start: () => ({}),
  observe(last, observation) {
    const { node, sequence, at } = observation;
    const joined = observation.data;
    const wordsOf = ({ group, step, members }: Joined): string =>
      `joined ${group} for step ${step} with ${members.join(', ')}`;
    const conflicts = (peer: NodeId): boolean =>
      peer === node
        ? last[peer]!.ticket === joined.ticket
        : last[peer]!.group === joined.group && wordsOf(last[peer]!) !== wordsOf(joined);
    const other = Object.keys(last).sort().find(conflicts);
    const earlier = other === undefined ? undefined : last[other];
    last[node] = { ...joined, sequence, at };
    if (other === undefined || earlier === undefined) return satisfied;
    const because =
      other === node
        ? `${node} joined two groups in one search`
        : `${node} and ${other} differ on the group ${joined.group}`;
    const first = { sequence: earlier.sequence, at: earlier.at, node: other, words: wordsOf(earlier) };
    return violated(because, first, factOf(observation, wordsOf(joined)));
  },
});

export const matchmakingProtocol = defineProtocol({
  name: 'matchmaking',
  about: 'Peers that are ready for the same step form a group, led by the first peer that answers.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any peer: the next one leads. Each side of a partition forms groups if it has enough peers',
    byzantine:
      'as many followers as the rule does; a Byzantine leader can prevent groups, leave peers out, or give them different lists',
    liars: ['swarm-peer'],
  },
  messages: matchmakingMessages,
  records: {
    'group-joined': 'a peer learned its group for a step',
    'group-not-formed': 'a peer found no group for a step, and why',
    'group-leader-silent': 'a leader did not answer, and the peer asks the next one',
  },
  invariants: [membersAgree],
  phrases: [
    sometimesObserved('a silent leader of a group was replaced', 'group-leader-silent'),
    sometimesObserved('too few peers were ready for a group', 'group-not-formed', ({ reason }) => reason === 'tooFew'),
  ],
  measures: [],
});
