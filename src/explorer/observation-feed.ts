/**
 * Passes on a sample of the observations of a running simulation, a few times a second: a simulator makes
 * more than a person can read.
 */
import { observationWords } from '../analysis/explain/step-words.ts';
import type { Observation } from '../kernel/properties.ts';
import type { LiveMessage } from './api.ts';

type Told = Extract<LiveMessage, { type: 'observations' }>['observations'][number];

const msBetween = 200;
const toldMax = 40;

export interface ObservationFeed {
  readonly observe: (observation: Observation) => void;
  /** Passes on the waiting observations. */
  readonly end: () => void;
}

export function observationFeed(job: string, tell: (message: LiveMessage) => void): ObservationFeed {
  let reportedMs = 0;
  let waiting: Told[] = [];
  const end = (): void => {
    if (waiting.length > 0) tell({ type: 'observations', job, observations: waiting });
    waiting = [];
  };
  return {
    end,
    observe: ({ at, node, kind, data }) => {
      if (waiting.length < toldMax) waiting.push({ atUs: at, node, kind, words: observationWords(kind, data) });
      const nowMs = performance.now();
      if (nowMs - reportedMs < msBetween) return;
      reportedMs = nowMs;
      end();
    },
  };
}
