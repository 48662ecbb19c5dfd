/** The messages and properties of Istanbul BFT. */
import { always, Count, Duration, eventually, protocol, Schema, violated, withDefault, type Fact } from 'orrery';

/** A certificate says that a quorum has prepared the block in the round. */
const Certificate = Schema.Struct({ round: Count, block: Schema.String });
export type Certificate = typeof Certificate.Type;

const vote = { height: Count, round: Count, block: Schema.String };

export const ibft = protocol('ibft', {
  transport: 'datagram',
  messages: {
    PrePrepare: vote,
    Prepare: vote,
    Commit: vote,
    RoundChange: { height: Count, round: Count, prepared: Schema.NullOr(Certificate) },
    Blocks: { chain: Schema.Array(Schema.String) },
  },
  observations: { committed: { height: Count, block: Schema.String }, finished: {} },
  options: {
    bug: withDefault(Schema.Literals(['none', 'older-certificate', 'split-locks']), 'none'),
    blocks: withDefault(Count, 14),
    blockPeriod: withDefault(Duration, '500ms'),
    roundTimeout: withDefault(Duration, '500ms'),
  },
});

const agreement = always('validators commit the same block at each height', {
  protocol: ibft,
  memory: { first: new Map<number, { block: string; fact: Fact }>() },
  on: {
    committed({ height, block }, { memory, fact }) {
      const latest = { block, fact: fact(`committed block ${block} at height ${height}`) };
      const first = memory.first.get(height) ?? latest;
      memory.first.set(height, first);
      return first.block === block || violated(`height ${height} has two blocks`, first.fact, latest.fact);
    },
  },
});

const progress = eventually('a validator commits the last block', { protocol: ibft, on: { finished: () => true } });

export const properties = [agreement, progress];
