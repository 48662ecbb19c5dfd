import { expect, it } from 'vitest';
import type { LinkFault } from '../../../../src/faults/faults.ts';
import { guardLimits } from '../../../../src/host/guard.ts';
import { PeerAllowance } from '../../../../src/host/peer-allowance.ts';
import { limitsUnder } from '../../../../src/live/service/start/roster-node.ts';

it.each<[LinkFault, boolean]>([
  [{ tamper: 1 }, false],
  [{ corrupt: 0.1 }, false],
  [{ loss: 0.5, corrupt: 0 }, true],
])('under the link fault %j, a thousand altered frames count against their sender: %s', (link, isBlamed) => {
  const who = { kind: 'nodes', nodes: ['worker-00'] } as const;
  const limits = limitsUnder([
    {
      id: 'noise',
      drawn: false,
      trigger: { kind: 'time', atUs: 0 },
      effect: { kind: 'link', from: who, to: who, link },
    },
  ]);
  const allowance = new PeerAllowance({ ...guardLimits, ...limits }, () => 0);
  const last = Array.from({ length: 1_000 }, () => allowance.refused('badSignature')).at(-1)!;
  expect([last.waitMs > 0, last.isOffence]).toEqual([isBlamed, isBlamed]);
});
