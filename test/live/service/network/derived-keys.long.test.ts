/** Keys that anyone can derive serve scenarios, and never a deployed node. */
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeKeyFiles } from '../../../../src/live/service/network/key-files.ts';
import { rosterText } from '../../../../src/live/service/network/roster.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const node =
  'node --id peer-00 --scenario net.yaml --roster roster.json --data data --listen /ip4/127.0.0.1/tcp/0 --control off';
const deploy = 'deploy net.yaml --target compose --out out';

/** A user's role whose names are also those of built-in things. */
const ownRole = `import { Count, defineAct, protocol, role, scenarioKey } from 'orrery';
const derive = defineAct('own/derive', (_, { primitives }) => primitives.publicKey(scenarioKey(primitives, 'peer-00')));
export const peer = role('peer', {
  protocol: protocol('sessions', { messages: { Sealed: {} }, observations: { 'session-opened': {} }, options: { identity: Count } }),
  acts: [derive],
  concludes: true,
  start: (node) => node.after('1ms', 'operation'),
  timers: { operation: (node) => node.vault(0, derive.call({})) },
  on: {
    vaultDone: (_, node) => node.send(node.self, 'Sealed'),
    Sealed(_, node) {
      node.observe('session-opened');
      node.finish();
    },
  },
});
`;

function project(more = ''): { folder: string; orrery: (line: string) => Promise<string> } {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'net.yaml'),
    `name: net\nnodes: { peer: 2 }\nexpect: [sometimes: session-opened]\n${more}`,
  );
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'own.ts'), ownRole);
  const keys = makeKeyFiles(join(folder, 'keys'), ['peer-00', 'peer-01']);
  if (keys.kind === 'refused') throw new Error('no keys were made');
  writeFileSync(
    join(folder, 'roster.json'),
    rosterText([...keys.publicKeys].map(([id, publicKey]) => ({ id, publicKey, addresses: [] }))),
  );
  mkdirSync(join(folder, 'data'), { mode: 0o700 });
  copyFileSync(join(folder, 'keys', 'peer-00.pem'), join(folder, 'data', 'identity.pem'));
  return {
    folder,
    async orrery(line) {
      const { exitCode, stdout, stderr } = await orreryHere(line.split(' '), { folder });
      return `${exitCode} ${stdout}${stderr}`;
    },
  };
}

test('`node` and `deploy` refuse the peers of a scenario', async () => {
  const { folder, orrery } = project();
  for (const line of [node, deploy]) {
    expect(await orrery(line)).toMatch(/^2 .*anyone can compute them: set `identity: own`/su);
  }
  expect(existsSync(join(folder, 'out'))).toBe(false);
  for (const set of ['nodes.peer=1', 'sessions.identity=own']) {
    expect(await orrery(`${deploy} --set ${set}`)).toMatch(/^0 /u);
  }
});

test('an own role may derive a key in a run, and not under `node`', async () => {
  const { orrery } = project('roles: { peer: ./own.ts }\nsessions: { identity: 1 }\n');
  for (const world of ['sim', 'memory']) {
    expect(await orrery(`run net.yaml --world ${world} --no-report --out ${world}`)).toMatch(/^0 /u);
  }
  expect(await orrery(node)).toMatch(/^[1-9].*anyone can compute a scenarioKey/su);
});
