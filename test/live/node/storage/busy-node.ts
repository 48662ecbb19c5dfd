/** Writes each number first to its records and then to its vault, until it is killed. */
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { writeVaultFile } from '../../../../src/live/node/storage/vault-file.ts';

const folder = openNodeFolder(process.argv[2]!);
for (let number = 1; ; number += 1) {
  await folder.records.save('number', { revision: number, value: number }, () => new Uint8Array(0));
  writeVaultFile(folder.path, [{ handle: 'number', value: number, keep: 'disk' }]);
  if (number === 1) process.stdout.write('writing\n');
}
