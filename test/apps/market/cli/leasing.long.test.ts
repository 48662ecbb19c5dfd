/** `market lease`, `model` and `cancel` against a live owner, and `privacy verify` once the chain is off. */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readKey } from '../../../../src/live/node/storage/identity.ts';
import { startTransport } from '../../../../src/live/node/transport/start-transport.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { rows, shape } from '../../../actors/market/owner-stories.ts';
import { ended, startOrrery } from '../../../end-to-end/orrery-process.ts';
import { LiveNode } from '../../../support/live/live-nodes.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** Asks the owner for the bytes of a file by their hash, with the key of an auditor. */
async function fetchAsAuditor(folder: string, file: string): Promise<void> {
  const secretOf = (id: string): Uint8Array => readKey(join(folder, 'chain/keys', `${id}.pem`));
  const [address] = /\/ip4\/[\d.]+\/tcp\/\d+/u.exec(
    readFileSync(join(folder, 'chain/127.0.0.1/owner-00/node.yaml'), 'utf8'),
  )!;
  const owner = {
    id: 'owner-00',
    publicKey: ed25519Node.signerOf(secretOf('owner-00')).publicKey,
    addresses: [address],
  };
  const { options } = new LiveNode('auditor-00');
  const auditor = await startTransport({
    ...options,
    secret: secretOf(options.id),
    peers: [owner],
    medium: 'tcp',
    listen: [],
  });

  const bytes = readFileSync(join(folder, file));
  await auditor.fetch(owner.id, [{ blob: hash('sha256', bytes), bytes: bytes.length }]).finally(() => auditor.abort());
}

function commandsIn(folder: string) {
  const run = (line: string, ...more: string[]) => orreryHere([...line.split(' '), ...more], { folder });
  async function passes(line: string, ...more: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await run(line, ...more);
    expect(exitCode, `${line}: ${stderr}`).toBe(0);
    return stdout;
  }
  const json = async (line: string, ...more: string[]) =>
    JSON.parse(await passes(line, ...more, '--json')) as Record<string, string>;
  const fails = async (line: string, exitCode: number, words: string): Promise<void> =>
    expect(await run(line)).toMatchObject({ exitCode, stderr: expect.stringContaining(words) });

  return { run, passes, json, fails };
}

async function expectResult(folder: string, lease: string) {
  const { passes, fails } = commandsIn(folder);
  await fails(`market model ${lease} --out scored --test-data shape.yaml`, 2, 'shape.yaml');
  expect(await passes(`market model ${lease} --out scored --test-data rows.csv`)).toMatch(
    /rows: accuracy .* \(always/u,
  );
  const result = JSON.parse(readFileSync(join(folder, 'scored/metrics.json'), 'utf8'));
  expect(result).toMatchObject({ hasMoved: true, sites: [{ site: 'vitals', rounds: 2, share: 1 }] });
}

test('a leased model verifies offline, after a change of validators, and bad input costs nothing', async () => {
  const folder = temporaryFolder();
  const { run, passes, json, fails } = commandsIn(folder);
  const files = { 'package.json': '{}', 'rows.csv': rows, 'shape.yaml': JSON.stringify(shape) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  await passes('chain init --market --validators 1 --set nodes.owner=1 --set ledger.epochBlocks=10');
  const nodes = ['validator-00', 'requester-00', 'owner-00'];
  const chain = startOrrery(['chain', 'start', ...nodes, '--port', String(await freeRange(20))], { folder });
  const end = ended(chain);
  async function stop(): Promise<void> {
    chain.kill('SIGINT');
    await end;
  }
  onTestFinished(stop);
  await passes(
    'privacy consent adalind bo cy di --purpose triage --data-product vitals --until 2090-01-01 --out all.jsonl',
  );
  const offer =
    'market offer vitals --rows rows.csv --consent all.jsonl --shape shape.yaml --price 100000 --rounds-min 2';
  await expect.poll(() => run(offer), { ...patiently, interval: 1_000 }).toMatchObject({ exitCode: 0 });
  await passes('chain stake 5000 --from validator-00');

  await expect
    .poll(async () => (await run('market lease vitals --rounds 1')).stderr, patiently)
    .toContain('at least 2');
  await fails('market lease vitals --rounds 1000', 20, 'the escrow for 1000 rounds is 100000000');
  await fails('market lease pulses', 20, 'offered are: vitals');
  await fails('market lease vitals --sampling-rate 2', 2, '--sampling-rate');
  await fails('market lease vitals --model other', 20, '0 paid, 1000000 refunded');

  const layers = ['--layers', 'dense 4, tanh, dense 2'];
  const { lease: first } = await json('market lease vitals --rounds 2', ...layers);
  const fetched = await json(`market model ${first!.slice(0, 8)} --out first --checkpoint chain/genesis.json`);
  expect(fetched).toMatchObject({ status: 'settled', spent: '200000', refund: '0' });
  await expectResult(folder, first!);
  await expect(fetchAsAuditor(folder, 'first/model.safetensors')).rejects.toThrow('it no longer has');
  await fails(`market model ${first} --out first`, 2, 'exists already');
  expect(await json('market lease vitals --rounds 2', ...layers)).toMatchObject({ lease: first, isNew: false });
  const renamed = await json('market lease vitals --rounds 2 --name again', ...layers);
  expect([renamed['isNew'], renamed['lease'] === first]).toEqual([true, false]);
  expect(await json('market model again')).toMatchObject({ lease: renamed['lease'], status: 'settled' });
  expect(await json('market cancel vitals')).toMatchObject({ lease: first, status: 'settled' });
  await fails('market lease vitals --name a/b', 2, '--name');

  const continuing = 'market lease vitals --rounds 80 --start first/model.safetensors';
  await fails(continuing, 20, '--no-require-private');
  const continued = await run(`${continuing} --no-require-private --json`, ...layers);
  const { lease: second, notPrivateBecause } = JSON.parse(continued.stdout);
  expect(notPrivateBecause).toEqual([expect.stringContaining('has learned from personal rows')]);
  await fails('market model vitals', 2, '2 leases are named vitals');
  const progress = async () => (await run(`market model ${second} --timeout 0`)).stderr;
  await expect.poll(progress, patiently).toMatch(/after [1-9]/u);
  const cancelled = await json(`market cancel ${second}`);
  expect(cancelled['status']).toBe('cancelled');
  expect(Number(cancelled['spent']) - 100_000 * Number(cancelled['done'])).toBeOneOf([50_000, 100_000]);
  const repeated = await run(`${continuing} --no-require-private`, ...layers);
  expect(repeated).toMatchObject({ exitCode: 20, stderr: expect.stringContaining('a new --name') });
  await fails(`market model ${second}`, 20, '--unfinished');
  await passes(`market model ${second} --unfinished --out second`);

  await stop();
  for (const name of ['first', 'second']) {
    const verified = await passes(
      `privacy verify ${name} --checkpoint chain/genesis.json --consent all.jsonl --allow-not-private`,
    );
    expect(verified).toContain('all.jsonl has all of them');
    expect(verified.includes('Not private')).toBe(name === 'second');
    expect(verified).toMatch(/Recomputed from its \d+ steps/u);
  }
});
