/** The messages and properties of Fast-HotStuff. */
import { always, Count, Duration, eventually, protocol, Schema, violated, withDefault, type Fact } from 'orrery';

/** A block with its ancestors, oldest first. A view has at most one block, so its number names the block. */
const Branch = Schema.Array(Count);
export type Branch = typeof Branch.Type;

export const fastHotStuff = protocol('fast-hotstuff', {
  transport: 'datagram',
  messages: {
    Proposal: { view: Count, certified: Branch },
    Vote: { branch: Branch },
    NewView: { view: Count, certified: Branch },
  },
  observations: { committed: { height: Count, block: Count } },
  options: {
    bug: withDefault(Schema.Literals(['none', 'commit-across-gap']), 'none'),
    blockPeriod: withDefault(Duration, '200ms'),
    viewTimeout: withDefault(Duration, '600ms'),
  },
});

const agreement = always('replicas commit the same block at each height', {
  protocol: fastHotStuff,
  memory: { first: new Map<number, { block: number; fact: Fact }>() },
  on: {
    committed({ height, block }, { memory, fact }) {
      const latest = { block, fact: fact(`committed block ${block} at height ${height}`) };
      const first = memory.first.get(height) ?? latest;
      memory.first.set(height, first);
      return first.block === block || violated(`height ${height} has two blocks`, first.fact, latest.fact);
    },
  },
});

const lateUs = 10_000_000;

const progress = eventually('a block is committed after ten seconds', {
  protocol: fastHotStuff,
  on: { committed: (_block, { at }) => at > lateUs },
});

export const properties = [agreement, progress];
