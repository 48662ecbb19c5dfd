/** Failures that a service reports with the status 200, and inputs that work only once. */
import { expect, test } from 'vitest';
import { findUsualFailure, reportsFailure } from '../../src/programs/calls/reported-failures.ts';
import { runScenario } from '../../src/testing/testing.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { capturePrinted } from '../support/printed.ts';
import { folderWith } from '../support/programs/programs.ts';

test.each([
  [{ success: false, message: 'no' }, '{ success: false }'],
  [{ data: null, errors: [{ message: 'no' }] }, "{ errors: '*' }"],
  [{ jsonrpc: '2.0', error: { code: -32_603 } }, "{ error: '*' }"],
  [{ status: 'error' }, '{ status: error }'],
  [{ success: true, error: null, errors: [] }, undefined],
  ['success: false', undefined],
])('%j has the usual form %s', (body, form) => expect(findUsualFailure(body)).toBe(form));

test('a stated failure needs all of its fields', () => {
  const failure = { 'meta.code': 1, reason: '*' };
  expect(reportsFailure({ meta: { code: 1 }, reason: 'x' }, failure)).toBe(true);
  expect(reportsFailure({ meta: { code: 1 } }, failure)).toBe(false);
});

/** After a kill, it answers with the status and body that its variables name. */
const service = `
  import { existsSync, writeFileSync } from 'node:fs';
  import { createServer } from 'node:http';
  const { STATUS = '200', STUCK } = process.env;
  const isStuck = existsSync('lock') && STUCK !== undefined;
  writeFileSync('lock', '');
  createServer(({ url }, response) => {
    const send = (status, text) => response.writeHead(status, { 'content-type': 'application/json' }).end(text);
    if (url === '/tickets') return send(200, JSON.stringify('ticket-' + Math.random()));
    if (isStuck) return send(Number(STATUS), STUCK);
    if (!url.startsWith('/spend/')) return send(200, '{"success":true}');
    if (!/^.spend.ticket-0\\.\\d+$/.test(url) || existsSync(url.slice(7))) return send(409, '{}');
    writeFileSync(url.slice(7), '');
    send(200, '{}');
  }).listen(3000);`;

const generator = `export const generate = ({ last }) =>
  last?.name === 'issue' && last.outcome === 'answered'
    ? { name: 'spend', input: { ticket: last.result } }
    : { name: 'issue', input: {} };`;

async function judge(env: object, http: object, workload: object = {}): Promise<string> {
  const scenario = {
    name: 'notes',
    roles: { api: { program: './api.mjs', env, http: { port: 3000, ...http } } },
    nodes: { api: 1 },
    workload: { every: '1s', clients: 1, ...workload },
    faults: [{ id: 'crash', at: '3s', kill: { api: 1 }, restart: '1s' }],
    expect: [{ eventually: 'recovers' }],
  };
  const folder = folderWith({ 'api.mjs': service, 'calls.mjs': generator });
  return (await runScenario(scenario, { folder })).verdict;
}

const operations = { add: 'POST /notes' };

test('a body that blames the server fails `recovers` by itself', async () => {
  expect(await judge({ STUCK: '{"success":false,"message":"Internal server error"}' }, { operations })).toBe('fail');
});

test('any other usual form gets a warning, until the scenario says whether it is a failure', async () => {
  const env = { STUCK: '{"ok":false,"message":"Locked"}' };
  const readPrinted = capturePrinted();
  expect(await judge(env, { operations, failure: false })).toBe('pass');
  expect(await judge(env, { operations, failure: { ok: false } })).toBe('fail');
  expect(await judge({}, { operations, failure: { ok: false } })).toBe('pass');
  expect(readPrinted()).not.toContain('{ ok: false }');
  expect(await judge(env, { operations })).toBe('pass');
  expect(readPrinted()).toContain('answers POST /notes with status 200 and { ok: false }. If that is a failure');
});

test('a ticket that works once is no failure, but a server error for it is', async () => {
  const http = { operations: { issue: 'POST /tickets', spend: 'POST /spend/{ticket}' } };
  const workload = { generator: './calls.mjs' };
  expect(await judge({}, http, workload)).toBe('pass');
  expect(await judge({ STATUS: '503', STUCK: '{}' }, http, workload)).toBe('fail');
});

test('a run says why an operation of its workload never worked', async () => {
  const http = { port: 3000, operations: { add: 'POST /notes', spend: 'POST /spend/none' } };
  const roles = { api: { program: './api.mjs', http } };
  const scenario = { name: 'notes', roles, nodes: { api: 1 }, workload: { calls: 10 } };
  const folder = folderWith({ 'api.mjs': service, 'notes.yaml': JSON.stringify(scenario) });
  const { stdout, stderr } = await orreryHere(['run', 'notes.yaml', '--no-report'], { folder });
  expect((stdout + stderr).match(/\w+ never worked.*/gu)).toEqual([
    'spend never worked: its last call was declined (status 409: {}).',
  ]);
});
