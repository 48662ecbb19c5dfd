/** The example of the C client, built from an installed package, between two mix clients of one deployed machine. */
import { execFile } from 'node:child_process';
import { globSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { blocksOf } from '../../docs/pages.ts';
import { command } from '../../end-to-end/deployed/compare.ts';
import { NodeProcess } from '../../end-to-end/node-process.ts';
import { outputOf } from '../../support/outside-programs.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { strictFlags } from './compiler.ts';

const scenario = `
name: letters
nodes: { mix-directory: 1, mix: 1, mix-client: 2 }
machines:
  - [mix-client-00, mix-client-01]
  - { mix-directory: 0, mix: 0 }
mixnet: { layers: 1, sendEvery: 100ms }
expect:
  - sometimes: mix-message-received
`;
const clients = ['mix-client-00', 'mix-client-01'];

function buildAsTheReadmeSays(release: string, folder: string): void {
  const [building] = blocksOf(readFileSync(join(release, 'sdk', 'c', 'README.md'), 'utf8'), 'sh');
  outputOf('sh', ['-c', `${building!.trim()} ${strictFlags(folder).join(' ')}`], { cwd: folder });
}

export async function expectExampleToCarryMessages(release: string): Promise<void> {
  const folder = temporaryFolder();
  symlinkSync(dirname(release), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'package.json'), '{}');
  buildAsTheReadmeSays(release, folder);
  writeFileSync(join(folder, 'letters.yaml'), scenario);
  const flags = ['--target', 'systemd', '--out', 'net', '--port', String(await freeRange(10))];
  await command({ folder, release }, 'deploy', 'letters.yaml', ...flags);
  const host = join(folder, 'net', '127.0.0.1');
  const { control } = parse(readFileSync(join(host, 'mix-client-00', 'node.yaml'), 'utf8'));
  const message = (node: string, words: string[], tokenFile = 'net/keys/control.token') =>
    new Promise<{ exitCode: unknown; stdout: string; stderr: string }>((resolve) => {
      const address = `http://${control}/v1/nodes/${node}`;
      const child = execFile('./message', [address, tokenFile, ...words], { cwd: folder }, (error, stdout, stderr) =>
        resolve({ exitCode: error === null ? 0 : error.code, stdout, stderr }),
      );
      onTestFinished(() => void child.kill('SIGKILL'));
    });
  expect((await message('mix-client-00', ['receive'])).stderr).toMatch(/does not answer: Connection refused\n$/u);

  for (const file of globSync('*/node.yaml', { cwd: host })) {
    const running = new NodeProcess(host, `${dirname(file)}/node`, [], {}, release);
    onTestFinished(async () => void (await running.signal('SIGKILL')));
  }
  for (const client of clients) {
    const toStranger = async (): Promise<string> => (await message(client, ['send', 'mix-00', 'Hello'])).stderr;
    await vi.waitFor(async () => expect(await toStranger()).toContain('unknownReceiver'), patiently);
  }
  expect((await message('mix-00', ['receive'])).stderr).toContain('This machine has no such node');
  writeFileSync(join(folder, 'wrong.token'), 'not-the-token');
  expect((await message('mix-client-01', ['receive'], 'wrong.token')).stderr).toContain("send this node's token");

  // The second text arrives only if the example has confirmed the first.
  for (const text of ['Grüße 🪐\r\n\\","to":"mix-00', '{"$bytes":"00"}']) {
    const sent = await message('mix-client-00', ['send', 'mix-client-01', text]);
    // On a busy machine the call may end in doubt. The message arrives all the same.
    expect(sent.stderr).toMatch(sent.exitCode === 0 ? /^$/u : /The message may still arrive\.\n$/u);
    expect(await message('mix-client-01', ['receive'])).toEqual({ exitCode: 0, stdout: `${text}\n`, stderr: '' });
  }
}
