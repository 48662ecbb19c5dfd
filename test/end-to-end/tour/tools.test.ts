/** The verbs that need neither a run nor a network. */
import { createHash } from 'node:crypto';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { readManifestFile } from '../../../src/ml/transformer/manifest-file.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { browserBytes, pcapOf, tcpConnection, type Timed } from '../../support/tunnels/made-captures.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { beginStop } from './stop.ts';

test('doctor: this machine can run scenarios, and their schema is the one that ships', async () => {
  const shell = beginStop();
  expect(await shell.run('doctor')).toContain(`ok      Node: ${process.versions.node}\n`);
  await shell.run('doctor --schema schema.json');
  const shipped = readFileSync(join(repositoryRoot, 'scenario.schema.json'), 'utf8');
  expect(JSON.parse(shell.read('schema.json'))).toEqual(JSON.parse(shipped));
});

test('completion: the script knows nested commands, flags and their choices', async () => {
  const shell = beginStop();
  const script = await shell.run('completion bash');
  expect(script).toMatch(/^complete .*-F _orrery orrery$/mu);
  expect(script).toContain(' /peer/key-exchange/accept ');
  expect(script).toMatch(/--world.*sim direct memory tcp/u);
});

test('data: a table is split into training and test samples, and among workers', async () => {
  const shell = beginStop();
  const rows = Array.from({ length: 10 }, (_, index) => `${index + 2},25,cat\n${index + 20},60,dog\n`);
  shell.write('pets.csv', `weight,height,kind\n${rows.join('')}`);
  expect(await shell.json('data show pets.csv --label kind --workers 2')).toMatchObject({
    classes: [
      { name: 'cat', training: 8, testing: 2 },
      { name: 'dog', training: 8, testing: 2 },
    ],
    reading: { features: [{ column: 'weight' }, { column: 'height' }] },
    shares: [{ samples: 8 }, { samples: 8 }],
  });
});

test('verify: a signed release is intact until one of its files changes', async () => {
  const shell = beginStop();
  cpSync(join(repositoryRoot, 'test/compatibility/stored/release'), shell.folder, { recursive: true });
  expect(await shell.json('verify release --key key.pub')).toMatchObject({ verdict: 'intact', files: 2 });
  shell.write('release/sbom.cdx.json', 'changed');
  expect(await shell.json('verify release --key key.pub', 20)).toMatchObject({
    verdict: 'altered',
    differences: [{ kind: 'changed', path: 'sbom.cdx.json' }],
  });
});

test('privacy: one step over all samples has the ε of the Gaussian mechanism', async () => {
  const shell = beginStop();
  // With σ = 1, ε solves Φ(1/2 − ε) − exp(ε) Φ(−1/2 − ε) = δ.
  expect(await shell.json('privacy plan --sampling-rate 1 --steps 1 --noise 1 --delta 1e-5')).toMatchObject({
    secretSampling: { epsilon: expect.closeTo(4.377, 3) },
  });
});

test('market: the gas and the stake of a job follow from its steps and its reward', async () => {
  const shell = beginStop();
  const job = '--step-gas 250000 --steps 100 --reward 5000';
  expect(await shell.json(`market estimate marketplace ${job} --set ledger.market.stakeBps=60000`)).toMatchObject({
    gas: 100 * 250_000,
    lease: { stake: 6 * 5_000 },
  });
});

test('vm: an assembled contract computes a factorial', async () => {
  const shell = beginStop();
  await shell.run(['vm', 'assemble', join(repositoryRoot, 'examples/contracts/factorial.asm'), '--out', 'code.ovm']);
  const code = createHash('sha256')
    .update(readFileSync(shell.path('code.ovm')))
    .digest('hex');
  expect(await shell.json('vm run code.ovm --input 5')).toMatchObject({ code, outputs: [{ values: 120 }] });
});

test('infer: the tiny model continues a sentence that it has learned', async () => {
  const shell = beginStop();
  const text = await shell.run(['infer', 'tiny', 'An orrery is', '--max-tokens', '12']);
  expect(text).toMatch(/^ a clockwork model of the solar system\./u);
});

test('manifest: the file lists the embedding, six blocks and the head of the tiny model', async () => {
  const shell = beginStop();
  await shell.run('manifest tiny --precision int8 --out tiny.manifest');
  const blobs = new BlobStore(sha256Node);
  const { manifest } = readManifestFile(readFileSync(shell.path('tiny.manifest')), (bytes) => blobs.put(bytes));
  expect(manifest).toMatchObject({ precision: 'int8', shape: { family: 'llama', blocks: 6, width: 64 } });
  expect(manifest.layers).toHaveLength(8);
});

test('fingerprint, lint-transport: a hello of Firefox is recognised, and does not pass for Chrome', async () => {
  const shell = beginStop();
  const packets: Timed[] = [];
  const send = tcpConnection(packets, { address: '192.0.2.1', port: 50_000 }, { address: '192.0.2.9', port: 443 }, 0);
  send('client', 1, browserBytes('firefox-153.hex'));
  shell.write('hello.pcap', pcapOf(packets));
  const ja4 = 't13d1617h2_86a278354501_3cbfd9057e0d';
  expect(await shell.json('fingerprint hello.pcap')).toMatchObject({ ja4, packet: 4, serverName: 'localhost' });

  const key = 'a'.repeat(64);
  shell.write(
    'tunnel.yaml',
    JSON.stringify({
      version: 1,
      end: 'client',
      keyFile: 'key',
      listen: 9_000,
      profile: '1.1',
      server: { key, ticketKey: key },
      routes: [{ name: 'web', address: 'h2://192.0.2.9/feed', looksLike: 'chrome' }],
    }),
  );
  expect(await shell.run('lint-transport tunnel.yaml hello.pcap --date 2026-06-01', 20)).toContain(
    `hello.pcap, packet 4: route web: ${ja4} is not a JA4 of chrome`,
  );
});
