/** A follower that finds a training running, and concludes that its owner approved it before the restart. */
import { updateTurn } from '../../../src/actors/learning/queue/turn.ts';
import { currentTrainingOf, mayHaveRun } from '../../../src/protocols/learning/queue/list.ts';
import { plant } from './plant.ts';

export default plant('worker-follower', (step) => {
  const { list, turn, isNew } = step.state;
  const training = currentTrainingOf(list);
  if (isNew || turn?.phase !== 'asking' || training?.id !== turn.id || !mayHaveRun(training)) return;
  updateTurn(step, { phase: 'loaded', serial: turn.serial + 1 });
});
