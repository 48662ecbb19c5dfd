/** Combines two witnesses of one run: every call goes to `first`, then to `second`. */
import type { Witness } from '../simulator/watching/recorder.ts';

/** A witness that passes each event to `first`, and then to `second`. */
export function bothWitnesses(first: Witness, second: Witness): Witness {
  return {
    input: (...told) => {
      first.input(...told);
      second.input(...told);
    },
    command: (...told) => {
      first.command(...told);
      second.command(...told);
    },
    observed: (observation) => {
      first.observed(observation);
      second.observed(observation);
    },
    fate: (...told) => {
      first.fate(...told);
      second.fate(...told);
    },
    hit: (...told) => {
      first.hit(...told);
      second.hit(...told);
    },
    lifeChanging: (memory) => {
      first.lifeChanging?.(memory);
      second.lifeChanging?.(memory);
    },
    struck: (...told) => {
      first.struck?.(...told);
      second.struck?.(...told);
    },
  };
}
