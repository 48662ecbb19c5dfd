/** Drawn trainings give the same weights, bit for bit, in the simulator and on the nodes that `orrery deploy` wrote. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sampled } from '../../support/sampled.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { shareProcessForNodes } from '../warm-command-line.ts';
import { trainBothWays } from './compare.ts';
import { drawTrainings } from './drawn-trainings.ts';

// The nodes share a process, but not that of the simulation. In from-the-package.long.test.ts each has its own.
const start = shareProcessForNodes();
const trainings = sampled(drawTrainings(3, 'from the sources'), 1);

test.for(trainings)("a deployment gives the simulator's model: %j", async (training) => {
  const { simulated, deployed } = await trainBothWays(training, {
    folder: join(temporaryFolder(), 'my project'),
    start,
  });
  expect(deployed).toEqual(simulated);
});
