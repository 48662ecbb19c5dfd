import { expect, it } from 'vitest';
import { LiveNodes } from '../../../support/live/live-nodes.ts';

it('a node that begins again at once has its address, although its last life still says goodbye', async () => {
  const nodes = await LiveNodes.of('memory', 2);
  const other = await nodes.start(1);
  const node = await nodes.start(0, { limits: { closeTimeoutMs: 200 } });
  const { addresses } = node.transport;
  node.send('peer-01', 'here');
  await other.until(() => other.arrived.length > 0);
  // Nobody answers the goodbye, for which the node waits.
  other.transport.pause();
  const left = node.transport.close();
  const next = await nodes.start(0);
  expect(next.transport.addresses).toEqual(addresses);
  await left;
});
