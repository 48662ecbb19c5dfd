/** Whom the explorer's server answers, and what it says where there is nothing to show. */
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EventDetail, RunSummary } from '../../src/explorer/api.ts';
import { serveExplorer } from '../../src/explorer/explorer-server.ts';
import { Explorer } from '../../src/explorer/explorer.ts';
import { ExplorerClient, ringScenario, type Asking } from '../support/explorer/explorer-client.ts';
import { storeRun } from '../support/simulations/stored-run.ts';

const client = new ExplorerClient();
let whole: string;

beforeAll(async () => {
  client.writeScenario('ring.yaml', ringScenario('ring'));
  whole = join(client.root, 'runs', 'ring', '1');
  await storeRun(join(client.root, 'scenarios', 'ring.yaml'), whole);
  await client.serve();
});

afterAll(() => client.close());

describe('the explorer', () => {
  it('shows its page to everybody, who may load nothing from elsewhere', async () => {
    const { status, headers, bytes } = await client.ask('/');
    expect([status, headers['content-type'], bytes.toString()]).toEqual([200, 'text/html', '<h1>The page</h1>']);
    expect(headers['content-security-policy']).toContain("default-src 'none'; script-src 'self'");
    expect((await client.ask('/missing.js')).status).toBe(404);
    expect((await client.ask('/', { method: 'POST' })).status).toBe(405);
  });

  const token = (): string => client.address.searchParams.get('token')!;

  it.each<[string, number, () => Asking & { path?: string }]>([
    ['without the token', 401, () => ({})],
    ['with another token', 401, () => ({ headers: { authorization: 'Bearer x' } })],
    [
      'to start something without the token',
      401,
      () => ({ method: 'POST', path: '/api/jobs', body: { file: 'scenarios/ring.yaml' } }),
    ],
    ['by another name', 421, () => ({ headers: { host: 'evil.example', authorization: `Bearer ${token()}` } })],
    [
      'for a run outside of its folder',
      404,
      () => ({ path: '/api/runs/..%2F..%2Fetc', headers: { authorization: `Bearer ${token()}` } }),
    ],
    [
      'with what is no JSON',
      400,
      () => ({ method: 'POST', path: '/api/jobs', headers: { authorization: `Bearer ${token()}` } }),
    ],
  ])('refuses whoever asks %s', async (_, status, make) => {
    const { path = '/api/session', ...asking } = make();
    const answered = await client.ask(path, asking);
    expect(answered.status).toBe(status);
    expect((JSON.parse(answered.bytes.toString()) as { message: string }).message).toMatch(/^\S.{10,}/u);
  });

  it.each(['/api/live?token=x', '/api/live', '//', '/'])(
    'tells nothing over a websocket to %s, and goes on',
    async (path) => {
      const key = { 'sec-websocket-key': `${'x'.repeat(22)}==`, 'sec-websocket-version': '13' };
      const headers = { connection: 'upgrade', upgrade: 'websocket', ...key };
      expect((await client.ask(path, { headers })).status).toBe(401);
      expect((await client.ask('//')).status).toBe(400);
      expect((await client.ask('/')).status).toBe(200);
    },
  );

  it('says which port is taken', async () => {
    const serving = serveExplorer({
      explorer: client.explorer,
      pageFiles: async () => new Map(),
      port: Number(client.address.port),
    });
    await expect(serving).rejects.toThrow(
      `port ${client.address.port} of 127.0.0.1 is not available: it is already in use`,
    );
  });

  it('says why its page cannot be shown, instead of showing nothing', async () => {
    const explorer = new Explorer({
      root: client.root,
      version: '0',
      engine: {
        systems: [],
        dataFolder: undefined,
        executeScenario: () => Promise.reject(new Error('not here')),
        runLine: () => '',
      },
    });
    const server = await serveExplorer({
      explorer,
      pageFiles: () => Promise.reject(new Error('dist/page is not there')),
      port: 0,
    });
    const response = await fetch(server.address);
    expect([response.status, await response.text()]).toEqual([
      503,
      'the files of this page are missing: dist/page is not there',
    ]);
    await server.close();
    explorer.close();
  });
});

/** A role whose third input is too much for it. */
const fragile = `
import { act, defineRole, roleSetup } from '${join(process.cwd(), 'src/authoring/actors/define.ts')}';
const count = act(({ context, event }) => {
  if (context.inputs === 2) throw new RangeError('too much');
  return { context: { inputs: context.inputs + 1 } };
});
const machine = roleSetup().createMachine({
  id: 'fragile', context: { inputs: 0 }, initial: 'waiting',
  states: { waiting: { entry: count, on: { restored: { actions: count } }, after: { 1000: { actions: count } } } },
});
const phrases = [{ name: 'it holds', kind: 'sometimes', watches: ['held'], start: () => null, observe: (state) => state }];
const records = { held: 'it held' };
export default defineRole({ name: 'fragile', about: 'Breaks down.', machine, protocols: [], knows: [], tasks: [], phrases, records });
`;

