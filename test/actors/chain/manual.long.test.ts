/** The whole scenarios that the guide to the chain shows, and its further cases. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { command } from '../../apps/chain/cli/served-ledger.ts';
import { readFiles } from '../../docs/examples.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.each([
  ['payments.yaml', 'docs/systems/chain/README.md'],
  ['payments.yaml', 'test/docs/further-cases/chain.md'],
  ['paused-market.yaml', 'test/docs/further-cases/chain.md'],
])('%s of %s passes', async (name, page) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, name), new Map(readFiles(readFileSync(page, 'utf8'))).get(name)!);
  const { out } = await command(['run', join(folder, name), '--out', join(folder, 'run'), '--no-report', '--quiet']);
  expect(out).toMatch(/^verdict=pass /mu);
});
