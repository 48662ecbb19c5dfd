/** The stories of programs on published packages: what each sent, from which line, and what became of it. */
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

beforeAll(installPackages);

async function explain(file: string): Promise<{ text: string; lines: number }> {
  const words = ['why', join(packagesFolder, file), '--seconds', '0'];
  const { stdout, stderr, exitCode } = await orreryHere(words, { folder: temporaryFolder() });
  expect(exitCode, stderr).toBe(0);
  return { text: stdout.replaceAll(/\s+/gu, ' '), lines: stdout.split('\n').length };
}

function expectInOrder(text: string, parts: readonly string[]): void {
  let rest = text;
  for (const part of parts) {
    expect(rest).toContain(part);
    rest = rest.slice(rest.indexOf(part) + part.length);
  }
}

test('a double charge is told from the request to the second INSERT', async () => {
  const { text, lines } = await explain('stories/charge.yaml');
  const request = '`POST /payments {"item":"book","token":"***"}` to api-00 at stories/buyer.mjs:6';
  const insert = "`INSERT INTO payments (item, token) VALUES ($1, $2) ['book', ***]` to db-00 at stories/api.mjs:10";
  expectInOrder(text, [
    `sends ${request}`,
    `sends ${insert}`,
    'sends `INSERT 0 1, committed` to api-00, which NEVER ARRIVES (fault cut)',
    'its connection with db-00:5432 is reset',
    `sends AGAIN ${request}`,
    'connects to db-00:5432 at stories/api.mjs:10',
    `sends AGAIN ${insert}`,
    'sends `200 OK {"paid":"book"}` to buyer-00 at stories/api.mjs:11',
  ]);
  expect(text).not.toMatch(/hidden|node_modules|\['(?:tea|pen)'/u);
  expect(lines).toBeLessThanOrEqual(52);
});

test('a query names its own line, although it waited for a connection of pg, knex or postgres', async () => {
  const { text } = await explain('stories/clients.yaml');
  const found = text.matchAll(/\['x1 (\d+)'\]` to db-00(?: at stories\/clients\.mjs:(\d+))?/gu);
  const pairs = Array.from(found, ([, sent, named]) => [Number(sent), Number(named)]);
  expect(pairs).toEqual([10, 13, 16, 20, 21, 25, 26].map((line) => [line, line]));
});

test('a message that a broker delivers twice is told with its acknowledgements and the reconnect', async () => {
  const { text } = await explain('bugs/aedes-twice.yaml');
  const [, publication, id] = /sends AGAIN (`PUBLISH numbers qos=2 (id=\d+) \d+`)/u.exec(text) ?? [];
  expectInOrder(text, [`sends ${publication}`, `receives \`PUBCOMP ${id}\``, 'is reset', '`CONNECT ', 'sends AGAIN']);
});

test('of kills that each lose a write, only the first is told', async () => {
  const server = `import fs from 'node:fs';
import { createServer } from 'node:http';
const names = [];
createServer((request, response) => {
  if (request.method === 'PUT') {
    names.push(request.url.slice(1));
    fs.writeFileSync('unread', names.join(), { flush: true });
  }
  response.setHeader('content-type', 'application/json').end(JSON.stringify(names));
}).listen(80);`;
  const scenario = `name: s
roles: { api: { program: ./api.mjs, http: { port: 80, operations: { add: 'PUT /{guest}', list: GET / } } } }
nodes: { api: 1 }
workload: { mix: { add: 1 }, every: 500ms, calls: 40 }
faults:
  - { id: first, at: 2s, for: 1s, kill: { api: 1 }, inWrite: 2, restart: 100ms }
  - { id: second, at: 3500ms, for: 1s, kill: { api: 1 }, inWrite: 2, restart: 100ms }
expect: [{ always: set }, { eventually: recovers }]`;
  const folder = folderWith({ 'api.mjs': server, 's.yaml': scenario });
  const { stdout, stderr } = await orreryHere(['why', 's.yaml', '--seconds', '600'], { folder });
  expect(stdout, stderr).toContain('in their place: first\nnot needed: second');
  const text = stdout.replaceAll(/\s+/gu, ' ');
  expect(text, 'the second kill fell inside a write').toMatch(/at [34]\.\d+ s, api-00 was stopped/u);
  expect(text.match(/is stopped after/gu)).toHaveLength(1);
  expect(text).toMatch(/\* api-00 call c\d-\d+ returns/u);
});
