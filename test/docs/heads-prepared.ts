/** What some guides assume before their first command: the reader's data, running nodes, or other programs. */
import { onTestFinished, type TestContext } from 'vitest';
import { hasSwiftShader, useSwiftShader } from '../support/learning/swiftshader.ts';
import { makeCertificate, programOrSkip } from '../support/outside-programs.ts';
import { freeRange } from '../support/ports.ts';
import { postgresMissing, PostgresServer, runPostgresProgram } from '../support/postgres-server.ts';
import { installPackages } from '../support/programs/published-packages.ts';
import { needs } from '../support/python.ts';
import { blocksOf } from './pages.ts';
import { readGuide, skipReport, type Departures, type Reader } from './reader.ts';

interface PreparedGuide extends Departures {
  /** The page whose files the reader has saved, if it is another. */
  readonly filesOf?: string;
  readonly prepare?: (reader: Reader, context: TestContext) => unknown;
}

const hospitals = 'learning/sites#A federation of hospitals';
const policy = "learning/sites#A site's policy";

const makeTable = (header: string, rows: number, cellsOf: (row: number) => unknown[]): string =>
  [header, ...Array.from({ length: rows }, (_, row) => cellsOf(row))].join('\n');

/** Two visits of each person. */
const makePatients = (rows: number): string =>
  makeTable('patient_id,age,pulse,crp,ward,outcome', rows, (row) => {
    const [age, pulse] = [20 + ((7 * row) % 37) + ((11 * row) % 31), 60 + ((13 * row) % 41)];
    return [`p${row >> 1}`, age, pulse, row % 23, 'aaabbc'[row % 6], age + pulse > 140 ? 'ill' : 'well'];
  });

const pets = makeTable('name,weight,height,coat,species', 240, (row) => {
  const [weight, height, species] = row % 2 === 0 ? [3, 22, 'cat'] : [18, 45, 'dog'];
  return [`pet ${row}`, weight + (row % 5), height + (row % 7), row % 3 === 0 ? 'long' : 'short', species];
});

/** Deploys into `net`, and starts the first node of each of these roles. */
async function deploy(reader: Reader, words: string, ...roles: string[]): Promise<void> {
  await reader.follow(`orrery deploy ${words} --target systemd --out net --port ${await freeRange(14)}`);
  for (const role of roles) {
    await reader.start(`node --config net/127.0.0.1/${role}-00/node.yaml`).waitFor(/listening/u);
  }
}

/** The network of the guide to live networks, of which only these roles run. */
const withSmall = (...roles: string[]): PreparedGuide => ({
  filesOf: 'operate/live',
  prepare: (reader) => deploy(reader, 'small.yaml', ...roles),
});

/** The hospitals train a built-in model here, so that the test needs no PyTorch. */
function replaceTrainer(reader: Reader): void {
  reader.write('hospitals.yaml', reader.read('hospitals.yaml').replace(/trainer: .*/u, 'model: softmax'));
}

async function startGuardedSite(reader: Reader): Promise<void> {
  replaceTrainer(reader);
  reader.write('patients.csv', makePatients(300));
  reader.write('policy.yaml', blocksOf(readGuide(policy), 'yaml')[0]!);
  await deploy(reader, 'hospitals.yaml --invite worker', 'bootstrap', 'client');
  await reader.run('node join net/invitations/worker-00.invitation --site patients.csv');
  await reader.start('node --config node.yaml').waitFor(/listening/u);
}

async function startFourSites(reader: Reader): Promise<void> {
  await deploy(reader, 'look.yaml --invite worker', 'bootstrap', 'aggregator', 'client');
  for (const index of [0, 1, 2, 3]) {
    const id = `worker-0${index}`;
    await reader.follow(`mkdir -p sites/${id} ${id}`);
    reader.write(`sites/${id}/patients.csv`, makePatients(320 + 100 * index).replaceAll(/^\w+,/gmu, ''));
    await reader.follow(`(cd ${id} && orrery node join ../net/invitations/${id}.invitation --site ../sites/${id})`);
    await reader.start(`node --config ${id}/node.yaml`).waitFor(/listening/u);
  }
}

async function startValidator(reader: Reader, context: TestContext): Promise<void> {
  programOrSkip(context, 'curl');
  const port = await freeRange(4);
  await reader.run('chain init --validators 1');
  reader.start(`chain start --port ${port}`);
  await reader.follow(`export PORT=${port + 1}`);
}

