/** The whole scenarios that the pages on the chain show. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { command } from '../../apps/chain/cli/served-ledger.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.each(['README', 'light-clients', 'pausing'])(
  'the first example of docs/systems/chain/%s.md passes',
  async (page) => {
    const [folder, [, text]] = [
      temporaryFolder(),
      /^```yaml\n(.*?)^```/msu.exec(readFileSync(`docs/systems/chain/${page}.md`, 'utf8'))!,
    ];
    writeFileSync(join(folder, 'example.yaml'), text!);
    const { out } = await command([
      'run',
      join(folder, 'example.yaml'),
      '--out',
      join(folder, 'run'),
      '--no-report',
      '--quiet',
    ]);
    expect(out).toMatch(/^verdict=pass /mu);
  },
);
