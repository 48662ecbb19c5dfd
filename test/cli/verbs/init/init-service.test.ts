/** What `orrery init` drafts in the folder of a service. */
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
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

function draftPost(operation: object, path = '/things', schemas = {}) {
  const document = { openapi: '3.1.0', paths: { [path]: { post: { operationId: 'add', ...operation } } }, schemas };
  const { api, notes, texts } = draft({ 'openapi.json': JSON.stringify(document) });
  expect(mistakesOfHttp(api.http)).toEqual([]);
  return { request: api.http.operations.add, notes, size: texts[0].length };
}

const withBody = (schema: object) => ({ requestBody: { content: { 'application/json': { schema } } } });

test.each([
  [{ type: 'number', exclusiveMinimum: 5 }, 6],
  [{ type: 'number', minimum: 5, exclusiveMinimum: true }, 6],
  [{ type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 }, 0.5],
  [{ type: 'integer', minimum: 7, multipleOf: 5 }, 10],
  [{ type: 'number', maximum: 0.35, multipleOf: 0.1 }, 0.3],
  [{ type: 'integer', maximum: -2 }, -2],
  [{ type: 'array', minItems: 3, uniqueItems: true, items: { type: 'integer', multipleOf: 2 } }, [2, 4, 6]],
  [{ type: 'array', minItems: 2, items: { enum: ['a', 'b'] } }, ['a', 'b']],
  [{ type: 'array', maxItems: 0, items: text }, []],
  [{ type: 'string', minLength: 2, maxLength: 2 }, 'xx'],
  [{ type: 'string', maxLength: 7 }, 'te{newField}'],
  [{ type: 'string', format: 'ipv4' }, '192.0.2.1'],
])('the draft for %j is valid: %j', (schema, value) => {
  expect(draftPost(withBody(object({ field: schema }))).request.body).toEqual({ field: value });
});

test('UUIDs are inputs, and other formats and bounds of a path give valid values', () => {
  const parameter = (place: string, name: string, schema: object) => ({ in: place, name, required: true, schema });
  const parameters = [
    parameter('header', 'Idempotency-Key', { type: 'string', format: 'uuid' }),
    parameter('path', 'shop', { type: 'string', format: 'uuid' }),
    parameter('path', 'day', { type: 'string', format: 'date' }),
    parameter('path', 'year', { type: 'integer', minimum: 2000 }),
  ];
  expect(draftPost({ parameters }, '/{shop}/{day}/{year}').request).toEqual({
    request: 'POST /{shop}/2031-01-01/2000',
    headers: { 'Idempotency-Key': '{newIdempotencyKey}' },
    uuids: ['shop', 'newIdempotencyKey'],
  });
});

const point = object({ x: { type: 'integer' }, y: { enum: ['a'] } });
const pair = { type: 'array', minItems: 2, items: { type: 'integer' } };

// The examples of the section "Style Examples" of OpenAPI 3.1 have these forms.
test.each([
  [{ schema: point }, 'x=1&y=a'],
  [{ schema: point, explode: false }, 'at=x,1,y,a'],
  [{ schema: point, style: 'deepObject' }, 'at[x]=1&at[y]=a'],
  [{ content: { 'application/json': { schema: point } } }, 'at={"x":1,"y":"a"}'],
  [{ schema: pair }, 'at=1&at=2'],
  [{ schema: pair, style: 'pipeDelimited' }, 'at=1|2'],
  [pair, 'at=1,2'],
])('the query for %j is %s', (parameter, query) => {
  const { request } = draftPost({ parameters: [{ in: 'query', name: 'at', required: true, ...parameter }] });
  expect(decodeURIComponent(request)).toBe(`POST /things?${query}`);
});

test.each([
  ['directly', (schema: object) => schema, true],
  ['in lists', (items: object) => ({ type: 'array', items }), false],
  ['or null', (schema: object) => ({ anyOf: [schema, { type: 'null' }] }), false],
])('six schemas that require each other %s give a small draft', (_, wrap, isNamed) => {
  const names = [...'abcdef'];
  const fields = Object.fromEntries(names.map((name) => [name, wrap({ $ref: `#/schemas/${name}` })]));
  const schemas = Object.fromEntries(names.map((name) => [name, object(fields)]));
  const { size, notes } = draftPost(withBody({ $ref: '#/schemas/a' }), '/things', schemas);
  expect(size).toBeLessThan(20_000);
  expect(notes.includes('Complete these requests')).toBe(isNamed);
});

test('a pattern without an example is named', () => {
  const { notes } = draftPost(withBody(object({ code: { type: 'string', pattern: '^[A-Z]{3}$' } })));
  expect(notes).toMatch(/Complete these requests.*POST \/things/u);
});

test('an anchor may be used by many operations', () => {
  const paths = Array.from({ length: 300 }, (_, index) => `  /a${index}: { get: { responses: { '401': *denied } } }`);
  const document = ['openapi: 3.0.3', 'x-denied: &denied { description: no }', 'paths:', ...paths].join('\n');
  expect(Object.keys(draft({ 'openapi.yaml': document }).api.http.operations)).toHaveLength(300);
});

test('a large file of data is not read', () => {
  const folder = folderWith({ 'package.json': manifest(), 'vectors.json': '[' });
  truncateSync(join(folder, 'vectors.json'), 600_000_000);
  expect(draftService(readProject(folder)!).notes[0]).toContain('No OpenAPI file was found');
});

test('the migrations that the settings of drizzle-kit name are loaded, and an empty database is named', () => {
  const settings = { 'drizzle.config.js': "export default { out: './db/sql' };" };
  expect(draft({ ...settings, 'db/sql/0000.sql': 'CREATE TABLE a ();' }).postgres.program).toBe('../db/sql/0000.sql');
  expect(draft(settings).notes).toContain('PostgreSQL begins without tables');
});