async function startPostgres(reader: Reader, context: TestContext): Promise<void> {
  context.skip(postgresMissing !== undefined, postgresMissing);
  programOrSkip(context, 'openssl');
  const server = await PostgresServer.start();
  onTestFinished(() => server.stop());
  const statements = ['-c', 'CREATE USER hunter', '-c', 'CREATE DATABASE hunts OWNER hunter'];
  runPostgresProgram('psql', ['-X', server.url(), ...statements]);
  makeCertificate(reader.folder, 'server', { subject: 'localhost', names: 'DNS:localhost' });
  const files = Object.fromEntries(['server.crt', 'server.key'].map((name) => [name, reader.read(name)]));
  await server.restartWith({ ...files, 'postgresql.auto.conf': 'ssl = on\n' });
  await reader.follow(`export PORT=${new URL(server.url()).port}`);
}

async function prepareDevice(reader: Reader, context: TestContext): Promise<void> {
  context.skip(!hasSwiftShader, 'needs SwiftShader');
  useSwiftShader();
  for (const name of ['VK_DRIVER_FILES', 'VK_ICD_FILENAMES', 'LD_LIBRARY_PATH']) {
    await reader.follow(`export ${name}='${process.env[name]}'`);
  }
  await reader.follow('cp -r node_modules/orrery/scenarios/data/hospitals .');
}

/** Lays out the scenarios as in a checkout, with the package's launcher. `installPackages` is the guide's `npm ci`. */
async function copyPackageBugs(reader: Reader): Promise<void> {
  installPackages();
  const path = 'test/programs/packages';
  await reader.follow(`mkdir -p ${path} && cp -r "$CHECKOUT"/${path}/bugs "$CHECKOUT"/${path}/*.* ${path}`);
  await reader.follow(`ln -s "$CHECKOUT"/${path}/node_modules ${path} && ln -s node_modules/orrery/bin .`);
}

/** The guides that heads-prepared.long.test.ts follows. */
export const preparedGuides: Readonly<Record<string, PreparedGuide>> = {
  // The planted faults import Orrery's source, so this guide alone runs from the checkout, as it says.
  'guides/known-faults': {
    prepare: (reader) => reader.follow('export OUT="$PWD/run"; cd "$CHECKOUT"'),
    rewrite: (line) => `${line.replace('npx orrery', 'node bin/orrery.mjs')} --no-report --out "$OUT"`,
  },
  'guides/package-bugs': {
    prepare: copyPackageBugs,
    rewrite: (line) => line.replace(/ && npm ci .*/u, '').replace(/\.yaml$/u, '$& --no-report'),
  },
  'learning/ways-of-training#GPUs': {
    filesOf: 'learning/sites#Train at four sites',
    prepare: prepareDevice,
    rewrite: skipReport,
  },
  'learning/data': { prepare: (reader) => reader.write('pets.csv', pets), rewrite: skipReport },
  // PyTorch is a download of gigabytes.
  [hospitals]: {
    prepare: (_, context) => ['pip', 'setuptools'].map((name) => needs(context, name)),
    rewrite: (line) => line.replace('torch opacus', '--no-index --no-deps --no-build-isolation --target python'),
  },
  [policy]: { filesOf: hospitals, prepare: startGuardedSite, awaited: /approve$/u },
  'learning/sites#Find the scales of the columns': { prepare: startFourSites },
  'operate/joining': { filesOf: hospitals, prepare: replaceTrainer },
  'operate/launch': withSmall(),
  'operate/node-api': { prepare: startValidator, rewrite: (line) => line.replace('4002', '$PORT'), awaited: /curl/u },
  'operate/live#Status': { ...withSmall('aggregator'), varying: /0\.5 s/gu, awaited: /status/u },
  'operate/outside-software#PostgreSQL': {
    prepare: startPostgres,
    rewrite: (line) => line.replace('localhost', () => "localhost:'$PORT'"),
    varying: /5432|2 processes/gu,
  },
  'operate/recovery': { ...withSmall('aggregator'), varying: /0 s/gu },
  'operate/runbook': {
    filesOf: 'operate/live',
    prepare: (reader) =>
      deploy(reader, 'small.yaml --set training.joinTimeout=off', 'bootstrap', 'aggregator', 'client', 'worker'),
    varying: /4010/gu,
    awaited: /status/u,
  },
  'operate/soak': { varying: /(?<=gossiper-)02|64\.8.*|60 s/gu },
  'operate/joining#Further trainings': {
    filesOf: 'operate/live',
    prepare: (reader) => deploy(reader, 'small.yaml --invite worker', 'client'),
    awaited: /list/u,
  },
};
