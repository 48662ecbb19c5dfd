/** A validator, a server and a client as deployed processes on loopback, with their own keys. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { ClientNode } from '../../../../../src/apps/inference/client-node.ts';
import { nodeEnvironment } from '../../../../../src/live/service/configuration/node-environment.ts';
import { readControlAddresses } from '../../../../../src/live/service/control/control-addresses.ts';
import type { ServerStatus } from '../../../../../src/protocols/inference/receipts/operations.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { freeRange } from '../../../../support/ports.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';

const launcher = fileURLToPath(new URL('../../../../../bin/orrery.mjs', import.meta.url));
const [validator, server, client] = ['validator-00', 'layer-server-00', 'inference-client-00'];
const folderOf = (node: string): string => join('chain', '127.0.0.1', node);

const scenario = {
  name: 'paid',
  nodes: { validator: 1, 'layer-server': 1, 'inference-client': 1 },
  inference: { verifyEvery: 'off' },
  receipts: { price: 100, settleAfter: '100ms' },
  simplex: { emptyBlockAfter: '500ms' },
  expect: [{ sometimes: 'a receipt was settled' }],
};

function start(folder: string, node: string): () => Promise<void> {
  const child = spawn(process.execPath, [launcher, 'node', '--config', join(folderOf(node), 'node.yaml')], {
    cwd: folder,
    env: { ...process.env, ...nodeEnvironment },
    stdio: 'ignore',
  });
  const kill = async (): Promise<void> => void (child.kill('SIGKILL') && (await once(child, 'exit')));
  onTestFinished(kill);
  return kill;
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  while (!(await holds())) await sleep(200);
}

it('a live server is paid once for a request, although it is killed while it holds the receipt', async () => {
  const folder = temporaryFolder();
  const orrery = (...words: string[]) => orreryHere(words, { folder });
  writeFileSync(join(folder, 'paid.yaml'), JSON.stringify(scenario));
  writeFileSync(join(folder, 'package.json'), '{}');
  expect(await orrery('chain', 'init', 'paid.yaml')).toMatchObject({ exitCode: 0 });
  const port = String(await freeRange(6));
  expect(
    await orrery('deploy', 'chain/chain.yaml', '--target', 'systemd', '--out', 'chain', '--port', port),
  ).toMatchObject({ exitCode: 0 });
  expect(await orrery('receipts', 'chain')).toMatchObject({
    exitCode: 22,
    stderr: expect.stringContaining(`${server} does not answer`),
  });
  expect(await orrery('receipts', folderOf(validator))).toMatchObject({ exitCode: 2 });

  const killServer = start(folder, server);
  start(folder, client);
  const read = readControlAddresses(folderOf(client));
  if (read.kind === 'refused') throw new Error(read.words);
  const node = new ClientNode(
    read.nodes[0]!.address,
    readFileSync(join('chain', 'keys', 'control.token'), 'utf8').trim(),
  );
  const { signal } = new AbortController();
  await until(() =>
    node.describe(signal).then(
      ({ ready }) => ready,
      () => false,
    ),
  );
  const sampling = { temperature: 0, topK: 0, topP: 1, seed: 0 };
  const tokens: number[] = [];
  for await (const token of node.generate({ prompt: [5, 6, 7], tokensMax: 4, sampling }, signal)) tokens.push(token);
  expect(tokens).toHaveLength(4);
  const isIn = (state: string) => async (): Promise<boolean> => {
    const status = JSON.parse((await orrery('receipts', folderOf(server), '--json')).stdout) as Record<
      string,
      Partial<ServerStatus>
    >;
    return status[server]?.receipts?.[0]?.state === state;
  };
  await until(isIn('waiting'));
  await killServer();
  start(folder, server);
  start(folder, validator);
  await until(isIn('settled'));

  // Six positions in eight layers.
  const { exitCode, stdout } = await orrery('receipts', 'chain');
  expect([exitCode, stdout]).toEqual([
    0,
    expect.stringContaining(`${server}: 48 units countersigned, 4,800 tokens paid on the ledger`),
  ]);
  expect(stdout).toMatch(/layer-server-00 +used +10 +48 +0/u);
  const accountOf = async (name: string): Promise<unknown> =>
    JSON.parse((await orrery('chain', 'account', name, '--json')).stdout);
  expect(await accountOf(client)).toMatchObject({ balance: '995200' });
  expect(await accountOf(server)).toMatchObject({ balance: `${1_000_000 + 4_560 - 1}`, reputation: 50 });

  expect(await orrery('receipts', 'chain', '--pardon', server)).toMatchObject({
    exitCode: 0,
    stdout: `${client}: has rated no server\n`,
  });
  expect(await orrery('receipts', 'chain', '--pardon', server)).toMatchObject({
    exitCode: 20,
    stderr: expect.stringContaining('unknownServer'),
  });
  expect(await orrery('receipts', 'chain', '--pardon', 'alice')).toMatchObject({ exitCode: 2 });
});
