/** The scenario of the guide against small services with other flaws, and against their sound twins. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/testing.ts';
import { orreryHere } from '../../support/orrery-here.ts';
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

/** Writes a service, and returns its folder. */
function writeService(flaw: Partial<typeof sound>): string {
  const parts = { ...sound, ...flaw };
  const folder = folderWith({
    'package.json': '{}',
    'schema.sql': parts.schema,
    'service.mjs': serviceOf(parts),
    'payments.yaml': guideFiles['payments.yaml']!.replace('program: .\n', 'program: ./service.mjs\n'),
  });
  symlinkSync(join(packagesFolder, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

const killsOf = (role: string) => ({ chaos: { until: '10s', atOnce: { [role]: 1 }, kinds: ['kill'] } });

/** The verdict and the first finding of one run. Unlike a hunt, it starts no process, which must warm up PostgreSQL. */
async function judge(folder: string, seed: number, set: Record<string, unknown> = {}): Promise<string> {
  const { verdict, findings } = await runScenario(join(folder, 'payments.yaml'), { seed, set, records: [] });
  return [verdict, ...findings.slice(0, 1).map(({ message }) => message)].join(': ');
}

test.each([
  ['does nothing', { pay: '' }, /is lost/u],
  [
    'never reconnects',
    { connect: 'const db = new pg.Client({ connectionString }).on("error", () => {}); await db.connect();' },
    /fail: recovers .*does not serve pay after the faults/su,
  ],
])('a hunt fails a service that %s', async (_, flaw, message) => {
  // The first three seeds do not show a lost connection.
  const words = 'hunt --first --jobs 1 --seeds 4..60'.split(' ');
  const { stdout, stderr } = await orreryHere(words, { folder: writeService(flaw) });
  expect(stdout, stderr).toContain('hunt=found');
  expect(stdout).toMatch(message);
});

test.each([
  ['answers before the commit', { pay: sound.pay.replace(/await (.*);/u, '$1.catch(() => {});') }, /^fail.*is lost/u],
  [
    'looks for the key, and then inserts',
    {
      ...withoutKey,
      pay: `if ((await db.query('SELECT FROM payments WHERE invoice = $1', [invoice])).rowCount === 0) ${sound.pay}`,
    },
    /^fail.*is duplicated/u,
  ],
])('drawn faults fail a service that %s', async (_, flaw, message) => {
  expect(await judge(writeService(flaw), 1)).toMatch(message);
});

test.each([
  ['database', 'postgres', 'status 500'],
  ['service', 'api', 'nodeStopped'],
])('drawn kills lose an answer of the %s', async (_, role, reason) => {
  const outcome = await judge(writeService(withoutKey), 1, killsOf(role));
  expect(outcome).toMatch(new RegExp(`^fail.*is duplicated: .* was retried .*${reason}`, 'u'));
});

test('the sound twin passes under the same faults, and under others', async () => {
  const folder = writeService({});
  for (const role of ['postgres', 'api']) expect(await judge(folder, 1, killsOf(role)), role).toBe('pass');
  for (const seed of [1, 2, 4]) expect(await judge(folder, seed), `seed ${seed}`).toBe('pass');
});
