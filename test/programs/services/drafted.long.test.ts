/** From the packed package: a scenario that `init` drafts finds a half-written row, which a transaction mends. */
import { cpSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sharedInstallation } from '../../end-to-end/deployed/packed-package.ts';
import { shareProcessInFile } from '../../end-to-end/warm-command-line.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const schema = `
  CREATE TABLE users (email text PRIMARY KEY, password text);
  CREATE TABLE notes (id serial PRIMARY KEY, title text UNIQUE, author text REFERENCES users);`;

/** The list has only the newest notes, so later ones hide a note without an author. */
const server = `
  const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
  const sessions = new Map();

  async function serve(db, { method, url, headers }, { email, password, title }) {
    if (url === '/users') return await db.query('INSERT INTO users VALUES ($1, $2)', [email, password]), [201];
    if (url === '/login') {
      const { rowCount } = await db.query('SELECT FROM users WHERE (email, password) = ($1, $2)', [email, password]);
      const token = crypto.randomUUID();
      return rowCount === 0 ? [401] : (sessions.set('Bearer ' + token, email), [200, { data: { token } }]);
    }
    const user = sessions.get(headers.authorization);
    if (user === undefined) return [401];
    if (method === 'DELETE') return await db.query('DELETE FROM notes WHERE id = $1', [url.slice(7)]), [200];
    if (method === 'GET') {
      const { rows } = await db.query('SELECT * FROM notes ORDER BY id DESC LIMIT 3');
      return [200, rows.map((note) => ({ ...note, author: note.author.split('@')[0] }))];
    }
    // BEGIN
    const { rows: [note] } = await db.query('INSERT INTO notes (title) VALUES ($1) RETURNING id', [title]);
    await db.query('UPDATE notes SET author = $1 WHERE id = $2', [user, note.id]);
    // COMMIT
    return [201, note];
  }

  require('node:http').createServer(async (request, response) => {
    const body = JSON.parse(Buffer.concat(await request.toArray()).toString() || '{}');
    const db = await pool.connect().catch(() => undefined);
    const [status, value = {}] = await serve(db, request, body).catch(({ message }) => [500, message]);
    db?.release(status === 500);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));
  }).listen(process.env.PORT);`;

const openApi = `
openapi: 3.0.3
components: { securitySchemes: { bearer: { type: http, scheme: bearer } } }
paths:
  /users: &credentials
    post: { requestBody: { content: { application/json: { schema: { properties: { email: {}, password: {} } } } } } }
  /login: *credentials
  /notes:
    get: {}
    post: { requestBody: { content: { application/json: { schema: { properties: { title: {} } } } } } }
  /notes/{id}: { delete: {} }`;

const orrery = shareProcessInFile();

/** A project in which the package in `release` is installed. Returns its folder. */
function createService(release: string): string {
  const folder = folderWith({
    'package.json': JSON.stringify({ scripts: { start: 'node server.js' }, dependencies: { pg: '8' } }),
    'schema.sql': schema,
    'server.js': server,
    'openapi.yaml': openApi,
  });
  const [ours, theirs] = [join(repositoryRoot, 'node_modules'), join(folder, 'node_modules')];
  for (const name of readdirSync(ours).filter((one) => /^(?:pg|postgres-|split2|xtend)/u.test(one))) {
    cpSync(join(ours, name), join(theirs, name), { recursive: true });
  }
  symlinkSync(release, join(theirs, 'orrery'));
  return folder;
}

test('init, hunt, why, mend and run again', async () => {
  const release = join(sharedInstallation(), 'node_modules/orrery');
  const folder = createService(release);
  const run = (line: string) => orrery(line.replaceAll("'", '').split(' '), { folder, release });
  expect(await run('init')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('template=service written=1'),
  });

  const { exitCode, stdout: found, stderr } = await run('hunt --first --seeds 1..12 --jobs 1');
  expect(exitCode, stderr).toBe(20);
  expect(found).toContain('does not answer a final getNotes after the faults: it keeps giving status 500');
  const [, words, seed] = /orrery run (.*--seed (\d+).*)/u.exec(found)!;
  const { stdout: story } = await run(`why ${words}`);
  expect(story).toMatch(/lost `INSERT .*committed`.*author=NULL.*500 Internal/su);
  expect(story).not.toMatch(/A-test-passw0rd|[\da-f]{8}-[\da-f]{4}-/u);

  // The words have what the hunt has learned. Another hunt would start PostgreSQL in two more processes.
  writeFileSync(join(folder, 'server.js'), server.replaceAll(/\/\/ (BEGIN|COMMIT)/gu, "await db.query('$1');"));
  for (const later of [0, 1, 2]) {
    const again = words!.replace(`--seed ${seed}`, `--seed ${Number(seed) + later}`);
    const mended = await run(`run ${again} --no-report`);
    expect(mended.stdout, mended.stderr).toContain('verdict=pass');
  }
});
