/** `orrery node` where it cannot begin: one sentence for each thing that a person can mend, and exit code 2. */
import { copyFileSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it, onTestFinished } from 'vitest';
import { mixnet } from '../../../../src/actors/mixnet/system.ts';
import { writeCountingNode, writeLiveNetwork } from '../../../support/live/live-network-folder.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery } from '../../console.ts';

/** A port of loopback on which this process listens. */
async function takenPort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Starts a worker of a network whose files were spoiled, and gives what it said of that. */
async function refusalOf(spoil: (folder: string, own: string) => void, flags: readonly string[] = []): Promise<string> {
  const { folder } = await writeLiveNetwork(temporaryFolder(), { settings: { log: 'text', logLevel: 'warn' } });
  spoil(folder, join(folder, 'nodes', 'worker-00'));
  // Whoever begins although it should not is told to leave at once.
  const argv = ['node', '--config', join(folder, 'worker-00.yaml'), ...flags];
  const { exitCode, results, words } = await orrery(argv, undefined, {}, AbortSignal.abort());
  expect({ exitCode, results, lines: words.length }, words.join('\n')).toEqual({ exitCode: 2, results: [], lines: 1 });
  return words[0]!;
}

const nothing = (): void => {};

describe('a node says what is wrong, where, and what to do', () => {
  it('of a port that somebody has', async () => {
    const port = await takenPort();
    const words = await refusalOf(nothing, ['--listen', `/ip4/127.0.0.1/tcp/${port}`]);
    expect(words).toContain(
      `cannot listen on port ${port} of 127.0.0.1: the port is in use; stop the process that uses it, or`,
    );
  });

  it('of the port of its control server, and of a token that others may read', async () => {
    const port = await takenPort();
    const words = await refusalOf(nothing, ['--control', `127.0.0.1:${port}`]);
    expect(words).toContain(
      `cannot serve status and metrics at 127.0.0.1:${port}: the port is in use; stop the process that uses it, or`,
    );
    await checkWith('fileModes', async () => {
      const file = join(temporaryFolder(), 'token');
      writeFileSync(file, 'a-token-that-nobody-guesses', { mode: 0o644 });
      expect(await refusalOf(nothing, ['--token-file', file])).toMatch(
        /holds a secret, but others may use it \(mode 644\): run chmod 600/u,
      );
    });
  });

  it('of a key file that is missing, or that of another node', async () => {
    const missing = await refusalOf((_, own) => rmSync(join(own, 'identity.pem')));
    expect(missing).toMatch(
      /identity\.pem is missing, but others know the node by the public key [\da-f]{64}: restore the file/u,
    );
    const foreign = await refusalOf((folder, own) =>
      copyFileSync(join(folder, 'keys', 'worker-01.pem'), join(own, 'identity.pem')),
    );
    expect(foreign).toMatch(
      /has the public key [\da-f]{64}, but others know this node by [\da-f]{64}; nothing was changed/u,
    );
  });

  it('of records that are damaged, or of a later Orrery', async () => {
    const damaged = await refusalOf((_, own) =>
      writeFileSync(join(own, 'records.sqlite'), 'not a database at all'.repeat(500)),
    );
    expect(damaged).toMatch(
      /records\.sqlite is damaged \(.+\); it stays as it is: restore it from a backup, or move it away/u,
    );
    const newer = await refusalOf((_, own) => {
      const file = join(own, 'records.sqlite');
      copyFileSync('test/live/node/storage/records-version-1.sqlite', file);
      const database = new DatabaseSync(file);
      database.exec('PRAGMA user_version = 99');
      database.close();
    });
    expect(newer).toContain('holds records of version 99');
    expect(newer).toContain('start the node with the Orrery that wrote it, or a later one');
  });

  it('of a bootstrap address that is none, or that of a stranger', async () => {
    expect(await refusalOf(nothing, ['--bootstrap', '10.0.0.1:4001'])).toMatch(
      /^--bootstrap: .*an address over TCP such as/u,
    );
    const peer = '12D3KooWQpJiqX9W7vRh4CnoAU7Vx27ye5uzjRD6bx6bSzRbTnZd';
    const stranger = await refusalOf(nothing, ['--bootstrap', `/ip4/10.0.0.1/tcp/4001/p2p/${peer}`]);
    expect(stranger).toMatch(/belongs to no node of .*roster\.json: correct it, or leave it out$/u);
  });

  it('and of a role that crashes it says where, with the exit code of a crash', async () => {
    const folder = temporaryFolder();
    writeCountingNode(folder, 'Date.now()');
    const { exitCode, words } = await orrery(['node', '--config', join(folder, 'counting-00.yaml')]);
    expect({ exitCode, lines: words.length }, words.join('\n')).toEqual({ exitCode: 21, lines: 1 });
    expect(words[0]).toMatch(/crashed, which is a bug in its role or in Orrery: Date\.now was used by counting-00/u);
  });

  it('of a roster that does not fit the scenario', async () => {
    const words = await refusalOf((folder) => {
      const file = join(folder, 'roster.json');
      const { nodes } = JSON.parse(readFileSync(file, 'utf8')) as { nodes: { id: string }[] };
      writeFileSync(file, JSON.stringify({ nodes: nodes.filter(({ id }) => id !== 'worker-01') }));
    });
    expect(words).toMatch(/roster\.json: nodes: lacks worker-01 of the scenario$/u);
  });
});

it.each([false, true])(
  'a node logs and journals what its role observes, unless the role is confidential (%s)',
  async (confidential) => {
    const folder = temporaryFolder();
    writeCountingNode(folder, '`planted-${context.said}`');
    const role = join(folder, 'counting.ts');
    writeFileSync(
      role,
      readFileSync(role, 'utf8').replace('concludes: true,', `concludes: true, confidential: ${confidential},`),
    );
    const { exitCode, results, words } = await orrery([
      'node',
      '--config',
      join(folder, 'counting-00.yaml'),
      '--log-level',
      'info',
    ]);
    const journals = globSync(join(folder, 'nodes', '*', 'journal', '*')).map((file) => readFileSync(file, 'latin1'));
    expect({ exitCode, journals: journals.length }).toEqual({ exitCode: 0, journals: 1 });
    expect([[...results, ...words].join('\n'), ...journals].map((text) => text.includes('planted-'))).toEqual([
      !confidential,
      !confidential,
    ]);
  },
);

it('mixes and their clients are confidential', () => {
  expect(
    mixnet.roles
      .filter(({ confidential }) => confidential)
      .map(({ name }) => name)
      .toSorted(),
  ).toEqual(['mix', 'mix-client']);
});
