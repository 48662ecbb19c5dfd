/** The scenario of the guide against small services with other flaws, and against their sound twins. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { orrery } from '../../end-to-end/orrery-process.ts';
import { guideFiles } from '../../support/programs/payments-guide.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';

beforeAll(installPackages);

const sound = {
  schema: 'CREATE TABLE payments (invoice text PRIMARY KEY);',
  connect: 'const db = new pg.Pool({ connectionString }).on("error", console.error);',
  pay: 'await db.query("INSERT INTO payments VALUES ($1) ON CONFLICT DO NOTHING", [invoice]);',
};
const withoutKey = { schema: 'CREATE TABLE payments (invoice text);' };

const serviceOf = ({ connect, pay }: typeof sound): string => `
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';

const connectionString = process.env.DATABASE_URL;
${connect}
createServer(async (request, response) => {
  try {
    if (request.method === 'GET') return response.end(JSON.stringify((await db.query('TABLE payments')).rows));
    const { invoice } = await json(request);
    ${pay}
    response.writeHead(201).end();
  } catch {
    response.writeHead(500).end();
  }
}).listen(3000);`;

/** Writes a service, and returns a function that runs a command beside it. */
function prepare(flaw: Partial<typeof sound>): (line: string) => Promise<string> {
  const parts = { ...sound, ...flaw };
  const folder = folderWith({
    'package.json': '{}',
    'schema.sql': parts.schema,
    'service.mjs': serviceOf(parts),
    'payments.yaml': guideFiles['payments.yaml']!.replace('program: .\n', 'program: ./service.mjs\n'),
  });
  symlinkSync(join(packagesFolder, 'node_modules'), join(folder, 'node_modules'));
  return async (line) => {
    const { stdout, stderr } = await orrery(line.split(' '), { folder });
    return stdout + stderr;
  };
}

const hunt = 'hunt --first --jobs 1 --seeds 1..60';

test.each([
  ['does nothing', { pay: '' }, 'is lost'],
  ['answers before the commit', { pay: sound.pay.replace(/await (.*);/u, '$1.catch(() => {});') }, 'is lost'],
  [
    'never reconnects',
    { connect: 'const db = new pg.Client({ connectionString }).on("error", () => {}); await db.connect();' },
    '"recovers"',
  ],
  [
    'looks for the key, and then inserts',
    {
      ...withoutKey,
      pay: `if ((await db.query('SELECT FROM payments WHERE invoice = $1', [invoice])).rowCount === 0) ${sound.pay}`,
    },
    'is duplicated',
  ],
])('a hunt fails a service that %s', async (_, flaw, message) => {
  const output = await prepare(flaw)(hunt);
  expect(output).toContain('hunt=found');
  expect(output).toContain(message);
});

test.each([
  ['database', 'postgres', 'status 500'],
  ['service', 'api', 'nodeStopped'],
])('drawn kills lose an answer of the %s', async (_, role, reason) => {
  const chaos = JSON.stringify({ until: '10s', atOnce: { [role]: 1 }, kinds: ['kill'] });
  const output = await prepare(withoutKey)(`${hunt} --set chaos=${chaos}`);
  expect(output).toMatch(new RegExp(`is duplicated: .* was retried .*${reason}`, 'u'));
});

test('the sound twin is clean', async () => {
  expect(await prepare({})('hunt --jobs 1 --seeds 1..10')).toContain('hunt=clean');
});
