/** A shrunk file quotes its failure in `about`, where Orrery also looks for credentials. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const guest = `import { protocol, role } from 'orrery';
export default role('guest', {
  protocol: protocol('door', { transport: 'datagram', messages: { Knock: {} }, observations: { entered: {} } }),
  start() {
    throw new Error('the door refused the token: abcd1234efgh');
  },
});`;

test('a failure that seems to hold a credential is shrunk to a file', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'guest.mts'), guest);
  const scenario = {
    name: 'door',
    roles: { guest: './guest.mts' },
    nodes: { guest: 1 },
    expect: [{ sometimes: 'entered' }],
  };
  writeFileSync(join(folder, 'door.yaml'), JSON.stringify(scenario));

  const { exitCode, stderr } = await orreryHere(['shrink', 'door.yaml', '--out', 'small.yaml'], { folder });

  expect(exitCode, stderr).toBe(0);
});
