/** Made-up credentials are planted in a project. No output shows one, and a command names each file that holds one. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { environmentOf } from '../end-to-end/orrery-process.ts';
import { WarmCommandLine } from '../end-to-end/warm-command-line.ts';
import { folderWith } from '../support/programs/programs.ts';
import { needs, python } from '../support/python.ts';
import { filesWith } from '../support/values/secret-search.ts';
import { repositoryRoot } from '../tidy/sources.ts';

/** All credentials begin with this. */
const planted = 'MadeUpMadeUp';
const resultPattern = /verdict\.json|hunt\.json|why\.json|\.(?:html|svg|csv|xml|log|sqlite)$/u;

/** A command forgets its credentials at its end, so each must learn them itself although all share one process. */
const commandLine = new WarmCommandLine();

/** Runs a command, checks its output and its files, and returns the output. */
async function check(folder: string, command: string, exitCode: number): Promise<string> {
  const before = filesWith(folder, Buffer.from(planted));
  const environment = environmentOf({
    folder,
    environment: { ORRERY_PYTHON: python, SERVICE_TOKEN: `${planted}-inherited` },
  });
  const words = [...command.split(' '), ...(command.startsWith('run ') ? ['--no-report'] : [])];
  const ended = await commandLine.run({ words, folder, environment });
  const output = ended.stdout + ended.stderr;
  expect(ended.exitCode, output).toBe(exitCode);
  expect(output).not.toContain(planted);
  expect(() => command.includes('--json') && JSON.parse(ended.stdout)).not.toThrow();

  const notes = output.match(/^A replay needs credentials.*/gmu)?.join() ?? '';
  for (const name of filesWith(folder, Buffer.from(planted)).filter((one) => !before.includes(one))) {
    expect(name, command).not.toMatch(resultPattern);
    const isNamed = notes.includes(basename(name)) || notes.includes(`files in ${basename(dirname(name))}`);
    expect(isNamed, `${command} names ${name}: ${notes}`).toBe(true);
  }
  return output;
}

const service = {
  'package.json': '{ "scripts": { "start": "JWT_SECRET=MadeUpMadeUp-start node main.js" } }',
  'settings.json': `{ "password": "${planted}-file" }`,
  'main.js': `const { API_KEY, DB, EXTRA_TOKEN, JWT_SECRET, MAX_TOKENS, TOKENIZER } = process.env;
    const given = [API_KEY, new URL(DB).password, EXTRA_TOKEN, JWT_SECRET, process.argv[3], require('./settings.json').password];
    console.log(given.join(' '), MAX_TOKENS, TOKENIZER);
    require('http').createServer(({ headers }) => {
      throw new Error('refused ' + given.join(' ') + ' ' + headers['x-api-key']);
    }).listen(80);`,
  's.yaml': `name: s
roles:
  app:
    program: .
    args: [--password, ${planted}-argument]
    env: { API_KEY: '${planted}<"1&', DB: 'postgres://app:${planted}2@db', MAX_TOKENS: 128000, TOKENIZER: bert-base }
    http: { port: 80, operations: { get: { request: GET /, headers: { X-Api-Key: ${planted}-header } } } }
nodes: { app: 1 }
operate: [{ at: 100ms, node: app-00, name: get }]
chaos: { until: 1s, kinds: [pause], atOnce: { app: 1 } }
limits: { virtualTime: 20s }`,
  'study.yaml': `name: t
about: Two tokens.
scenario: ./s.yaml
axes: { who: { path: roles.app.env.EXTRA_TOKEN, values: [${planted}-cell1, ${planted}-cell2] } }
seeds: 1..1
measures: [events]`,
};
const set = `--set roles.app.env.EXTRA_TOKEN=${planted}3`;

test('a run of a service, and what is made of it', async () => {
  const folder = folderWith(service);
  const output = await check(folder, `run s.yaml --out run --json --verbose ${set}`, 21);
  expect(output).toContain('*** *** *** *** *** *** 128000 bert-base');
  expect(output).toContain("--set 'roles.app.env.EXTRA_TOKEN=***'");
  await check(folder, 'replay run', 21);
  await check(folder, 'report run --out again.html --csv tables', 0);
  await check(folder, 'why run --out why', 0);
  await check(folder, 'shrink run', 0);
});

test('hunts and a study of a service', async () => {
  const folder = folderWith(service);
  await check(folder, `hunt s.yaml --seeds 1..2 --jobs 1 --out found --junit j.xml --json ${set}`, 20);
  expect(await check(folder, 'why --json', 0)).toContain('refused *** ***');
  await check(folder, `hunt s.yaml --search guided --runs 5 --first --jobs 1 ${set}`, 20);
  await check(folder, 'study study.yaml --jobs 1', 20);
});

