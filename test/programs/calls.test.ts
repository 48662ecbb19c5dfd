/** Calls of a scenario that reach a program by HTTP. */
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { AnswerReader, type Reading } from '../../src/programs/calls/answer-reader.ts';
import { runScenario, type ScenarioRun } from '../../src/testing/testing.ts';
import { folderWith, logOf } from '../support/programs/programs.ts';

const service = `
  import { createServer } from 'node:http';
  const data = new Map();
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray()).toString();
    const [, what, part] = request.url.split('/');
    const json = (value) => response.setHeader('content-type', 'application/json').end(JSON.stringify(value));
    if (what === 'echo') return json({ part: decodeURIComponent(part), body, tag: request.headers['x-tag'] ?? null });
    if (what === 'status') return response.writeHead(Number(part)).end('no JSON');
    if (what === 'chunks') return response.write('a'), setTimeout(() => response.end('é'), 5);
    if (what === 'cut') return request.socket.destroy();
    if (what === 'silent') return;
    if (what === 'who') return response.end(process.env.HOSTNAME + ' ' + request.method + ' ' + body);
    if (what === 'move') return response.writeHead(Number(part), { location: request.headers['x-to'] }).end();
    if (request.method === 'PUT') return data.set(part, JSON.parse(body).value), response.writeHead(204).end();
    return data.has(part) ? json({ data: { value: data.get(part) } }) : response.writeHead(404).end();
  });
  setTimeout(() => server.listen(8080), 500);`;

function run(operations: object, words: object, nodes = 2): Promise<ScenarioRun> {
  const roles = { app: { program: './app.mjs', http: { port: 8080, operations } } };
  const scenario = { name: 'calls', roles, nodes: { app: nodes }, ...words };
  return runScenario(scenario, { folder: folderWith({ 'app.mjs': service }) });
}

async function endsOf(operations: object, operate: readonly object[]): Promise<unknown[]> {
  const { observations } = await run(operations, { operate });
  const ends = observations.filter(({ kind }) => kind === 'world-operation-ended');
  return ends.map(({ data }) =>
    data['outcome'] === 'answered' ? data['result'] : `${data['outcome']}: ${data['reason']}`,
  );
}

test('inputs stay text in paths, headers and bodies', async () => {
  const text = 'a/b?"c" &é{n}';
  const type = { 'Content-Type': 'application/json' };
  const operations = {
    json: { request: 'POST /echo/{text}', headers: { 'x-tag': '{text}' }, body: ['{text}', '{n}'], integers: ['n'] },
    typed: { request: 'POST /echo/x', headers: type, body: '{"a":"{text}"}', result: 'body' },
    plain: { request: 'POST /echo/x', body: '{{text}} {text}', result: 'body' },
  };
  expect(
    await endsOf(operations, [
      { name: 'json', input: { text, n: 7 } },
      { name: 'json', input: { text: 'a\r\nx-evil: 1', n: 7 } },
      { name: 'typed', input: { text } },
      { name: 'plain', input: { text } },
    ]),
  ).toEqual([
    { part: text, tag: text, body: JSON.stringify([text, 7]) },
    'declined: badInput: a header cannot hold it',
    JSON.stringify({ a: text }),
    `{text} ${text}`,
  ]);
});

test('only what promises that nothing has happened is declined', async () => {
  const stated = { request: 'PUT /status/{code}', results: { 200: true, 412: false }, declined: [503] };
  const operations = { get: 'GET /{path}', read: 'GET /status/{code}', write: 'PUT /status/{code}', stated };
  const calls = (name: string, codes: number[]): object[] =>
    codes.map((code) => ({ name, input: { code: `${code}` } }));
  expect(
    await endsOf(operations, [
      { name: 'get', input: { path: 'chunks' }, at: '100ms' },
      { name: 'get', input: { path: 'chunks' }, at: '1s' },
      { name: 'get', input: { path: 'cut' } },
      { name: 'get', input: { path: 'silent' }, timeout: '7s' },
      ...calls('read', [404]),
      ...calls('write', [204, 404, 408, 500]),
      ...calls('stated', [200, 412, 503, 409]),
    ]),
  ).toEqual([
    'declined: ECONNREFUSED at localhost:8080',
    'aé',
    expect.stringMatching(/^unknown: in doubt: .* at localhost:8080$/u),
    'unknown: timedOut',
    null,
    null,
    'declined: status 404: the program may have no such route',
    'unknown: in doubt: status 408',
    'unknown: in doubt: status 500',
    true,
    false,
    'declined: status 503',
    'unknown: in doubt: status 409',
  ]);
});

