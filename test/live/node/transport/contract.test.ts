import { describe, expect, it } from 'vitest';
import { LiveNodes } from '../../../support/live/live-nodes.ts';
import { transportCases } from '../../../support/live/transport-contract.ts';

describe.each(['memory', 'tcp'] as const)('a transport over %s', (medium) => {
  it.each(transportCases)('$name', async ({ nodes, run }) => {
    await expect(run(await LiveNodes.of(medium, nodes))).resolves.toBeUndefined();
  });
});
