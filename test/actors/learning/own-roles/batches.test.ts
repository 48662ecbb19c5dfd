/** Which batches the jobs of one round take. */
import { fit, train } from 'orrery/ml';
import { expect, test } from 'vitest';
import { capturePrinted } from '../../../support/printed.ts';
import { first, runLoners, runOwnJobs } from './runs.ts';

/** The losses of single steps from the same weights. Equal losses mean equal batches. */
async function countBatches(tags: string[], training = {}) {
  const start = (node) => {
    for (const tag of tags) train(node, { round: 1, tag, weights: first(node), localSteps: 1 });
  };
  const { events } = await runOwnJobs(
    { jobs: [], start, count: tags.length },
    { training: { batch: 31, ...training } },
  );
  return new Set(events.map(({ loss }) => loss)).size;
}

test('the tags of one round take different batches, unless the scenario asks for the same ones', async () => {
  const readPrinted = capturePrinted();
  const tags = ['', 'a', 'b', 'b'];
  expect(await countBatches(tags)).toBe(3);
  expect(await countBatches(tags, { batches: 'per-round' })).toBe(1);
  expect(readPrinted()).toBe('');
});

test('a role that takes its steps in separate jobs of one tag is warned', async () => {
  const readPrinted = capturePrinted();
  const step = (node, weights) => fit(node, { round: 1, weights, localSteps: 1 });
  await runLoners(
    {
      state: { steps: 0 },
      start: (node) => step(node, first(node)),
      on: {
        fitted({ weights }, node) {
          node.set({ steps: node.state.steps + 1 });
          if (node.state.steps < 4) step(node, weights);
        },
      },
    },
    { training: { batch: 31 } },
  );
  expect(readPrinted()).toMatch(/take the same batches, which hold \d+ of .* give each training its own tag/u);
});
