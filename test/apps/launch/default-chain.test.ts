/** `orrery ready` and `orrery status` on the folder of `orrery chain init`. No node runs here. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { DeployedChain } from '../chain/cli/deployed-chain.ts';

async function deployed() {
  const network = new DeployedChain();
  await network.chain('init', '--validators', '1');
  await network.deploy();
  return { network, run: (...words: readonly string[]) => orreryHere(words, { folder: network.folder }) };
}

it('the rehearsal needs no flags, and a part of the checklist never says go', async () => {
  const { run } = await deployed();
  expect(await run('ready', '.', '--only', 'simulation', '--seeds', '1')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^passed +simulation .*light-client=2.*\nready=partial passed=2 /mu),
  });
  expect(await run('ready', '.', '--only', 'soak')).toMatchObject({
    exitCode: 20,
    stdout: expect.stringContaining('ready=no-go'),
  });
  expect(await run('ready', '.', '--only', 'helth')).toMatchObject({ exitCode: 2 });
});

it('ready and status show the token to a server that limits callers without it', async () => {
  const { network, run } = await deployed();
  const token = readFileSync(network.file('keys', 'control.token'), 'utf8').trim();
  const status = {
    node: 'validator-00',
    role: 'validator',
    scenario: 'chain',
    run: 'another',
    phase: 'living',
    life: 0,
    states: [],
    round: null,
    peersConnected: 0,
    mailbox: 0,
    lastStep: null,
    addresses: [],
    reachable: true,
  };
  const shown: (string | undefined)[] = [];
  const server = createServer(({ headers, url }, response) => {
    if (headers.authorization !== `Bearer ${token}`) {
      response.writeHead(503).end('{ "code": "BACKPRESSURE", "message": "busy" }');
    } else response.end(JSON.stringify(status), () => shown.push(url));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const [file, { port }] = [network.file('127.0.0.1', 'validator-00', 'node.yaml'), server.address() as AddressInfo];
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^control: .*/mu, `control: 127.0.0.1:${port}`));
  expect((await run('ready', '.', '--only', 'health')).stdout).not.toContain('busy');
  expect(shown).toContain('/healthz');
  expect(await run('status', dirname(file))).toMatchObject({ exitCode: 0, stderr: '' });
});
