/** A live node rejects a vector of another size than its model, and does not fetch it. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { BlobExchange } from '../../../src/live/node/transport/blob-exchange.ts';
import { makeProject } from './project.ts';

/** The device sends a vector that is too small, one that is too large, and at last one that fits. */
const roles = `
import { Count, protocol, role, task } from 'orrery';
import { learning, Vector } from 'orrery/ml';

const messages = { Update: { bytes: Count, update: Vector } };
const sizes = learning(protocol('sizes', { messages, observations: { took: { bytes: Count } } }), { learners: 'device' });
const zeros = task('zeros', { work: () => 1, run: (lengths, { write }) => lengths.map((one) => write(new Uint8Array(one))) });

export const device = role('device', {
  protocol: sizes,
  knows: ['server'],
  tasks: [zeros],
  start(node) {
    const { bytes } = node.options.training.firstWeights;
    node.compute('zeros', 'zeros', [bytes - 4, bytes + 4, 4_000_000, bytes]);
  },
  on: {
    computed(event, node) {
      for (const update of zeros.resultOf(event)) node.send(node.known.server, 'Update', { bytes: update.bytes, update });
    },
  },
});

export const server = role('server', {
  protocol: sizes,
  concludes: true,
  on: {
    Update({ bytes }, node) {
      node.observe('took', { bytes });
      node.finish();
    },
  },
});
`;

/** Softmax has a weight for each of three columns and a bias, for each of three classes. */
const modelBytes = 4 * 12;

/** Gives the rejections of a run, by their reason. */
async function run(world: string) {
  const project = makeProject({ nodes: { server: 1, device: 1 }, expect: [{ sometimes: 'took' }] });
  project.write('patient.ts', roles);
  await project.run(`run small.yaml --world ${world} --out run --no-report`);
  return JSON.parse(project.read('run/verdict.json')).rejected;
}

test('between processes, only the vector that fits is taken', async () => {
  expect(await run('tcp')).toEqual({ wrongSize: 3 });
});

test('only the vector that fits is fetched', async () => {
  const fetch = vi.spyOn(BlobExchange.prototype, 'fetch');
  onTestFinished(() => fetch.mockRestore());
  expect(await run('memory')).toEqual({ wrongSize: 3 });
  expect(fetch.mock.calls.flatMap(([, refs]) => refs.map(({ bytes }) => bytes))).toEqual([modelBytes]);
});
