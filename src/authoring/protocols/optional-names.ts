/**
 * Lets a built-in protocol gain observations and measures without breaking a user's protocol that already has their
 * names. The built-in protocol lists them as `optionalNames`, and leaves such a name to the other protocol.
 */
import { omitKeys } from '../../kernel/collections/maps.ts';
import type { ProtocolDefinition } from './define.ts';

type WithNames = Partial<Pick<ProtocolDefinition, 'records' | 'measures' | 'optionalNames'>>;

/** A protocol or a role without the observations and measures that it leaves to any other one of the same name. */
export function omitOptionalNames<Owner extends WithNames>(owner: Owner): Owner {
  const { records = {}, measures = [], optionalNames } = owner;
  if (optionalNames === undefined) return owner;
  return {
    ...owner,
    records: omitKeys(records, optionalNames.records),
    measures: measures.filter(({ name }) => !optionalNames.measures.includes(name)),
  };
}
