/** Expectations that drawn faults break: one that a pause or a slow processor breaks, and one that a clock does. */
import { satisfied, violated, type Property } from '../../../src/kernel/properties.ts';

function forbid(name: string, kinds: readonly string[]): Property<null> {
  return {
    name,
    kind: 'always',
    watches: ['world-fault-hit', 'tick'],
    start: () => null,
    observe(_, { data }) {
      const kind = kinds.find((one) => String(data['fault']).includes(one));
      return kind === undefined ? satisfied : violated(`a fault of the kind ${kind} has hit`);
    },
  };
}

export const nobodyIsLate = forbid('nobody is late', ['pause', 'slow']);
export const clocksAreRight = forbid('clocks are right', ['clock']);
