import { describe, expect, it } from 'vitest';
import { LiveNodes } from '../../../support/live-nodes.ts';
import { transportCases } from '../../../support/transport-contract.ts';

describe.each(['memory', 'tcp'] as const)('a transport over %s', (medium) => {
  it.each(transportCases)('$name', async ({ nodes, run }) => {
    await expect(run(await LiveNodes.of(medium, nodes))).resolves.toBeUndefined();
  });
});
