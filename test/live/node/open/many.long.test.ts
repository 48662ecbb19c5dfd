import { expect, it } from 'vitest';
import { holdersCount } from '../../../../src/live/node/open/kademlia.ts';
import { keyOf, OpenNodes, senderSeen } from './open-nodes.ts';

it('finds nodes in a roster of twice the size of a bucket, where each was told only of the one before', async () => {
  const nodes = await OpenNodes.of(2 * holdersCount);
  const usual = { limits: { bootstrapRetryMs: 2_000 } };
  const founders = [await nodes.founder(0, undefined, usual)];
  while (founders.length < 2 * holdersCount) {
    founders.push(await nodes.founder(founders.length, founders.at(-1), usual));
  }
  const [a, b] = [
    await nodes.stranger(keyOf(), founders[0], usual),
    await nodes.stranger(keyOf(), founders.at(-1), usual),
  ];
  for (const receiver of [b, ...founders]) expect(await senderSeen(a, receiver)).toBe(a.id);
});
