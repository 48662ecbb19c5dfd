/** How a run collects the policies of its sites. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readPolicies } from '../../../src/apps/learning/site-policies.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it('each site keeps its own policy in the order of the workers, and a faulty policy is not passed over', async () => {
  const parent = temporaryFolder();
  for (const name of ['north', 'south']) {
    mkdirSync(join(parent, 'sites', name), { recursive: true });
    writeFileSync(join(parent, 'sites', name, 'rows.csv'), 'x,y\n1,2\n');
  }
  expect(await readPolicies(parent, 'sites')).toBeUndefined();

  const policyFile = join(parent, 'sites/south/policy.yaml');
  writeFileSync(policyFile, 'personsMin: 9');
  expect(JSON.parse(Buffer.from((await readPolicies(parent, 'sites')).bytes).toString())).toEqual([
    { name: 'north' },
    { name: 'south', policy: { personsMin: 9, groupMin: 3 } },
  ]);
  writeFileSync(policyFile, 'personsMin: few');
  expect(await readPolicies(parent, 'sites')).toContain('invalid policy');
});
