/** What `orrery init` drafts in the folder of a service. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { mistakesOfHttp } from '../../../../src/authoring/protocols/http-calls.ts';
import { readProject } from '../../../../src/cli/verbs/init/service/project.ts';
import { draftService } from '../../../../src/cli/verbs/init/service/scenario.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { folderWith } from '../../../support/programs/programs.ts';

const manifest = (scripts = {}): string =>
  JSON.stringify({ scripts: { start: 'node .', ...scripts }, dependencies: { express: '5', pg: '8' } });

function draft(project: Record<string, string>) {
  const { file, files, notes } = draftService(readProject(folderWith({ 'package.json': manifest(), ...project }))!);
  return { ...parse(files.get(file)!).roles, texts: [...files.values()], notes: notes.join('\n') };
}

const text = { type: 'string' };
const object = (properties: object) => ({ type: 'object', properties, required: Object.keys(properties) });

function describeShop(version: 2 | 3): object {
  const content = (schema: object) => (version === 2 ? { schema } : { content: { 'application/json': { schema } } });
  const post = (body: object, answer: object) => ({
    post: {
      ...(version === 2 ? { parameters: [{ in: 'body', schema: body }] } : { requestBody: content(body) }),
      responses: { 201: content(answer) },
    },
  });
  const user = { $ref: './types.yaml#/User' };
  return {
    ...(version === 2
      ? { swagger: '2.0', host: 'localhost:4000', basePath: '/v1' }
      : { openapi: '3.1.0', servers: [{ url: 'http://localhost:4000/v1/' }] }),
    paths: {
      '/auth/register': post(user, {}),
      '/auth/login': post(user, object({ refresh_token: text, access_token: text })),
      '/auth/logout': { post: {} },
      '/products': post(object({ name: text, size: { enum: ['S', 'M'] } }), object({ data: object({ id: text }) })),
      '/orders': post(object({ product_id: text, count: { type: 'integer' } }), {}),
      '/orders/{id}': { get: { parameters: [{ in: 'query', name: 'as', required: true, enum: ['a&b'] }] } },
    },
  };
}

const types = stringify({ User: { allOf: [object({ email: text }), object({ password: text }), { $ref: '#/User' }] } });

test.for([
  ['swagger.json', JSON.stringify(describeShop(2))],
  ['swagger.yml', stringify(describeShop(2))],
  ['shop.json', `\uFEFF${JSON.stringify(describeShop(3), null, '\t')}`],
  ['openapi.yaml', stringify(describeShop(3))],
] as const)('%s gives the login, operations and ids', ([name, document]) => {
  const { api, notes } = draft({ [`docs/${name}`]: document, 'docs/types.yaml': types });
  const body = { email: '{caller}@example.com', password: expect.any(String) };
  expect(api.http).toEqual({
    port: 4000,
    headers: { authorization: 'Bearer {token}' },
    signUp: { request: 'POST /v1/auth/register', body },
    logIn: { request: 'POST /v1/auth/login', body, keep: { token: 'access_token' } },
    operations: {
      postProducts: {
        request: 'POST /v1/products',
        body: { name: 'text{newName}', size: 'S' },
        keep: { productId: 'data.id' },
      },
      postOrders: {
        request: 'POST /v1/orders',
        body: { product_id: '{productId}', count: 1 },
        keep: { orderId: 'id or *.id' },
      },
      getOrdersById: 'GET /v1/orders/{orderId}?as=a%26b',
    },
  });
  expect(mistakesOfHttp(api.http)).toEqual([]);
  expect(notes).toContain('Left out, since they change the login: POST /auth/logout');
});

test('a broken document and a missing reference are named', () => {
  expect(() => draft({ 'openapi.yaml': 'openapi: 3.0.0\npaths: [' })).toThrow('openapi.yaml cannot be read');
  expect(draft({ 'openapi.json': JSON.stringify(describeShop(3)) }).notes).toContain('types.yaml#/User');
});

test('variables come from the example and the code, and never from .env', () => {
  const { api } = draft({
    '.env': 'JWT_SECRET=the-real-one\nOTHER=1',
    '.env.example': 'APP_PORT=8080\nDB_HOST=localhost\nMODE="a b" # why',
    'index.js': 'const { JWT_SECRET } = process.env; app.get("/health", use(process.env.DB_USER));',
  });
  expect(api.env).toEqual({
    APP_PORT: '8080',
    DB_HOST: 'postgres',
    DB_USER: 'app',
    MODE: 'a b',
    JWT_SECRET: expect.stringContaining('a-test'),
  });
  expect(api.http).toEqual({ port: 8080, operations: { getHealth: 'GET /health' } });
});

test('a switch gets no secret, and the port of the database is not that of the service', () => {
  const { api } = draft({
    'package.json': manifest({ start: 'pg_isready -p 5432 && node .' }),
    'index.js': 'const { DB_HOST, DISABLE_AUTH, MAX_TOKENS, SECURE_COOKIE } = process.env;',
  });
  expect(api.env).toEqual({ PORT: '3000', DB_HOST: 'postgres' });
});

/** The drafted `http` for POSTs with these fields. */
function draftPosts(fieldsByPath: Record<string, object>) {
  const paths = Object.entries(fieldsByPath).map(([path, fields]) => [
    path,
    { post: { parameters: [{ in: 'body', schema: object(fields) }] } },
  ]);
  return draft({ 'swagger.json': JSON.stringify({ swagger: '2.0', paths: Object.fromEntries(paths) }) }).api.http;
}

