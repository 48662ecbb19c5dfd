/** The commonest phrase of a protocol: an observation was made. */
import type { ValueMap } from '../../kernel/codec.ts';
import { irrelevant, satisfied, type Property } from '../../kernel/properties.ts';

export function sometimesObserved(
  name: string,
  kind: string,
  holds: (data: ValueMap) => boolean = () => true,
): Property<null> {
  return {
    name,
    kind: 'sometimes',
    watches: [kind],
    start: () => null,
    observe: (_, { data }) => (holds(data) ? satisfied : irrelevant),
  };
}
