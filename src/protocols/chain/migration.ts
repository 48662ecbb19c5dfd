/** How the section `ledger` is read from a file that Orrery 0.5.0 or an earlier version has stored. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NamedKeys } from './ledger/plan.ts';

/**
 * Whether the section is the genesis of a chain that exists, as in chain.yaml and genesis.json. Only such a section has
 * the vote keys of validators. If it names no rules, the chain was founded under version 1, whatever the file's mark.
 */
export const isFounded = ({ keys }: ValueMap): boolean =>
  Object.values(keys as NamedKeys).some(({ vote }) => vote !== undefined);
