/** Phones in live runs, and deployed ones on loopback. */
import { execFile, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { ended, startOrrery } from '../../end-to-end/orrery-process.ts';
import { command } from '../../support/live/live-run.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const training = fileURLToPath(new URL('../../protocols/mesh/training.yaml', import.meta.url));

/** A run fails unless every fault hits. The training goes on however long they hold it up. */
const mishaps = [
  '--set',
  'training={ model: bowl, dimensions: 500, rounds: 2, quorum: 100%, roundTimeout: off, joinTimeout: off }',
  '--set',
  `faults=[
    { id: lossy, at: 0s, link: { from: { phone: all }, to: { phone: all }, loss: 5%, duplicate: 20% } },
    { id: relay-dies, at: round 1, kill: { ids: [phone-01] }, restart: 200ms },
    { id: relay-rests, at: round 2, pause: { ids: [phone-01] }, for: 500ms }]`.replaceAll('\n', ''),
];

it.each(['memory', 'tcp'])(
  'a training over a relay that fails gives the simulated model in the world %s',
  async (world) => {
    const folder = temporaryFolder();
    const run = (...flags: string[]) => command('run', training, ...mishaps, '--no-report', ...flags);
    const live = await run('--world', world, '--out', join(folder, 'live'));
    expect(live, live.words).toMatchObject({ exitCode: 0 });
    expect(live.verdict.modelHash).toMatch(/^[\da-f]{64}$/u);
    expect(live.verdict.modelHash).toBe((await run('--out', join(folder, 'simulated'))).verdict.modelHash);
    expect((await command('replay', join(folder, 'live'))).exitCode).toBe(0);
  },
);

const scenario = 'name: street\nnodes: { phone: 3 }\nmesh: { neighbours: line }\n';

const lacksCurl = spawnSync('curl', ['-V']).error !== undefined;

it.skipIf(lacksCurl)('deployed phones in a line pass a text that only a vault holds (needs curl)', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'street.yaml'), scenario);
  const flags = ['--target', 'systemd', '--out', join(folder, 'net'), '--port', String(await freeRange(8))];
  const deployed = await ended(
    startOrrery(['deploy', join(folder, 'street.yaml'), ...flags], { folder: repositoryRoot }),
  );
  expect([deployed.exitCode, deployed.stdout + deployed.stderr]).toEqual([
    0,
    expect.stringContaining('Phones use UDP'),
  ]);
  const configOf = (node: string): string => join(folder, 'net', '127.0.0.1', node, 'node.yaml');
  const start = (node: string) => {
    const child = startOrrery(['node', '--config', configOf(node), '--log-level', 'debug'], { folder });
    const end = ended(child);
    const stop = (signal: NodeJS.Signals) => (child.kill(signal), end);
    onTestFinished(async () => void (await stop('SIGKILL')));
    return stop;
  };
  const token = readFileSync(join(folder, 'net', 'keys', 'control.token'), 'utf8').trim();
  let sends = 0;
  const curl = async (node: string, name: string, input: object) => {
    sends += Number(name === 'send');
    const url = `http://${parse(readFileSync(configOf(node), 'utf8')).control}/v1/operations/${name}`;
    const words = [
      '-sSf',
      '--noproxy',
      '*',
      '-H',
      `authorization: Bearer ${token}`,
      '-H',
      'content-type: application/json',
      '-d',
      JSON.stringify(input),
      url,
    ];
    return JSON.parse((await promisify(execFile)('curl', words)).stdout).result;
  };
  const stops = ['phone-00', 'phone-01', 'phone-02'].map(start);

  await vi.waitFor(() => curl('phone-00', 'receive', {}), patiently);
  // On a busy machine a call may end in doubt, and its repeat then sends a second message.
  const { id } = await vi.waitFor(() => curl('phone-00', 'send', { to: 'phone-02', text: 'meet me' }), patiently);
  const hex = Buffer.from('meet me').toString('hex');
  const inbox = { messages: expect.arrayContaining([{ id, from: 'phone-00', text: { $bytes: hex } }]) };
  await expect.poll(() => curl('phone-02', 'receive', { waitMs: 1_000 }), patiently).toEqual(inbox);

  const logs = [await stops[2]!('SIGKILL')];
  stops[2] = start('phone-02');
  expect(await vi.waitFor(() => curl('phone-02', 'receive', {}), patiently)).toEqual(inbox);
  const post = await curl('phone-02', 'send', { text: 'all is well' });
  await expect
    .poll(() => curl('phone-00', 'receive', { waitMs: 1_000 }), patiently)
    .toMatchObject({ messages: [post] });

  const ends = await Promise.all(stops.map((stop) => stop('SIGTERM')));
  const log = [...logs, ...ends].map(({ stdout, stderr }) => stdout + stderr).join('');
  const shows = (content: string): boolean => ['meet me', hex].some((form) => content.includes(form));
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const telling = files.filter(({ parentPath, name }) => shows(readFileSync(join(parentPath, name), 'latin1')));
  expect([ends.map(({ exitCode }) => exitCode), shows(log), telling.map(({ name }) => name)]).toEqual([
    [0, 0, 0],
    false,
    ['vault'],
  ]);
  expect(log.match(/mesh-sent/gu)!.length).toBeLessThanOrEqual(sends);
  expect(log.match(/listening on \S+\/udp\/\d+"/gu)).toHaveLength(4);
});
