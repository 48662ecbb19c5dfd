/**
 * What programs import from former modules of this folder, with the form of a step that those modules had.
 * src/former-paths.txt leads their paths here. New code uses kernel/step.
 */
import type { Micros } from '../../../kernel/time.ts';
import type { Placement } from './state.ts';
import { PlacementStep, type Watch } from './view.ts';

export {
  type Sighting,
  type View,
  type WatchSetup,
  type Watch,
  type PlacementCommand,
  type Stepped,
  type WatchInput,
  without,
  serversOf,
  isDoubted,
  askAll,
  addDoubt,
  watch,
  startWatch,
  stepWatch,
  doubt,
  noteDenial,
} from './view.ts';
export { type PlacementSetup, type Fetch, type Upload, type Placement, beatsOf } from './state.ts';

export class Turn<State extends Watch = Watch> extends PlacementStep<State> {
  readonly now: Micros;

  constructor(state: State, now: Micros) {
    super(state, { mono: now });
    this.now = now;
  }
}

export type ServerTurn = Turn<Placement>;
