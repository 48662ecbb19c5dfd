import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeClient } from 'orrery/client';
import { freeAddresses, startNode } from 'orrery/live';
import { tally } from '../src/tally.ts';

test('a node inside this program answers calls and requests', async (context) => {
  const { control } = await freeAddresses(['control']);
  const node = await startNode(tally, { id: 'tally-00', folder: 'embedded', control });
  context.after(() => node.stop());
  assert.deepEqual(await node.call('sums', {}), {});
  assert.equal((await new NodeClient(node.control!.address).status()).role, 'tally');
});
