/** The sides and ends of faults, held against what the simulator did. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { FaultBand, RunSummary } from '../../src/explorer/api.ts';
import { byState, crowded } from '../page/many-faults.ts';
import { ExplorerClient } from '../support/explorer/explorer-client.ts';
import { storeRun } from '../support/simulations/stored-run.ts';

const client = new ExplorerClient();
beforeAll(() => client.serve());
afterAll(() => client.close());

async function summaryOf(name: string, text: string): Promise<RunSummary> {
  client.writeScenario(`${name}.yaml`, text);
  await storeRun(join(client.root, 'scenarios', `${name}.yaml`), join(client.root, 'runs', name, '1'));
  return client.json(`runs/${name}%2F1`);
}

it('has the sides of partitions by label and of partial ones, and the pair and kinds of a link', async () => {
  const withPause = crowded.replace('faults:', 'faults:\n  - { id: nap, at: 3s, pause: { store: leader }, for: 1ms }');
  const faults = new Map((await summaryOf('crowded', withPause)).faults.map((fault) => [fault.id, fault]));
  const [leader] = faults.get('nap')!.nodes;
  const others = ['store-00', 'store-01', 'store-02'].filter((node) => node !== leader);
  expect(faults.get('lonely')?.sides).toEqual([[leader], others]);
  expect(faults.get('partial')?.words).toBe('partition store-00 | store-02 (not cut off: store-01)');
  expect(faults.get('link-1')).toMatchObject({
    words: 'delay 40ms of Append, Appended: store-01 → store-00',
    link: { from: ['store-01'], to: ['store-00'] },
  });
});

it('finds the side that the state of a chart selects, but only on request', async () => {
  const [unknown, pause] = (await summaryOf('by-state', byState)).faults;
  expect([unknown?.needsStates, unknown?.sides]).toEqual([true, undefined]);
  const [cut] = await client.json<FaultBand[]>('runs/by-state%2F1/faults');
  expect(cut?.sides?.map((side) => side.length)).toEqual([1, 5]);
  expect(cut?.words).toContain(`partition ${pause!.nodes[0]} | ticket-buyer-00..02, `);
});

it('shows whole machines on the sides of a partition, and single nodes at a fault of messages', async () => {
  const { faults, kinds } = await summaryOf(
    'carried',
    `${readFileSync('test/support/carriage/talk.yaml', 'utf8').replaceAll('./', `${resolve('test/support/carriage')}/`)}
faults:
  - { id: cut, at: 1s, for: 1s, partition: [{ id: talker-00 }, { id: courier-01 }] }
  - { id: late, at: 3s, link: { from: { id: talker-00 }, to: { id: talker-01 }, messages: [Ask], delay: 1ms } }`,
  );
  expect(faults.map(({ words }) => words)).toEqual([
    'partition courier-00, talker-00 | courier-01, talker-01 (not cut off: courier-02, talker-02)',
    'delay 1ms of Ask: talker-00 → talker-01',
  ]);
  expect(kinds).toEqual(expect.arrayContaining(['Ask', 'Answer', 'Piece']));
});
