/** The placement of layers, with the form of a step that earlier programs pass. */
import type { Micros } from '../kernel/time.ts';
import type { Placement } from '../protocols/inference/placement/state.ts';
import { PlacementStep, type Watch } from '../protocols/inference/placement/view.ts';

export class Turn<State extends Watch = Watch> extends PlacementStep<State> {
  readonly now: Micros;

  constructor(state: State, now: Micros) {
    super(state, { mono: now });
    this.now = now;
  }
}

export type ServerTurn = Turn<Placement>;
