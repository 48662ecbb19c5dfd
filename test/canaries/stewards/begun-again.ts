/** A follower that takes the current training for one that it has never run, also after a restart in its middle. */
import { currentTrainingNumberOf } from '../../../src/protocols/learning/queue/list.ts';
import { plant } from './plant.ts';

export default plant('aggregator-follower', (step) => {
  const { firstUnbegun, list } = step.state;
  if (firstUnbegun !== null) step.set({ firstUnbegun: Math.min(firstUnbegun, currentTrainingNumberOf(list)) });
});
