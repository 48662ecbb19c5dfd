import { always, irrelevant, violated } from 'orrery';

/** The faults end at second 40. */
export const allAreHeard = always('after 70 s each peer hears all others', {
  on: {
    status({ silent, connections }, { node, at }) {
      if (at < 70_000_000) return irrelevant;
      return silent.length === 0 || violated(`${node} has ${connections} connections, and does not hear ${silent}`);
    },
  },
});
