/** Decides how many trials each step of a search gets, so that a costly rule does not take minutes. */

/** The processor time that a search may take, and the clock that tells it. */
export interface TimeLimit {
  readonly secondsMax: number;
  readonly readSeconds: () => number;
}

/** Even the costliest rule gets this many trials in a step. */
const trialsMin = 4;

/** The cost of a trial is estimated from this share of the time, or this share of the trials, whichever ends first. */
const warmUpShare = 0.1;
const warmUpTrialsShare = 0.05;

/** A search whose trials all fit into the limit gets them all, so its result does not depend on the machine. */
export class Effort {
  /** The trials that the steps have asked for, and those that they got. */
  wanted: number = 0;
  granted: number = 0;
  readonly #share: number;

  /** Finds the cost of a trial by calling `tryOnce`. `planned` is the number of trials of all steps together. */
  constructor(planned: number, limit: TimeLimit | undefined, tryOnce: () => void) {
    this.#share = limit === undefined ? 1 : Math.min(1, countAffordable(planned, limit, tryOnce) / planned);
  }

  grant(wanted: number): number {
    const granted = Math.min(wanted, Math.max(trialsMin, Math.floor(this.#share * wanted)));
    this.wanted += wanted;
    this.granted += granted;
    return granted;
  }
}

function countAffordable(planned: number, { secondsMax, readSeconds }: TimeLimit, tryOnce: () => void): number {
  const begun = readSeconds();
  let trials = 0;
  let seconds = 0;
  while (trials < warmUpTrialsShare * planned && seconds < warmUpShare * secondsMax) {
    tryOnce();
    trials += 1;
    seconds = readSeconds() - begun;
  }
  // A power of 2 makes it likely that the next hunt on this machine gets the same number.
  const affordable = (secondsMax * trials) / seconds;
  return affordable >= planned ? planned : 1 << (31 - Math.clz32(Math.max(1, affordable)));
}
