import { expect, it } from 'vitest';
import { ReachWatch } from '../../../../src/live/service/monitoring/reach-watch.ts';

const address = '/ip4/192.0.2.1/tcp/4001';

it('says what can be done where nobody can dial the node, and that it has helped', () => {
  const said: string[] = [];
  const watch = new ReachWatch({ say: (level, message) => void said.push(`${level} ${message}`) }, false);
  watch.hear(true, [address]);
  expect([said, watch.isReached]).toEqual([[], true]);
  watch.hear(false, [address]);
  const advice = 'open its port, set "announce" to its public address, or let it "use" a relay';
  expect(said).toEqual([`warn no peer that was asked can dial this node at ${address}: ${advice}`]);
  watch.hear(true, [address]);
  expect([said[1], watch.isReached]).toEqual(['info peers can dial this node now', true]);
});

it('gives no advice where a relay serves the node already', () => {
  const said: string[] = [];
  new ReachWatch({ say: (level, message) => void said.push(`${level} ${message}`) }, true).hear(false, [address]);
  expect(said).toEqual([`info no peer that was asked can dial this node at ${address}: it is reached through a relay`]);
});
