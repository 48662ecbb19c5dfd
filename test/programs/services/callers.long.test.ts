/** Callers that log in, keep cookies and use ids, and what `recovers` makes of their service. */
import { expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../src/testing/testing.ts';
import { blog, blogHttp, blogScenario } from '../../support/programs/blog.ts';
import { folderWith, logOf } from '../../support/programs/programs.ts';

const generator = "export const generate = ({ call }) => ({ name: 'tag', input: { name: call } });";
const run = (...words: Parameters<typeof blogScenario>): Promise<ScenarioRun> =>
  runScenario(blogScenario(...words), { folder: folderWith({ 'blog.mjs': blog, 'calls.mjs': generator }) });

const killed = { faults: [{ id: 'kill', at: '2s', kill: { api: 1 }, restart: '200ms' }] };
const tag = { request: 'POST /tags', body: { name: '{name}' } };
const steps = { review: 'POST /posts/{post}/review', release: 'POST /posts/{post}/release' };
const everything = { ...blogHttp, operations: { ...blogHttp.operations, ...steps, tag } };
const findingsOf = ({ findings }: ScenarioRun): string => findings.map(({ message }) => message).join('\n');
const callsOf = ({ observations }: ScenarioRun, kind: string) =>
  observations
    .filter((one) => one.kind === `world-operation-${kind}`)
    .map(({ data }) => data)
    .filter(({ call }) => !String(call).includes(':'));

test.for(['token', 'cookie'])('each caller logs in once by %s, and uses only its own living ids', async (mode) => {
  const result = await run(mode);
  const users = ['userc1', 'userc2', 'userc3', 'userc4', 'usernew1'];
  expect(logOf(result, 'api-00').toSorted()).toEqual(
    ['logs in', 'signed up'].flatMap((deed) => users.map((user) => `${deed} ${user}`)),
  );
  expect(callsOf(result, 'ended').filter(({ outcome }) => outcome !== 'answered')).toEqual([]);
  expect(new Set(callsOf(result, 'ended').map(({ name }) => name))).toEqual(new Set(Object.keys(blogHttp.operations)));
  expect(result.verdict).toBe('pass');
});

test('shared ids reach other callers', async () => {
  const operations = { post: { request: 'POST /posts', share: { post: 'post.id' } }, read: 'GET /posts/{post}' };
  const reads = callsOf(await run('token', {}, { ...blogHttp, operations }), 'ended').filter(
    ({ name, call }) => name === 'read' && String(call).startsWith('c1-'),
  );
  expect(JSON.stringify(reads)).toMatch(/userc[234]/u);
});

test.for([
  [{}, 'pass'],
  [{ cookies: false }, 'fail'],
] as const)('written calls share cookies: %j gives %s', async ([keys, verdict]) => {
  const operations = { join: { request: 'POST /users', body: { name: 'ann' } }, list: 'GET /posts' };
  const words = { workload: [], expect: [], operate: [{ name: 'join' }, { name: 'list', expect: 'answered' }] };
  expect((await run('cookie', words, { port: 3000, operations, ...keys })).verdict).toBe(verdict);
});

test.for(['token', 'cookie redirecting', 'expiring', 'rude', 'forgetful', 'limited', 'slow-sign-up'])(
  'a sound service recovers from a kill: %s',
  async (mode) => {
    const result = await run(mode, killed, everything);
    expect([result.verdict, findingsOf(result)]).toEqual(['pass', '']);
    expect(JSON.stringify(callsOf(result, 'ended'))).not.toContain('a form');
  },
);

test('without logIn, a caller whose session is lost signs up under a new name', async () => {
  const { logIn: _, ...http } = everything;
  expect(findingsOf(await run('slow-sign-up', killed, http))).toBe('');
});

test.for([
  ['a generator', { workload: { generator: './calls.mjs', calls: 8 } }],
  ['a written call', { workload: [], operate: [{ name: 'tag', input: { name: 'red' } }] }],
] as const)('a probe does not insist on the unique name of %s', async ([, words]) => {
  expect(findingsOf(await run('token', words, everything))).toBe('');
});

test.for([
  ['orphan', 'fail', 'does not answer a final list after the faults: it keeps giving status 500'],
  ['half-user', 'fail', 'signUp failed: status 409, and logIn failed: status 401'],
  ['closed', 'fail', 'a caller cannot log in at api-00 after the faults: signUp failed: status 500'],
  ['one-victim', 'fail', 'list after the faults'],
  ['throttled', 'vacuous', 'got the status 429'],
])('a service that a kill breaks for good does not pass: %s', async ([mode, verdict, words]) => {
  const mix = mode === 'one-victim' ? { list: 1 } : { post: 1 };
  const result = await run(mode!, { ...killed, workload: { mix, until: '3s' } });
  expect([result.verdict, findingsOf(result)]).toEqual([verdict, expect.stringContaining(words!)]);
});

test.for([
  ['broken-accounts', 'fail'],
  ['forgetful rude', 'pass'],
] as const)('a new name hides no login that gets 500: %s gives %s', async ([mode, verdict]) => {
  const headers = { ...blogHttp.headers, 'x-user': '{user}' };
  const signUp = { ...blogHttp.signUp, keep: { user: 'user.token' } };
  expect((await run(mode, killed, { ...blogHttp, headers, signUp })).verdict).toBe(verdict);
});

test('nothing but 404 shows no recovery', async () => {
  const result = await run('token', killed, { ...blogHttp, operations: { get: 'GET /misspelt/{key}' } });
  expect([result.verdict, findingsOf(result)]).toEqual(['vacuous', expect.stringContaining('status 404')]);
});

test('mistakes in a login are named', async () => {
  const withLogin = (change: object) => run('token', {}, { ...blogHttp, logIn: { ...blogHttp.logIn, ...change } });
  await expect(withLogin({ body: '{mail}' })).rejects.toThrow('has {mail}, but takes no inputs');
  await expect(withLogin({ keep: { tokn: 'token' } })).rejects.toThrow('no request has {tokn}');
  expect(findingsOf(await withLogin({ keep: { token: 'jwt' } }))).toContain('logIn failed: its answer has no jwt');
});

test('the verdict counts the items whose loss a dequeue with 503 excuses', async () => {
  const queue = `
    const items = [];
    let taken = 0;
    require('node:http').createServer(({ url }, response) => {
      if (url !== '/take') return items.push(url.slice(1)), response.writeHead(204).end();
      const item = items.shift();
      response.writeHead(item === undefined ? 204 : ++taken <= 2 ? 503 : 200).end(item);
    }).listen(3000);`;
  const runQueue = (keys: object): Promise<ScenarioRun> => {
    const operations = { enqueue: 'POST /{item}', dequeue: { request: 'POST /take', ...keys } };
    const roles = { api: { program: './queue.cjs', http: { port: 3000, operations } } };
    const scenario = blogScenario('', { roles, workload: { calls: 40 }, expect: [{ always: 'queue' }] });
    return runScenario(scenario, { folder: folderWith({ 'queue.cjs': queue }) });
  };
  const { verdict, execution } = await runQueue({});
  expect([verdict, execution.evidence.unexplored]).toEqual([
    'pass',
    [expect.stringContaining('loss of 2 items, excused')],
  ]);
  expect(findingsOf(await runQueue({ declined: [503] }))).toContain('is lost');
});

const keyed = `
  const fs = require('node:fs');
  const { MODE } = process.env;
  require('node:http').createServer(({ url }, response) => {
    const [, key, value] = url.split('/');
    const mayRepeat = () => MODE === 'no lock' || (MODE === 'one value' && fs.readFileSync(key, 'utf8') === value);
    if (fs.existsSync(key) && !mayRepeat()) return response.writeHead(409).end();
    fs.writeFileSync(key, value);
    setTimeout(() => (MODE === 'lock' && fs.rmSync(key), response.end()), 500);
  }).listen(3000);`;
const keyedCalls = {
  written: { workload: [], operate: [{ at: '1800ms', name: 'work', input: { key: 'a', value: 'b' } }] },
  drawn: { workload: { until: '2s', every: '100ms' } },
};

test.for([
  ['lock', 'written', 'fail'],
  ['lock', 'drawn', 'fail'],
  ['no lock', 'written', 'pass'],
  ['one call', 'written', 'pass'],
  ['one call', 'drawn', 'pass'],
  ['one value', 'drawn', 'pass'],
] as const)('a key with %s after a kill: %s calls give %s', async ([MODE, calls, verdict]) => {
  const http = { port: 3000, operations: { work: 'POST /{key}/{value}' } };
  const roles = { api: { program: './keyed.cjs', env: { MODE }, http } };
  const scenario = blogScenario('', { roles, ...killed, ...keyedCalls[calls] });
  const result = await runScenario(scenario, { folder: folderWith({ 'keyed.cjs': keyed }) });
  expect(result.verdict, findingsOf(result)).toBe(verdict);
  expect(findingsOf(result).includes('does not serve work')).toBe(verdict === 'fail');
});
