/**
 * Properties of storing and syncing. Those of consensus are in protocols/chain/simplex, and those of money in
 * protocols/chain/ledger.
 */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Fact,
  type Property,
} from '../../kernel/properties.ts';
import type { Events } from './ledger/events.ts';
import type { ChainData, InBlock } from './observations.ts';
import { chainRecoveryPhrases } from './recovery.ts';

const { property } = observing<ChainData & InBlock<Events>>();

type Reached = { readonly height: number; readonly fact: { [Field in keyof Fact]: Fact[Field] } };

/** A disk that reports lost records excuses the validator. */
const noFinalBlockLost: Property<{ [node: NodeId]: Reached }> = property({
  name: 'a restarted validator has every block that it finalized',
  kind: 'always',
  watches: ['block-finalized', 'state-synced', 'chain-restored', 'world-restored'],
  start: () => ({}),
  observe(reached, observation) {
    const { node, kind, data } = observation;
    if (kind === 'world-restored') {
      if ([data.lost, data.damaged].some((keys) => Array.isArray(keys) && keys.length > 0)) delete reached[node];
      return irrelevant;
    }
    const before = reached[node];
    const height = data.height;
    reached[node] = { height, fact: factOf(observation, `${node} had the final block ${height}`) };
    if (kind !== 'chain-restored' || before === undefined) return irrelevant;
    if (height >= before.height) return satisfied;
    return violated(
      `${node} lost the final block ${before.height}`,
      before.fact,
      factOf(observation, `${node} restarted at ${height}`),
    );
  },
});

const finalBlocksExecute: Property<null> = property({
  name: 'every final block executes',
  kind: 'always',
  watches: ['block-finalized', 'chain-halted'],
  start: () => null,
  observe(_, observation) {
    if (observation.kind !== 'chain-halted') return satisfied;
    const words = `${observation.node} cannot execute the final block ${observation.data.height}`;
    return violated(`${words}: ${observation.data.reason}`, factOf(observation, words));
  },
});

type Named = { readonly node: NodeId; readonly height: number; readonly epoch: number; readonly fact: Reached['fact'] };

/** By account, the node that it has named last. By node, the replacement in which an account has left it. */
type Seats = { nodes: Record<string, Named>; left: Record<NodeId, Named> };

/**
 * Observations name nodes and not keys, so this judges the replacements that move to another node. The former node
 * neither has a seat in a later epoch, nor costs stake by what it signs for one.
 */
const replacedKeyIsRefused: Property<Seats> = property({
  name: 'a replaced vote key counts in no later epoch',
  kind: 'always',
  watches: ['genesis-account', 'validator-registered', 'vote-key-replaced', 'epoch-entered', 'validator-slashed'],
  start: () => ({ nodes: {}, left: {} }),
  observe({ nodes, left }, observation) {
    const { kind, data } = observation;
    if (kind !== 'epoch-entered' && kind !== 'validator-slashed') {
      const node = kind === 'genesis-account' ? data.name : data.node;
      const fact = factOf(observation, `block ${data.height} gave the stake to ${node}`);
      const named = { node, height: data.height, epoch: kind === 'vote-key-replaced' ? data.epoch : 0, fact };
      // A validator that catches up reports earlier blocks again.
      if (named.height < (nodes[data.account]?.height ?? 0)) return irrelevant;
      nodes[data.account] = named;
      if (kind === 'vote-key-replaced') left[data.formerNode] = named;
      return irrelevant;
    }

    const counted = kind === 'epoch-entered' ? data.members.map(({ node }) => node) : [data.node];
    const replaced = Object.keys(left).filter(
      (node) => data.epoch >= left[node]!.epoch && Object.values(nodes).every((named) => named.node !== node),
    );
    const node = counted.find((one) => replaced.includes(one));
    if (node === undefined) return replaced.length > 0 ? satisfied : irrelevant;
    const words = `${observation.node} counts the replaced key of ${node} in epoch ${data.epoch}`;
    return violated(words, left[node]!.fact, factOf(observation, words));
  },
});

export const chainInvariants: readonly Property[] = [noFinalBlockLost, finalBlocksExecute, replacedKeyIsRefused];

export const chainPhrases: readonly Property[] = [
  sometimesObserved('a validator synced from a snapshot', 'state-synced'),
  sometimesObserved('a validator caught up by blocks', 'blocks-synced'),
  ...chainRecoveryPhrases,
];
