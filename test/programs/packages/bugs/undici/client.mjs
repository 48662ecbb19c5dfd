// Downloads files of growing size, and does other work for a second before it reads each.
import assert from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { report } from '../../report.mjs';

const { TWIN, SERVER = 'server-00', PORT = 3000 } = process.env;
const { request } = await (TWIN === undefined ? import('undici-8.4.0') : import('undici'));

for (const sizeBytes of [1_024, 65_536, 1_048_576]) {
  await sleep(100);
  const { body } = await request(`http://${SERVER}:${PORT}/${sizeBytes}`);
  await sleep(1_000);
  assert.equal((await body.bytes()).length, sizeBytes);
}
report('recovered');
