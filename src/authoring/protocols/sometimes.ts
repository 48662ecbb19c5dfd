/** Makes the commonest *phrase*, a property that a scenario asks for by name: some observation of a kind was made. */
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