test('what only resembles a login stays an operation', () => {
  const password = { password: text };
  expect(Object.keys(draftPosts({ '/links': password }).operations)).toEqual(['postLinks']);
  const http = draftPosts({ '/links': password, '/users': password, '/login': password, '/catalog/index': {} });
  expect(Object.keys(http.operations)).toEqual(['postLinks', 'postCatalogIndex']);
});

test.for([
  ['/addresses', 'addressId'],
  ['/boxes', 'boxId'],
  ['/categories', 'categoryId'],
  ['/courses', 'courseId'],
] as const)('%s gives %s', ([path, field]) => {
  const { operations } = draftPosts({ [path]: {}, '/orders': { [field]: text } });
  expect(operations.postOrders.body).toEqual({ [field]: `{${field}}` });
});

test('tables come from a schema, from migrations, from a script or from the service itself', () => {
  expect(draft({ 'db/schema.sql': '' }).postgres).toEqual({ program: '../db/schema.sql' });
  const migrations = {
    'migrations/10.sql': 'B\n-- migrate:down\nX',
    'migrations/9.sql': 'A',
    'migrations/9.down.sql': 'X',
    'migrations/9.undo.users.sql': 'X',
    'migrations/U9__users.sql': 'X',
    'migrations/down/9.sql': 'X',
  };
  expect(draft(migrations).texts[1].replaceAll('\n', '')).toBe('A;B;');
  expect(draft({ 'package.json': manifest({ 'db:migrate': 'knex' }) }).api.start).toBe(
    'npm run db:migrate && npm start',
  );
  const { api, postgres } = draft({ 'schema.sql': '', 'index.js': "read('./schema.sql')" });
  expect([api.files, postgres]).toEqual([['schema.sql'], undefined]);
});

test('init changes no file of a service, nor an earlier draft', async () => {
  const folder = join(folderWith({ 'shop/package.json': manifest() }), 'shop');
  expect((await orreryHere(['init'], { folder })).stdout).toContain('template=service written=1 kept=0');
  writeFileSync(join(folder, 'scenarios/shop.yaml'), 'mine');
  expect((await orreryHere(['init'], { folder })).stdout).toContain('written=0 kept=1');
  expect(['scenarios/shop.yaml', 'package.json'].map((path) => readFileSync(join(folder, path), 'utf8'))).toEqual([
    'mine',
    manifest(),
  ]);
});
