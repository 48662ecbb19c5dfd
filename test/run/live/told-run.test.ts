/** The journals of live nodes, told as one trace. */
import { expect, it } from 'vitest';
import type { PlacedEntry } from '../../../src/live/node/storage/merged-journals.ts';
import { castOf } from '../../../src/live/service/network/live-network.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { JudgedRun } from '../../../src/run/judged-run.ts';
import { ToldRun } from '../../../src/run/live/told-run.ts';
import { memoryNetwork } from '../../support/live/memory-network.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const step = (node: string, at: number): PlacedEntry => {
  const input = { at, mono: at, dice: 0, event: { type: 'restored', records: {} } } as const;
  return { node, incarnation: 0, entry: { at, entry: 'input', number: 0, input, cause: null } };
};

it('what led to the crash of a node is found although others went on after it', async () => {
  const network = await memoryNetwork(temporaryFolder());
  const cast = castOf(network);
  const prepared = { specifications: [...cast.values()], sections: network.sections, data: {}, pinned: [] };
  const judged = new JudgedRun(network.scenario, network.registry, prepared, { sha256: sha256Node });
  const told = new ToldRun(judged.watcher, cast);
  told.tell([step('worker-00', 10), step('worker-01', 20), step('worker-01', 30)], []);
  const event = told.lastInputOf('worker-00')!;
  const { ancestors } = judged.finish(network.shared, { at: 30, complete: false, because: 'a node crashed' });
  expect(ancestors(event, 9)).toMatchObject([{ node: 'worker-00', at: 10 }]);
});
