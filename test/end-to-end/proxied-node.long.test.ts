/** `orrery node` behind a proxy, as a process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { writeParcelNetwork } from '../support/live/live-network-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { SocksServer } from '../support/tunnels/socks-server.ts';
import { NodeProcess } from './node-process.ts';

it('couriers say why their proxies fail, then reach the depot through them, and log no password', async () => {
  const { folder } = await writeParcelNetwork(temporaryFolder(), 3);
  const [open, guarded] = [
    await SocksServer.start(),
    Object.assign(await SocksServer.start(), { login: 'ada:hunter2' }),
  ];
  writeFileSync(join(folder, 'proxy'), guarded.url.replace('//', '//ada:hunter2@'), { mode: 0o600 });
  const depot = new NodeProcess(folder, 'depot-00');
  const couriers = [
    ['--proxy', open.url],
    ['--proxy-file', 'proxy'],
  ].map((flags, index) => new NodeProcess(folder, `courier-0${index}`, [...flags, '--log-level', 'debug']));
  for (const node of [depot, ...couriers]) onTestFinished(async () => void (await node.signal('SIGKILL')));
  for (const courier of couriers) {
    await courier.says(({ message }) => message.includes('no direct connection is tried'));
  }
  expect(JSON.stringify(depot.lines)).not.toContain('depot-closed');
  const port = Number(/tcp\/(\d+)/u.exec(readFileSync(join(folder, 'depot-00.yaml'), 'utf8'))![1]);
  for (const { routes } of [open, guarded]) routes.set(`127.0.0.1:${port}`, port);
  expect(await Promise.all(couriers.map(({ exited }) => exited))).toEqual([0, 0]);
  await depot.says(({ message }) => message === 'depot-closed');
  expect(JSON.stringify(couriers)).not.toContain('hunter2');
});
