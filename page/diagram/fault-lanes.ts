/** Assigns faults to lanes above the diagram, so that simultaneous faults do not overlap. */
import type { FaultBand } from '../../src/explorer/api.ts';

export const laneHeight = 17;
const lanesMax = 4;

export interface FaultLanes {
  readonly count: number;
  /** Lane of each fault, from the top. */
  readonly lanes: readonly number[];
}

/** Each fault goes to the first lane that is free; where all are taken, to the one that is free soonest. */
export function faultLanes(faults: readonly FaultBand[], end: number): FaultLanes {
  // The label of a short fault needs room after its band.
  const room = end / 9;
  const freeAt: number[] = [];
  const lanes = faults.map(({ beginUs, endUs }) => {
    let lane = freeAt.findIndex((free) => free <= beginUs);
    if (lane < 0) lane = freeAt.length < lanesMax ? freeAt.length : freeAt.indexOf(Math.min(...freeAt));
    freeAt[lane] = Math.max(endUs, beginUs + room);
    return lane;
  });
  return { count: freeAt.length, lanes };
}
