/** A live network as services of some machines: no two nodes share a port, and each finds its files. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { nodePlaces, systemdFiles, unitName } from '../../src/deploy/systemd-target.ts';
import { readNodeConfiguration } from '../../src/live/service/configuration/node-configuration.ts';
import { readRoster } from '../../src/live/service/network/roster.ts';
import { outputOf, programOrSkip } from '../support/outside-programs.ts';
import { skipWithout } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { expectDistinct, expectNoSecret, networkPlan, someCounts } from './network-plan.ts';

const someHosts = fc.uniqueArray(fc.constantFrom('a.example.org', 'b.example.org', '192.0.2.7', '192.0.2.8'), {
  minLength: 1,
});

const filesFor = (counts: Readonly<Record<string, number>>, hosts: readonly string[]) => {
  const folders = {
    projectFolder: '/srv/orrery',
    wholeFolder: '/srv/network',
    entry: 'bin/orrery.mjs',
    node: '/srv/node',
  };
  return systemdFiles({ ...networkPlan(counts), ...folders, hosts });
};

describe('a live network as services of some machines', () => {
  it('gives every node and its control server a port of their own', async () => {
    await fc.assert(
      fc.property(someCounts, someHosts, (counts, hosts) => {
        const places = [...nodePlaces({ nodes: networkPlan(counts).nodes, hosts }).values()];
        expectDistinct(places.flatMap(({ host, port }) => [`${host}:${port}`, `${host}:${port + 1}`]));
      }),
    );
  });

  it('writes for each node a file that it is configured by, and no secret', async () => {
    const folder = temporaryFolder();
    const hosts = ['a.example.org', '192.0.2.7'];
    const counts = { bootstrap: 1, worker: 4 };
    for (const [name, text] of filesFor(counts, hosts)) {
      expectNoSecret(text);
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    const own = join(folder, '192.0.2.7', 'worker-02');
    const read = await readNodeConfiguration({
      file: join(own, 'node.yaml'),
      flags: {},
      environment: {},
      hostname: 'a',
    });
    expect(read).toMatchObject({
      kind: 'read',
      configuration: {
        id: 'worker-02',
        data: join(own, 'data'),
        listen: ['/ip4/0.0.0.0/tcp/4003'],
        announce: ['/ip4/192.0.2.7/tcp/4003'],
        bootstrap: [expect.stringMatching(/^\/dns4\/a\.example\.org\/tcp\/4001\/p2p\/12D3KooW/u)],
        control: { host: '127.0.0.1', port: 4_004 },
      },
    });
    const roster =
      read.kind === 'read' ? await readRoster(read.configuration.roster, networkPlan(counts).nodes) : undefined;
    expect(roster).toMatchObject({ kind: 'read' });
  });

  it('stays on this machine alone where no other is named', () => {
    const files = filesFor({ worker: 1 }, ['127.0.0.1']);
    expect(files.get('127.0.0.1/worker-00/node.yaml')).toContain('- /ip4/127.0.0.1/tcp/4001');
    expect(files.get('README.txt')).not.toContain('rsync');
    const unit = `127.0.0.1/${unitName({ wholeFolder: '/srv/network' })}@.service`;
    expect(files.get(unit)).toContain('--config "/srv/network/127.0.0.1/%i/node.yaml"');
  });

  it('names its unit after its folder, and so do all commands of the README', () => {
    const names = ['/srv/network', '/srv/other/network', '/srv/ü ü'].map((wholeFolder) => unitName({ wholeFolder }));
    expectDistinct(names);
    for (const name of names) expect(name).toMatch(/^orrery[a-z\d-]+$/u);
    const readme = filesFor({ worker: 1 }, ['127.0.0.1']).get('README.txt')!;
    expect(new Set(readme.match(/[\w-]+(?=@)/gu))).toEqual(new Set([names[0]]));
  });

  it.for(['plain', 'my projects', '100%h', '$HOME ${USER}', `o'brien "b"`, 'a\\nb;#ü', 'last ', 'last\\'])(
    'is read by systemd as it is meant, in a folder named <%s>',
    (name, context) => {
      skipWithout('shell');
      const analyze = programOrSkip(context, 'systemd-analyze');
      const folder = temporaryFolder();
      const [projectFolder, unit] = [join(folder, name), join(folder, 'orrery-node@worker-00.service')];
      const paths = {
        projectFolder,
        wholeFolder: join(projectFolder, 'net'),
        node: join(projectFolder, 'node'),
        entry: 'bin/orrery.mjs',
      };
      mkdirSync(projectFolder);
      writeFileSync(paths.node, '#!/bin/sh\nprintf "%s\\n" "$@"\n', { mode: 0o755 });
      const files = systemdFiles({ ...networkPlan({ worker: 1 }), ...paths, hosts: ['127.0.0.1'] });
      writeFileSync(unit, files.get(`127.0.0.1/${unitName(paths)}@.service`)!);
      const verify = (env: Readonly<Record<string, string>>) =>
        spawnSync(analyze, ['--user', 'verify', unit], {
          encoding: 'utf8',
          env: { HOME: folder, XDG_RUNTIME_DIR: folder, ...env },
        });
      expect(verify({})).toMatchObject({ stderr: '', status: 0 });
      // At this level it prints the unit as it has parsed it, with the command in the quotes of a shell.
      const { stdout } = verify({ SYSTEMD_LOG_LEVEL: 'debug' });
      expect(/WorkingDirectory: (.*)/u.exec(stdout)![1]).toBe(projectFolder);
      const parsed = outputOf('sh', ['-c', `printf '%s\\n' ${/Command Line: (.*)/u.exec(stdout)![1]}`])
        .trimEnd()
        .split('\n');
      // systemd replaces variables only when it starts the command; no `$` may be left for it but as `$$`.
      expect(parsed.join().replaceAll('$$', '')).not.toContain('$');
      const [program, ...words] = parsed.map((word) => word.replaceAll('$$', '$'));
      const configuration = `${paths.wholeFolder}/127.0.0.1/worker-00/node.yaml`;
      expect(outputOf(program!, words, { env: {} })).toBe(`bin/orrery.mjs\nnode\n--config\n${configuration}\n`);
    },
  );
});
