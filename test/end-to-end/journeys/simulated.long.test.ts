/** Journeys from the package that begin with a scenario. The title of a system's journey begins with its name. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systemCases } from '../../support/actors/system-cases.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { expectToRecogniseFruit, fruitTable } from './fruit.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();

/** Runs a scenario that must pass, into the folder `run`. */
async function simulate(user: User, scenario: object, { report = false } = {}): Promise<void> {
  user.write('own.yaml', { name: 'own', ...scenario });
  await user.run(`run own.yaml --out run --threads 1${report ? '' : ' --no-report'}`);
}

async function exportObservations<Data>(user: User, kind: string): Promise<{ node: string; data: Data }[]> {
  const lines = (await user.run('export run --format jsonl --out -')).trim().split('\n');
  // The world's observations have their own lines, and a node's are in its steps.
  return lines
    .map((line) => JSON.parse(line))
    .flatMap((entry) => entry.observations?.map((one: object) => ({ ...one, node: entry.node })) ?? entry)
    .filter(({ observation }) => observation === kind);
}

const onFruit = { dataset: 'csv:fruit.csv', label: 'kind', model: 'softmax', rounds: 8, batch: 8, rate: 0.2 };

test('learning: a table becomes a model that predicts, and a report with charts', async () => {
  const user = createUser();
  user.write('fruit.csv', fruitTable);
  const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
  await simulate(user, { nodes, training: onFruit, expect: [{ eventually: 'training finished' }] }, { report: true });
  expectToRecogniseFruit(user, 'run/model.safetensors');
  expect(user.read('run/report.html')).toMatch(/<title>own, seed 1: pass<[^]*<svg[^]*class="mark-line/u);
});

test('asynchronous: a table becomes a model that predicts', async () => {
  const user = createUser();
  user.write('fruit.csv', fruitTable);
  await simulate(user, {
    nodes: { 'parameter-server': 1, 'async-worker': 3 },
    asynchronous: { ...onFruit, localSteps: 8, buffer: 2 },
    expect: [{ eventually: 'the last buffer was applied' }],
  });
  expectToRecogniseFruit(user, 'run/model.safetensors');
});

test('swarm: a table becomes a model that predicts', async () => {
  const user = createUser();
  user.write('fruit.csv', fruitTable);
  await simulate(user, {
    nodes: { 'swarm-peer': 3 },
    swarm: { ...onFruit, localSteps: 8 },
    expect: [{ eventually: 'the swarm finished' }, { always: 'peers finish with one state' }],
  });
  expectToRecogniseFruit(user, 'run/model.safetensors');
});

test('gossip: every node hears every rumour in order, over lossy links', async () => {
  const user = createUser();
  await simulate(user, {
    nodes: { gossiper: 3 },
    gossip: { rumours: 3 },
    network: { loss: '20%' },
    limits: { virtualTime: '20s' },
    expect: [{ eventually: 'every rumour reaches every living node' }],
  });
  const heard = await exportObservations<{ number: number }>(user, 'rumour-heard');
  for (const id of ['gossiper-00', 'gossiper-01', 'gossiper-02']) {
    const numbers = heard.filter(({ node }) => node === id).map(({ data }) => data.number);
    expect(numbers, id).toEqual([1, 2, 3]);
  }
});

test('inference: two servers, each with half of a model, answer a question', async () => {
  const user = createUser();
  await simulate(user, {
    nodes: { 'layer-server': 2, 'inference-client': 1 },
    inference: {
      model: 'tiny',
      verifyEvery: 'off',
      requests: [{ prompt: 'Why is Mars red?', chat: true, tokensMax: 32 }],
    },
    placement: { servers: { 'layer-server-00': { layers: [0, 4] }, 'layer-server-01': { layers: [4, 8] } } },
    expect: [{ eventually: 'every request for tokens is completed' }],
  });
  const pieces = await exportObservations<{ texts: string[] }>(user, 'inference-text');
  expect(pieces.flatMap(({ data }) => data.texts).join('')).toBe('Mars is the fourth planet. Rust makes its dust red.');
});

const journeys = globSync('*.test.ts', { cwd: import.meta.dirname })
  .map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'))
  .join('');

// A system without a journey of its own gets this one.
for (const { system, tour } of systemCases) {
  if (journeys.includes(`\ntest('${system.name}: `)) continue;

  test(`${system.name}: the scenario of its tour passes`, async () => {
    const user = createUser();
    if ('text' in tour) {
      user.write('tiny.yaml', `name: tiny\n${tour.text.trim()}\n  - sometimes: ${tour.witness}\n`);
    }
    const scenario = 'text' in tour ? 'tiny.yaml' : tour.scenario;
    const flags = 'surrogate' in tour ? ` --set ${tour.surrogate}` : '';
    expect(await user.runForJson(`run ${scenario} --threads 1 --no-report${flags}`)).toMatchObject({ verdict: 'pass' });
  });
}

const shouter = `import { createServer } from 'node:http';
import { shout } from './shout.ts';
createServer((request, response) => response.end(shout(request.url!.slice(1)))).listen(8080);`;

test('a Node program of two TypeScript files answers a simulated request', async () => {
  const user = createUser();
  user.write('server.ts', shouter);
  user.write('shout.ts', 'export const shout = (word: string): string => word.toUpperCase();');
  await simulate(user, {
    roles: { shouter: { program: './server.ts', http: { port: 8080, operations: { shout: 'GET /{word}' } } } },
    nodes: { shouter: 1 },
    operate: [{ name: 'shout', input: { word: 'saturn' } }],
  });
  expect(await exportObservations(user, 'world-operation-ended')).toMatchObject([{ data: { result: 'SATURN' } }]);
});

test.skipIf(postgresMissing !== undefined)('a hunt through a queue finds a bug (needs PostgreSQL)', async () => {
  const server = await PostgresServer.start();
  onTestFinished(() => server.stop());
  const user = createUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  await user.run('init . --with-bug');

  // The hunt runs no seed itself, so each result has passed through the queue.
  const queue = `--queue ${server.url()} --connect-within 5m --run-seconds 600`;
  const worker = user.start(`hunt-worker ${queue} --jobs 1 --ledger worker.sqlite`);
  const hunt = user.runForJson(`hunt ${queue} --jobs 0 --seeds 2..3 --take-over-after 5m`, 20);
  expect(await Promise.race([hunt, worker.ended])).toMatchObject({
    hunt: 'found',
    scenarios: [{ verdicts: { pass: 1, fail: 1 }, failures: [{ property: 'no id is granted twice', firstSeed: 3 }] }],
  });
});
