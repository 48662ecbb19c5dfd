/** The shares of messages that arrived, for bounds and studies. */
import type { Measure } from '../../authoring/protocols/define.ts';
import type { Scorer } from '../../kernel/properties.ts';
import { emptyHistory, fatesOf, historyKinds, note, type Fate } from './reach.ts';

const shares: Readonly<Record<string, { readonly about: string; readonly counts: (fate: Fate) => boolean }>> = {
  meshDelivered: { about: 'Share of all private messages that arrived.', counts: ({ kind }) => kind === 'private' },
  meshDeliveredOfReachable: {
    about: 'The same share among those whose recipient was reachable.',
    counts: ({ kind, reach }) => kind === 'private' && reach !== 'none',
  },
};

const scorer: Scorer = {
  // Phones count their stores until the run ends, which tells the time of its end.
  watches: [...historyKinds, 'phone-stores-counted'],
  score(observations) {
    const history = emptyHistory();
    for (const observation of observations) note(history, observation);
    const fates = fatesOf(history, observations.at(-1)?.at ?? 0);
    return Object.fromEntries(
      Object.entries(shares).flatMap(([name, { counts }]) => {
        const counted = fates.filter(counts);
        return counted.length === 0
          ? []
          : [[name, counted.filter(({ delayUs }) => delayUs !== null).length / counted.length]];
      }),
    );
  },
};

export const meshMeasures = Object.entries(shares).map(([name, { about }]): Measure => ({
  name,
  about,
  bounds: { min: 0, max: 1 },
  kind: 'world-run-ended',
  field: name,
  isFinal: true,
  scorer,
}));
