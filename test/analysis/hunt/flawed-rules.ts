/** Rules of aggregation with one flaw each. `aggregateOptions.flaw` chooses one. */
const lengthOf = (update) => Math.sqrt(update.reduce((sum, value) => sum + value * value, 0));
const medianOf = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const perCoordinate = (updates, merge) => updates[0].map((_, index) => merge(updates.map((update) => update[index])));
const average = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;
const meanOf = (updates) => perCoordinate(updates, average);
const distanceOf = (a, b) => lengthOf(a.map((value, index) => value - b[index]));

const rules = {
  /** Lets through all that is less than ten times as long as the median. */
  'drops only very long updates'(updates) {
    const lengthMax = 10 * medianOf(updates.map(lengthOf));
    return meanOf(updates.filter((update) => lengthOf(update) <= lengthMax));
  },
  'trims one too few': (updates, f) =>
    perCoordinate(updates, (values) => average(values.sort((a, b) => a - b).slice(f - 1, values.length - f + 1))),
  /** Attackers that are spread over the groups spoil most of them. */
  'takes the median of too few groups'(updates) {
    const means = [0, 5, 10].map((first) => meanOf(updates.slice(first, first + 5)));
    return perCoordinate(means, medianOf);
  },
  /** Keeps the updates whose direction is nearest to that of the median, however long they are. */
  'ignores the length of updates'(updates, f) {
    const median = perCoordinate(updates, medianOf);
    const alignmentOf = (update) => update.reduce((sum, value, at) => sum + value * median[at], 0) / lengthOf(update);
    return meanOf(updates.toSorted((a, b) => alignmentOf(b) - alignmentOf(a)).slice(0, updates.length - f));
  },
  /** Krum with one neighbour: colluders are nearest to each other. */
  'trusts the nearest pair'(updates) {
    const scores = updates.map((one) =>
      Math.min(...updates.filter((other) => other !== one).map((other) => distanceOf(one, other))),
    );
    return updates[scores.indexOf(Math.min(...scores))];
  },
};

export const aggregate = (updates, { byzantine, options }) => rules[options.flaw](updates, byzantine);
