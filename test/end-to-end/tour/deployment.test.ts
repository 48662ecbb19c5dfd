/** The verbs of an operator, on live nodes: a validator, a layer server and its paying client. */
import { rmSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { copyStorage } from '../../../src/live/node/storage/node-copy.ts';
import { patiently } from '../../support/patience.ts';
import { skipWithout } from '../../support/platform.ts';
import { freeRange } from '../../support/ports.ts';
import { beginStop, type Shell } from './stop.ts';

const ids = ['inference-client-00', 'layer-server-00', 'validator-00'] as const;
const [client, server, validator] = ids;
const folderOf = (node: string): string => `chain/127.0.0.1/${node}`;

/** The deadlines are so long that a busy machine misses none. */
const scenario = `
name: paid
nodes: { validator: 1, layer-server: 1, inference-client: 1 }
inference: { verifyEvery: off, deadlineMin: 5m, patience: 10m, sessionTimeout: 20m }
receipts: { price: 100, settleAfter: 100ms, giveUpAfter: 10m }
simplex: { emptyBlockAfter: 500ms }
expect: [{ sometimes: a receipt was settled }]
`;

/** Commands give up on a node after some seconds, so even one that must succeed at once is repeated. */
function eventually<Value>(ask: () => Promise<Value>) {
  return expect.poll(ask, { ...patiently, interval: 300 });
}

async function buyCompletion(shell: Shell): Promise<void> {
  const api = shell.start(`serve tiny --node ${folderOf(client)} --port 0`);
  const endpoint = await api.prints(/^endpoint=(.+)/mu);
  expect(await api.prints(/^Ready\. Layers: (.+)\./mu)).toBe(`0-7 on ${server}`);
  const response = await fetch(`${endpoint}/completions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ model: 'tiny', prompt: 'An orrery is', temperature: 0, max_tokens: 12 }),
  });
  const text = expect.stringMatching(/^ a clockwork model of the solar system\./u);
  expect(await response.json()).toMatchObject({ choices: [{ text }] });

  // Three tokens of the prompt and all but the last of the answer pass eight layers: 112 units, at 100 each.
  await eventually(() => shell.run('receipts chain')).toContain(
    `${server}: 112 units countersigned, 11,200 tokens paid`,
  );
  await eventually(() => shell.json(`chain account ${client}`)).toMatchObject({ balance: String(1_000_000 - 11_200) });
  expect(await api.stop()).toMatchObject({ exitCode: 0 });
}

async function loseAndRestoreValidator(shell: Shell): Promise<void> {
  const data = `${folderOf(validator)}/data`;
  const key = shell.read(`${data}/identity.pem`);
  const storedBlocks = (): object => {
    const records = Object.entries(copyStorage(shell.path(data)).stored.records);
    return Object.fromEntries(records.filter(([name]) => name.startsWith('block/')));
  };
  const blocks = storedBlocks();
  expect(blocks).not.toEqual({});
  await shell.run('backup chain --out backup --unencrypted');
  rmSync(shell.path(data), { recursive: true });
  await shell.run('restore backup chain --rewind');
  expect(shell.read(`${data}/identity.pem`)).toBe(key);
  expect(storedBlocks()).toEqual(blocks);
}

beforeEach(() => skipWithout('signals'));

test('chain, deploy, node, status, ready, serve, receipts, backup, restore: a network sells a text', async () => {
  const shell = beginStop();
  shell.write('package.json', '{}');
  shell.write('paid.yaml', scenario);
  await shell.run('chain init paid.yaml');
  await shell.run(`deploy chain/chain.yaml --target systemd --out chain --port ${await freeRange(2 * ids.length)}`);
  const nodes = ids.map((id) => shell.startNode(folderOf(id)));
  await Promise.all(nodes.map((node) => node.says(({ message }) => message.includes('life 0 begins'))));

  await buyCompletion(shell);
  await eventually(() => shell.json(`status ${folderOf(server)}`)).toMatchObject({
    node: server,
    scenario: 'paid',
    phase: 'living',
    life: 0,
  });
  await eventually(() => shell.json('ready chain --only secrets,health')).toMatchObject({
    checks: ['configuration', 'secrets', 'health'].map((name) => ({ name, status: 'passed' })),
  });

  expect(await Promise.all(nodes.map((node) => node.signal('SIGTERM')))).toEqual([0, 0, 0]);
  await loseAndRestoreValidator(shell);
});
