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
import type { ChainData } from './observations.ts';
import { chainRecoveryPhrases } from './recovery.ts';

const { property } = observing<ChainData>();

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

export const chainInvariants: readonly Property[] = [noFinalBlockLost, finalBlocksExecute];

export const chainPhrases: readonly Property[] = [
  sometimesObserved('a validator synced from a snapshot', 'state-synced'),
  sometimesObserved('a validator caught up by blocks', 'blocks-synced'),
  ...chainRecoveryPhrases,
];
