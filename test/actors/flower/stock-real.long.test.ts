/** What hunts find in Flower's stock code is no false alarm. */
import { afterAll, beforeEach, expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { RealFlower, stopRealFlower } from './real-flower.ts';
import { stockBugs } from './stock-bugs.ts';
import { project } from './stock.ts';

afterAll(stopRealFlower);
beforeEach((context) => needs(context, 'flwr'));

test('the fault alone raises nothing', async () => {
  const flower = await RealFlower.start({ nodes: 3 });
  expect(await flower.run(project, { subject: 'server.strategy.FedAvg', rounds: 1, failing: 3 })).toBe(0);
  expect(flower.log).not.toContain('Traceback');
});

test('real FedAvg waits for a third of two nodes, once it has counted both ids of a restarted one', async () => {
  const flower = await RealFlower.start({ nodes: 2 });
  await flower.submit(project, { subject: 'serverapp.strategy.FedAvg', rounds: 1, timeout: 1, pauses: true });
  await flower.printed(/The server pauses/u);
  flower.signalNode(0, 'SIGKILL');
  expect(await flower.startNode(0)).toBe(true);

  // It prints this each second, long after the round's time-out.
  await flower.printed(/(?:2 connected \(minimum required: 3\).*?){10}/su);
  expect(flower.log).not.toContain('Sampled');
});

test.for(stockBugs)(
  'real Flower has the $error of $subject',
  async ({ subject, config, nodes = 3, error, file, fault }) => {
    const flower = await RealFlower.start({ nodes });
    const running = flower.run(project, { subject, rounds: 1, ...config, ...fault });
    if (fault?.['pauses'] === true) {
      await flower.printed(/The server pauses/u);
      flower.signalNode(0, 'SIGKILL');
    }
    await running;

    expect(flower.log).toMatch(new RegExp(`/${file}", line \\d+.*\\n${error}: `, 'su'));
  },
);
