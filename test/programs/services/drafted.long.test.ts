/** From the packed package: a scenario that `init` drafts finds a half-written row, which a transaction mends. */
import { cpSync, readdirSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { installPackage } from '../../end-to-end/deployed/packed-package.ts';
import { User } from '../../end-to-end/journeys/user.ts';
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

function createService(): User {
  const user = new User(repositoryRoot);
  const [ours, theirs] = [join(repositoryRoot, 'node_modules'), join(user.folder, 'node_modules')];
  unlinkSync(theirs);
  installPackage(user.folder);
  for (const name of readdirSync(ours).filter((one) => /^(?:pg|postgres-|split2|xtend)/u.test(one))) {
    cpSync(join(ours, name), join(theirs, name), { recursive: true });
  }
  user.write('package.json', { scripts: { start: 'node server.js' }, dependencies: { pg: '8' } });
  user.write('schema.sql', schema);
  user.write('server.js', server);
  user.write('openapi.yaml', openApi);
  return user;
}

test('init, hunt, why, mend and hunt again', async () => {
  const user = createService();
  expect(await user.run('init')).toContain('template=service written=1');

  const found = await user.run('hunt --first --seeds 1..12 --jobs 1', 20);
  expect(found).toContain('does not answer a final getNotes after the faults: it keeps giving status 500');
  const [, words, seed] = /orrery run (.*--seed (\d+).*)/u.exec(found)!;
  const { stdout: story } = await user.start(`why ${words!.replaceAll("'", '')}`).ended;
  expect(story).toMatch(/lost `INSERT .*committed`.*author=NULL.*500 Internal/su);
  expect(story).not.toMatch(/A-test-passw0rd|[\da-f]{8}-[\da-f]{4}-/u);

  user.write('server.js', server.replaceAll(/\/\/ (BEGIN|COMMIT)/gu, "await db.query('$1');"));
  expect(await user.run(`hunt --seeds 1..${Math.max(8, Number(seed))} --jobs 1`)).toContain('hunt=clean');
});