test('redirects are followed, also to other nodes', async () => {
  const operations = { move: { request: 'POST /move/{code}', headers: { 'x-to': '{to}' }, body: 'x' } };
  const moves = [
    ['307', 'http://app-01:8080/who'],
    ['303', '/who'],
    ['307', 'http://app-01:9/who'],
    ['303', 'http://app-01:9/who'],
    ['307', '/move/307'],
  ];
  expect(
    await endsOf(
      operations,
      moves.map(([code, to]) => ({ name: 'move', input: { code, to } })),
    ),
  ).toEqual([
    'app-01 POST x',
    'app-00 GET ',
    'declined: ECONNREFUSED at app-01:9',
    'unknown: in doubt: ECONNREFUSED at app-01:9',
    'unknown: in doubt: status 307',
  ]);
});

const store = {
  put: { request: 'PUT /kv/{key}', body: { value: '{value}' } },
  get: { request: 'GET /kv/{key}', result: 'data.value' },
};

test('a workload finds that two stores are not one', async () => {
  const words = { workload: { calls: 40 }, expect: [{ always: 'linearizable' }] };
  expect([(await run(store, words, 1)).verdict, (await run(store, words, 2)).verdict]).toEqual(['pass', 'fail']);
});

test.each([
  ['get: /kv', /http.operations.get: expected a method and a path/u],
  ['put: { request: PUT /kv, body: {value} }', /:6:\d+: .*put.body: has \{value\}, .* write '\{value\}' in quotes/u],
  ['get: { request: GET /kv, reslt: a }', /unknown key "reslt"; did you mean "result"/u],
  ['get: { request: GET /kv, integers: [n] }', /names "n", but the request has no \{n\}/u],
  ['get: { request: GET /kv, results: { ok: 1 } }', /results.ok: expected a status/u],
  ['get: { request: GET /kv, headers: { a b: c } }', /the header "a b" has a character/u],
])('%s is refused', async (operation, words) => {
  const role = `  app:\n    program: ./app.mjs\n    http: { port: 80, operations: {\n      ${operation} } }`;
  const folder = folderWith({ 'app.mjs': '', 's.yaml': `name: s\nroles:\n${role}\nnodes: { app: 1 }\nworkload: {}` });
  await expect(runScenario(join(folder, 's.yaml'))).rejects.toThrow(words);
});

test.each([
  ['HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nab\r\nc', true],
  ['HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n4;x=y\r\nab\r\n\r\n1\r\nc\r\n0\r\nSum: 1\r\n\r\n', true],
  ['HTTP/1.0 200 OK\r\n\r\nab\r\nc', false],
])('an answer is read from any pieces: %j', async (text, keepsAlive) => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: text.length }), (size) => {
      const reader = new AnswerReader('GET');
      let reading: Reading;
      for (let at = 0; at < text.length; at += size) reading = reader.take(Buffer.from(text.slice(at, at + size)));
      expect(reading ?? reader.end()).toMatchObject({ status: 200, body: Buffer.from('ab\r\nc'), keepsAlive });
    }),
  );
});

test('a call to the wrong port says where the program listens', async () => {
  const roles = { app: { program: './app.mjs', http: { port: 80, operations: { get: 'GET /who' } } } };
  const { calls } = await run({}, { roles, operate: [{ name: 'get' }] });
  expect(calls).toMatchObject([{ reason: 'ECONNREFUSED at localhost:80, while the program listens on port 8080' }]);
});

test('an operation that only meets 404 makes a run vacuous, unless that status is meant', async () => {
  const operate = [{ name: 'who' }, { name: 'work' }];
  const misspelt = await run({ who: 'GET /who', work: 'POST /wrok' }, { operate });
  expect(misspelt.findings).toMatchObject([{ class: 'vacuous', property: 'a call of work is answered' }]);
  const meant = await run({ who: 'GET /who', work: { request: 'POST /wrok', declined: [404] } }, { operate });
  expect(meant.verdict).toBe('pass');
});

test('the log says that an answer lacks the field of its result', async () => {
  const ran = await run({ echo: { request: 'GET /echo/a', result: 'jobId' } }, { operate: [{ name: 'echo' }] });
  expect(logOf(ran, 'app-00')).toEqual([
    'orrery: an answer to GET /echo/a has no field "jobId", so its result is null',
  ]);
});

test('`recovers` does not advise to ignore an operation at a port where nothing listens', async () => {
  const roles = { app: { program: './app.mjs', http: { port: 80, operations: { get: 'GET /who' } } } };
  const words = { workload: { until: '1s' }, expect: [{ eventually: 'recovers' }], limits: { virtualTime: '5m' } };
  const { findings } = await run({}, { roles, ...words });
  expect(findings[0]!.message).toMatch(/does not serve get even without faults: \d+ tries failed$/u);
});
