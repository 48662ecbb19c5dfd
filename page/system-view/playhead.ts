/** The moment at which a replay is shown, and its movement. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

export interface Playhead {
  readonly nowUs: number;
  /** Time of the run per real time; undefined while it does not play. */
  readonly speed: number | undefined;
  play(speed: number): void;
  stopAt(atUs: number): void;
}

/**
 * At the end of a run in progress, the playhead takes this long to pass over what is new, so that pieces appear one by
 * one.
 */
const catchUpUs = 1_000_000;

/** It begins at the end, and stays there while a run grows, unless it is moved away. */
export function usePlayhead(endUs: number, isGrowing: boolean): Playhead {
  const [{ atUs, speed, follows }, set] = useState<{ atUs: number; speed?: number; follows: boolean }>({
    atUs: endUs,
    follows: true,
  });
  const nowUs = follows && !isGrowing ? endUs : Math.min(atUs, endUs);
  const shownUs = useRef(nowUs);
  shownUs.current = nowUs;
  // A frame that came between a change and a later clean-up would undo the change.
  useLayoutEffect(() => {
    const [fromUs, beganMs] = [shownUs.current, performance.now()];
    const rate = follows ? (endUs - fromUs) / catchUpUs : (speed ?? 0);
    if (rate === 0) return undefined;
    const advance = (): void => {
      const nextUs = Math.min(endUs, fromUs + (performance.now() - beganMs) * 1_000 * rate);
      set(follows || nextUs === endUs ? { atUs: nextUs, follows: true } : { atUs: nextUs, speed: rate, follows });
      if (nextUs < endUs) frame = requestAnimationFrame(advance);
    };
    let frame = requestAnimationFrame(advance);
    return () => cancelAnimationFrame(frame);
  }, [endUs, speed, follows]);
  return {
    nowUs,
    speed,
    play: (wanted) => set({ atUs: follows ? 0 : nowUs, speed: wanted, follows: false }),
    stopAt: (wantedUs) => set({ atUs: wantedUs, follows: wantedUs >= endUs }),
  };
}