test('commands that are refused', async () => {
  const folder = folderWith(service);
  await check(folder, `run s.yaml --json --sed 1 ${set}`, 2);
  await check(folder, `run s.yaml --json --set=rols.token=${planted}`, 2);
  expect(await check(folder, 'run s.yaml --set roles.app.env.A_TOKEN=***', 2)).toContain('write the value in place');
});

test('a password that is a word or a number changes no result', async () => {
  const folder = folderWith({
    'main.js': 'console.log(process.env.PASSWORD, process.env.DB_PASS);',
    's.yaml': `name: s\nroles: { app: { program: ./main.js, env: { PASSWORD: pass, DB_PASS: 12345678 } } }
nodes: { app: 1 }\nexpect: [{ sometimes: program-exited }]`,
  });
  const output = await check(folder, 'run s.yaml --seed 12345678 --quiet', 0);
  expect(output).toContain('verdict=pass scenario=s seed=12345678');
  expect(output).toMatch(/\] \*\*\* \*\*\*\n[^]*observations, scenario\.resolved\.yaml\.\n/u);
});

test('a .env file, which keeps its program out of the folder', async () => {
  const folder = folderWith({
    '.gitignore': '.env',
    '.env': `STRIPE_KEY=${planted}-env`,
    'main.js': 'process.loadEnvFile(); console.log(process.env.STRIPE_KEY);',
    's.yaml': `name: s\nroles: { app: { program: ./main.js, files: [.env] } }
nodes: { app: 1 }\nexpect: [{ sometimes: program-exited }]`,
  });
  expect(await check(folder, 'run s.yaml --out run', 0)).toContain('reveal them: .env.');
  await check(folder, 'report run', 0);
});

test("a trainer's command and options, and ignored data", async (context) => {
  needs(context, 'numpy');
  const trainer = readFileSync(join(repositoryRoot, 'scenarios/trainers/numpy_softmax.py'), 'utf8');
  const folder = folderWith({
    '.gitignore': '*.csv',
    'rows.csv': `x,label\n${'1,a\n2,b\n'.repeat(50)}`,
    'train.py': trainer.replace(
      /^def train\(.*\n/mu,
      '$&    import sys; print("given", sys.argv[2], *job.config.values())\n',
    ),
    's.yaml': `name: s
nodes: { bootstrap: 1, client: 1, aggregator: 1, worker: 2 }
training:
  dataset: csv:rows.csv
  label: label
  rounds: 1
  trainer: ${python} train.py --hf-token ${planted}-flag
  trainerConfig: { apiKey: ${planted}-option, max_tokens: 100 }
expect: [{ eventually: training finished }]`,
  });
  expect(await check(folder, 'run s.yaml --out run', 0)).toContain('reveal them: rows.csv.');
  expect(readFileSync(join(folder, 'run/answers/output.log'), 'utf8')).toContain('given *** *** 100');
});

test("a Flower project's config, from all its sources", async (context) => {
  needs(context, 'flwr');
  const folder = folderWith({
    'pyproject.toml': `[project]
name = "app"
version = "1.0.0"
[tool.flwr.app.components]
serverapp = "app:server"
clientapp = "app:client"
[tool.flwr.app.config]
wandb-key = "${planted}-toml1"
hf-token = ""
db.password = ""
max_tokens = 100
tokenizer = "bert-base"`,
    'app.py': `import os
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp
server, client = ServerApp(), ClientApp()

@server.main()
def main(grid, context):
    given = " ".join(map(str, [os.environ["SERVICE_TOKEN"], *context.run_config.values()]))
    print(given)
    raise ValueError(given)`,
    's.yaml': `flower: { project: ., config: { hf-token: ${planted}-yaml }, nodeConfig: { secret: ${planted}-node } }`,
  });
  const flag = `--set flower.config.db.password=${planted}4`;
  await check(folder, `run s.yaml --out run ${flag}`, 20);
  expect(readFileSync(join(folder, 'run/verdict.json'), 'utf8')).toContain('*** *** *** *** 100 bert-base');
  await check(folder, 'replay run', 20);
  await check(folder, 'report run --out again.html --csv tables', 0);
  await check(folder, 'why run --out why', 0);
  await check(folder, `hunt . --seeds 1..1 --jobs 1 --out found ${flag}`, 20);
});
