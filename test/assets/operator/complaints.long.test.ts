/** The runbook's commands for complaints, on a live market in which a data lease is under way. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { rows, shape } from '../../actors/market/clinic.ts';
import { NodeHere } from '../../support/live/command-here.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patienceMs } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { commandsOf, sectionOf } from './manual.ts';

const patiently = { timeout: patienceMs, interval: 300 };

test('the commands for complaints have the effects that the runbook promises', async () => {
  const folder = temporaryFolder();
  const run = (line: string) => orreryHere(line.split(' '), { folder });
  const json = async (line: string) => JSON.parse((await run(`${line} --net net --json`)).stdout);
  async function passes(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await run(line);
    expect(exitCode, `${line}: ${stderr}`).toBe(0);
    return stdout;
  }
  const followed: string[][] = [];
  /** Runs the commands under a heading of the runbook, or some of them. */
  async function follow(heading: string, from = 0, to?: number): Promise<string> {
    let printed = '';
    for (const words of commandsOf('runbook', sectionOf(heading)).slice(from, to)) {
      printed += await passes(words.slice(1).join(' '));
      followed.push(words);
    }
    return printed;
  }

  const files = { 'package.json': '{}', 'rows.csv': rows, 'shape.yaml': JSON.stringify(shape) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  copyFileSync(join(repositoryRoot, 'scenarios/data/fruit.csv'), join(folder, 'fruit.csv'));
  const settings = [
    'nodes.owner=1',
    'ledger.council.mayPause=true',
    'ledger.council.threshold=1',
    'ledger.timelockBlocks=2',
  ];
  await passes(`chain init --market --validators 1 --net net ${settings.map((one) => `--set ${one}`).join(' ')}`);
  await passes(`deploy net/chain.yaml --target systemd --out net --port ${await freeRange(20)}`);
  const nodes = ['validator-00', 'requester-00', 'owner-00'].map(
    (id) => new NodeHere(join(folder, `net/127.0.0.1/${id}/node.yaml`)),
  );
  await Promise.all(nodes.map((node) => node.waitFor('listening on')));
  await passes(
    'privacy consent adalind bo cy di --purpose triage --data-product vitals --until 2090-01-01 --out all.jsonl',
  );
  const offer = 'market offer vitals --rows rows.csv --consent all.jsonl --shape shape.yaml --price 100 --net net';
  await expect.poll(() => run(offer), patiently).toMatchObject({ exitCode: 0 });
  await expect
    .poll(() => run('market lease vitals --rounds 1000 --name study --net net'), patiently)
    .toMatchObject({ exitCode: 0 });
  const { lease } = await json('market lease vitals --rounds 1000 --name study');
  const leaseNow = () => json(`market jobs ${lease}`);

  expect(await follow('Recording a complaint')).toMatch(/vitals.*Verified against net\/genesis\.json/su);

  await follow('Spam');
  await expect.poll(() => json('chain parameters'), patiently).toMatchObject({ parameters: { minimumFee: '100' } });

  await follow('Fraud', 0, 4);
  const { done, dueAt, height, pausedBlocks = 0 } = await leaseNow();
  expect(await json('chain transfer owner-00 1 --from founder')).toMatchObject({ reason: 'chainPaused' });
  expect(await passes('chain status --net net')).toContain(`stands at block ${height - pausedBlocks}.`);
  await expect.poll(async () => (await leaseNow()).height, patiently).toBeGreaterThan(height + 5);
  expect([done, dueAt]).toEqual([expect.any(Number), expect.any(Number)]);
  expect(await leaseNow()).toMatchObject({ isPaused: true, done, dueAt });
  const post = 'market post fruit.csv --label kind --layers 2 --steps 10 --queue --timeout 2 --net net';
  await expect.poll(async () => (await run(post)).stderr, patiently).toContain('the council has paused the chain');
  await follow('Fraud', 4);
  await expect.poll(async () => (await leaseNow()).done, patiently).toBeGreaterThan(done + 1);

  const printed = await follow('Taking down data or a job');
  expect(printed).toContain('the key of bo is destroyed');
  expect(await leaseNow()).toMatchObject({ status: 'cancelled' });
  expect((await run('market lease vitals --net net')).exitCode).toBe(20);
  expect(followed).toEqual(commandsOf('runbook', sectionOf('Complaints')));
});