it('a run that crashed shows the state before the step that broke down, and what that threw', async () => {
  writeFileSync(join(client.root, 'fragile.ts'), fragile);
  const lines = [
    'name: fragile',
    'roles: { fragile: ../fragile.ts }',
    'nodes: { fragile: 1 }',
    'expect: [{ sometimes: it holds }]',
  ];
  client.writeScenario('fragile.yaml', lines.join('\n'));
  const folder = join(client.root, 'runs', 'fragile', '1');
  expect(await storeRun(join(client.root, 'scenarios', 'fragile.yaml'), folder)).toBe('crash');
  const { findings } = await client.json<RunSummary>('runs/fragile%2F1');
  const detail = await client.json<EventDetail>(`runs/fragile%2F1/events/${findings[0]!.event}`);
  expect(detail).toMatchObject({ before: { active: ['waiting'], snapshot: { context: { inputs: 2 } } }, after: null });
  expect(detail.stateRefusal).toMatch(/^The step threw: .*too much/u);
});

describe('a folder that cannot be looked at', () => {
  /** A copy of a whole run, spoiled. */
  function spoiled(name: string, spoil: (folder: string) => void): string {
    const folder = join(client.root, 'runs', 'spoiled', name);
    mkdirSync(join(client.root, 'runs', 'spoiled'), { recursive: true });
    cpSync(whole, folder, { recursive: true });
    spoil(folder);
    return folder;
  }

  it.each<[string, string, (folder: string) => void]>([
    ['no run', 'is not a run: it has no verdict.json', (folder) => rmSync(join(folder, 'verdict.json'))],
    ['half copied', 'is not a whole run: journal.jsonl is missing', (folder) => rmSync(join(folder, 'journal.jsonl'))],
    ['truncated', 'it is truncated', (folder) => truncateSync(join(folder, 'trace'), 5_000)],
    ['without its events', 'has no list of its events', (folder) => rmSync(join(folder, 'events'))],
    [
      'of another version',
      'is not a verdict of this version',
      (folder) => writeFileSync(join(folder, 'verdict.json'), '{}'),
    ],
    [
      'of a trace of another version',
      'the trace has format',
      (folder) => {
        const bytes = readFileSync(join(folder, 'trace'));
        bytes[bytes.indexOf('format') + 'format'.length] = 9;
        writeFileSync(join(folder, 'trace'), bytes);
      },
    ],
  ])('because it is %s is refused in words', async (kind, words, spoil) => {
    const name = kind.replaceAll(' ', '-');
    const folder = spoiled(name, spoil);
    const refusal = { name: 'FolderRefused', message: expect.stringContaining(words) };
    await expect(client.explorer.open(folder)).rejects.toThrow(expect.objectContaining(refusal));
    await expect(client.json(`runs/spoiled%2F${name}`)).rejects.toThrow(words);
  });

  it('keeps its diagram where only its scenario cannot be used', async () => {
    spoiled('strange', (folder) => writeFileSync(join(folder, 'scenario.resolved.yaml'), 'name: strange\n'));
    const { events } = await client.json<{ events: { event: number }[] }>('runs/spoiled%2Fstrange/search?limit=3');
    const detail = await client.json<{ before: unknown; after: unknown; stateRefusal: string; input: unknown }>(
      `runs/spoiled%2Fstrange/events/${events[2]!.event}`,
    );
    expect(detail).toMatchObject({
      before: null,
      after: null,
      input: { type: 'start' },
      stateRefusal: expect.stringContaining('strange'),
    });
  });

  it('is opened again where another run took its place', async () => {
    const folder = spoiled('renewed', () => {});
    const before = await client.json<{ edits: string[] }>('runs/spoiled%2Frenewed');
    const verdict = join(folder, 'verdict.json');
    copyFileSync(verdict, `${verdict}.new`);
    rmSync(verdict);
    writeFileSync(verdict, readFileSync(`${verdict}.new`, 'utf8').replace('"verdict": "pass"', '"verdict": "stalled"'));
    expect(before).toMatchObject({ verdict: 'pass' });
    expect(await client.json('runs/spoiled%2Frenewed')).toMatchObject({ verdict: 'stalled' });
  });
});
