/** The messages and properties of Tendermint. */
import {
  always,
  Count,
  Duration,
  eventually,
  NodeId,
  protocol,
  Schema,
  violated,
  withDefault,
  type Fact,
} from 'orrery';

/** A proposal or a vote. The block `null` is nil, and only a repeated proposal has a `validRound` other than -1. */
const Statement = Schema.Struct({
  step: Schema.Literals(['Proposal', 'Prevote', 'Precommit']),
  signer: NodeId,
  round: Count,
  block: Schema.NullOr(Schema.String),
  validRound: Schema.Finite,
});
export type Statement = typeof Statement.Type;

const single = { height: Count, statement: Statement };

export const tendermint = protocol('tendermint', {
  transport: 'datagram',
  messages: {
    Proposal: single,
    Prevote: single,
    Precommit: single,
    Gossip: { height: Count, statements: Schema.Array(Statement) },
    Blocks: { chain: Schema.Array(Schema.String) },
  },
  observations: { committed: { height: Count, block: Schema.String }, finished: {} },
  options: {
    bug: withDefault(Schema.Literals(['none', 'forgotten-lock']), 'none'),
    blocks: withDefault(Count, 14),
    blockPeriod: withDefault(Duration, '500ms'),
    stepTimeout: withDefault(Duration, '200ms'),
    gossipEvery: withDefault(Duration, '1s'),
  },
});

const agreement = always('validators commit the same block at each height', {
  protocol: tendermint,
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

const progress = eventually('a validator commits the last block', {
  protocol: tendermint,
  on: { finished: () => true },
});

export const properties = [agreement, progress];
