/** The step of matchmaking as earlier programs know it, with `now` for `mono`. */
import type { Micros } from '../kernel/time.ts';
import { MatchmakingStep } from '../protocols/swarm/matchmaking/state.ts';

export class Turn extends MatchmakingStep {
  get now(): Micros {
    return this.mono;
  }
}
