/** What is not simulated comes with advice, which a restart policy does not hide. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/testing.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith, runPrograms } from '../../support/programs/programs.ts';

test.each([
  [`5432, 'db.internal'`, '`hostAliases: { db.internal: ROLE }`'],
  ['5432', "`hostAliases: { 'localhost:5432': postgres }`"],
  ['6379', 'no stock node for Redis'],
  ['3306', 'no stock node for MySQL'],
  [`27017, 'mongo'`, 'no stock node for MongoDB'],
])('a crash of connect(%s) says %s', async (target, advice) => {
  const { findings } = await runPrograms({ app: `import net from 'node:net'; net.connect(${target});` });
  expect(findings[0]!.message).toContain(advice);
});

test('a node of an absent server is refused with advice', async () => {
  await expect(runPrograms({ app: '' }, { nodes: { app: 1, kafka: 1 } })).rejects.toThrow('no stock node for Kafka');
});

test.each([
  ['pg-native', `require('bindings')('addon');`, 'use pg itself'],
  ['pino', `throw new Error('unable to determine transport target for "a"');`, 'leave out `transport`'],
  ['@prisma/client', `require('child_process').exec('uname');`, '@prisma/adapter-pg'],
  ['@prisma/client', `require('.prisma/client/default');`, 'prisma generate'],
  ['throng', `require('cluster').fork();`, 'one node for each worker'],
])('a program that prints the error of %s and exits is not restarted', async (name, code, advice) => {
  const folder = folderWith({
    'app.cjs': `try { require('${name}'); } catch (error) { console.error(error); process.exit(1); }`,
    [`node_modules/${name}/index.js`]: code,
  });
  const roles = { app: { program: './app.cjs', restart: 'always' } };
  const scenario = { name: 'advice', roles, nodes: { app: 1 }, expect: [{ sometimes: 'program-log' }] };
  const { findings } = await runScenario(scenario, { folder });
  expect(findings).toMatchObject([{ property: '', message: expect.stringContaining(advice) }]);
});

test.each([
  ['node thread', ['pino(pretty({ sync: true }))']],
  ['node servers', ["'localhost:6379': ROLE }`", "'localhost:3306': ROLE }`"]],
  ['absent && turbo dev', ['`start` without it s.yaml:2', '`start: npm start -w api`']],
])('the terminal shows each remedy for "%s" to its end', async (start, endings) => {
  const far = `${'long/'.repeat(15)}thread.js`;
  const folder = folderWith({
    'package.json': JSON.stringify({ scripts: { start } }),
    'thread.js': `require('./${far}');`,
    [far]: "new (require('worker_threads').Worker)(__filename);",
    'servers.js': `for (const port of [6379, 3306]) require('net').connect(port).on('error', () => {});
      setTimeout(() => { console.log('line\\n'.repeat(20)); process.exit(1); }, 1000);`,
    's.yaml': 'name: s\nroles: { app: { program: . } }\nnodes: { app: 1 }\nexpect: [{ sometimes: program-log }]',
  });
  const { stderr } = await orreryHere(['run', 's.yaml', '--no-report'], { folder });
  const report = stderr.replaceAll(/^\[.*/gmu, '').replaceAll(/\s+/gu, ' ');
  for (const ending of endings) expect(report).toContain(ending);
});
