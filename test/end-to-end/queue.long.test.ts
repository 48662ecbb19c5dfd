/**
 * Hunts over a queue as users run them: the command line, PostgreSQL, processes that are killed. What
 * comes out must be what a hunt of one machine comes to, each run once.
 */
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Client } from 'pg';
import { describe, expect, it } from 'vitest';
import { patiently } from '../support/patience.ts';
import { postgresMissing, postgresPassword, PostgresServer } from '../support/postgres-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { ended, orrery, startOrrery, type Ended } from './orrery-process.ts';

if (postgresMissing !== undefined) console.log(`Skipped: ${postgresMissing}.`);

/** A run takes a moment, and has chances to fail in a few seeds. */
const scenario = `
name: queued-story
about: A small network trains a surrogate while drawn faults pass over it.
nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1 }
training: { model: bowl, dimensions: 16, rounds: 6, quorum: 50%, roundTimeout: 2s }
network: { profile: lan, loss: 0.1% }
chaos: { until: 1s, strikes: 1..4, kinds: [kill, pause, partition], atOnce: { aggregator: 1, worker: all }, lasting: 100ms..1s }
expect:
  - always: one model per round
  - sometimes: a round closed without full attendance
  - eventually: training finished
limits: { virtualTime: 2m }
`;

interface Setting {
  readonly folder: string;
  readonly server: PostgresServer;
  readonly environment: Readonly<Record<string, string>>;
}

/** A folder with the scenario, and a server; the server is stopped at the end of `use`. */
async function withServer(use: (setting: Setting) => Promise<void>): Promise<void> {
  const folder = folderWithScenario();
  const server = await PostgresServer.start();
  try {
    await use({ folder, server, environment: { ORRERY_QUEUE: server.url() } });
  } finally {
    await server.stop();
  }
}

function folderWithScenario(): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'story.yaml'), scenario);
  return folder;
}

const huntWords = (seeds: string, ledger: string, ...more: string[]): string[] => [
  'hunt',
  'story.yaml',
  '--seeds',
  seeds,
  '--ledger',
  ledger,
  ...more,
];

/** What a ledger has of each run, but for times of this machine. */
function runsIn(folder: string, ledger: string): Record<string, unknown>[] {
  const database = new DatabaseSync(join(folder, ledger), { readOnly: true });
  const rows = database
    .prepare('SELECT scenario, seed, verdict, trace, events, virtualUs, findings, shape FROM runs ORDER BY seed')
    .all();
  database.close();
  return rows.map((row) => ({ ...row }));
}

async function query(server: PostgresServer, text: string): Promise<Record<string, unknown>[]> {
  const client = new Client(server.url());
  await client.connect();
  try {
    return (await client.query(text)).rows as Record<string, unknown>[];
  } finally {
    await client.end();
  }
}

async function until(what: string, isSo: () => Promise<boolean> | boolean): Promise<void> {
  await expect.poll(isSo, { ...patiently, message: `waited in vain until ${what}` }).toBe(true);
}

/** Resolves when a process has written these words to its standard error. */
async function untilItSays(child: ChildProcess, words: string): Promise<void> {
  let said = '';
  child.stderr!.on('data', (text: string) => (said += text));
  await until(`a process says "${words}"`, () => said.includes(words));
}

/** Results of one worker. */
const resultsOf = async (server: PostgresServer, child: ChildProcess): Promise<number> => {
  const [row] = await query(
    server,
    `SELECT count(*)::int AS n FROM orrery_hunt.results WHERE worker = '${hostname()}:${child.pid}'`,
  );
  return row!['n'] as number;
};

/**
 * Lets three results into the database and has the fourth wait for `letResultsIn`, so that a worker is met in
 * the middle of a batch on every machine.
 */
async function letThreeResultsIn({ server, environment }: Setting): Promise<void> {
  await orrery(['hunt-worker', '--once'], { folder: temporaryFolder(), environment }); // It makes the tables.
  await query(
    server,
    `
    CREATE TABLE orrery_hunt.gate AS SELECT false AS is_open;
    CREATE FUNCTION orrery_hunt.at_the_gate() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
      WHILE (SELECT count(*) FROM orrery_hunt.results) >= 3 AND NOT (SELECT is_open FROM orrery_hunt.gate) LOOP
        PERFORM pg_sleep(0.05);
      END LOOP;
      RETURN NEW;
    END $$;
    CREATE TRIGGER at_the_gate BEFORE INSERT ON orrery_hunt.results FOR EACH ROW EXECUTE FUNCTION orrery_hunt.at_the_gate();
  `,
  );
}

const letResultsIn = (server: PostgresServer) => query(server, 'UPDATE orrery_hunt.gate SET is_open = true');

const withoutWall = ({ stdout }: Ended): string => stdout.replace(/wall=\S+/u, '');

async function huntLocally() {
  const folder = folderWithScenario();
  const end = await orrery(huntWords('1..30', 'local.sqlite', '--jobs', '1', '--quiet'), { folder });
  const runs = runsIn(folder, 'local.sqlite');
  expect(new Set(runs.map(({ trace }) => trace)).size, 'each seed has a trace of its own').toBe(30);
  return { ...end, runs };
}

let madeLocalHunt: ReturnType<typeof huntLocally> | undefined;

/** The hunt of one machine, with which the others are compared. */
const localHunt = () => (madeLocalHunt ??= huntLocally());

describe.skipIf(postgresMissing !== undefined)('a hunt over PostgreSQL (needs PostgreSQL)', () => {
  it('loses nothing by a worker that is killed, and has each run once, as a hunt of one machine has', async () => {
    await withServer(async (setting) => {
      const { folder, server, environment } = setting;
      await letThreeResultsIn(setting);
      const local = await localHunt();
      // One worker is told its queue by a flag, the other one by the environment, in a folder without the scenario.
      const elsewhere = temporaryFolder();
      const firstWords = ['hunt-worker', '--queue', server.url(), '--jobs', '1', '--ledger', 'first.sqlite'];
      const first = startOrrery(firstWords, { folder: elsewhere });
      const firstEnd = ended(first);
      const hunt = startOrrery(huntWords('1..30', 'hunt.sqlite', '--jobs', '0', '--take-over-after', '10s'), {
        folder,
        environment,
      });
      const huntEnd = ended(hunt);
      await until('the first worker is in the middle of a batch', async () => (await resultsOf(server, first)) === 3);
      first.kill('SIGSTOP');
      await letResultsIn(server);
      // On a fast machine it has done all else long before the stopped worker's batch is taken over, and must still be
      // there.
      const secondWords = ['hunt-worker', '--jobs', '1', '--idle', '40s', '--ledger', 'second.sqlite'];
      const second = startOrrery(secondWords, { folder: elsewhere, environment });
      const secondEnd = ended(second);
      await until('the second worker works', async () => (await resultsOf(server, second)) > 0);
      for (const { pid } of [first, second, hunt]) expect(commandLineOf(pid!)).not.toContain(postgresPassword);
      first.kill('SIGKILL');
      const results = await huntEnd;
      const ends = [await firstEnd, await secondEnd, results];
      expect(results).toMatchObject({ exitCode: local.exitCode });
      expect(withoutWall(results)).toBe(withoutWall(local));
      expect(runsIn(folder, 'hunt.sqlite')).toEqual(local.runs);
      expect(ends[1]).toMatchObject({ exitCode: 0 });
      expect(ends[1]!.stdout).toMatch(/^worker=done batches=\d+ runs=\d+ undelivered=0 wall=\S+\n$/u);
      expect(ends[1]!.stderr).toMatch(/Batch \w{8} of queued-story is taken over; [34] of its 10 runs are there\./u);
      const counts = 'count(*)::int AS n, count(DISTINCT seed)::int AS seeds, count(DISTINCT worker)::int AS workers';
      expect(await query(server, `SELECT ${counts} FROM orrery_hunt.results`)).toEqual([
        { n: 30, seeds: 30, workers: 2 },
      ]);
      expect(await query(server, 'SELECT * FROM orrery_hunt.alarms')).toEqual([]);
      for (const { stdout, stderr } of ends) expect(stdout + stderr).not.toContain(postgresPassword);
    });
  });
});

describe.skipIf(postgresMissing !== undefined)('a hunt over PostgreSQL that is disturbed (needs PostgreSQL)', () => {
  it('waits for a database that is restarted in the middle, and goes on', async () => {
    await withServer(async (setting) => {
      const { folder, server, environment } = setting;
      await letThreeResultsIn(setting);
      const worker = startOrrery(['hunt-worker', '--jobs', '1', '--idle', '5s', '--ledger', 'worker.sqlite'], {
        folder,
        environment,
      });
      const workerEnd = ended(worker);
      // The hunt makes no run itself, or it might have made all of them before the worker asks for one.
      const hunt = startOrrery(huntWords('1..30', 'hunt.sqlite', '--jobs', '0'), { folder, environment });
      const huntEnd = ended(hunt);
      await until('the worker is in the middle of a batch', async () => (await resultsOf(server, worker)) === 3);
      const noticed = Promise.all([hunt, worker].map((child) => untilItSays(child, 'is unreachable')));
      await server.halt();
      // The worker meets the outage with results in its hands, which its own ledger has meanwhile.
      await until('the worker has more than the database has', () => runsIn(folder, 'worker.sqlite').length >= 4);
      await noticed;
      await server.resume();
      await letResultsIn(server);
      const [hunted, worked] = await Promise.all([huntEnd, workerEnd]);
      for (const { stderr } of [hunted, worked]) {
        expect(stderr).toContain(`The queue at ${server.shown} is unreachable (`);
        expect(stderr).toMatch(/is back after \d+\.\d s\./u);
      }
      for (const { stdout, stderr } of [hunted, worked]) expect(stdout + stderr).not.toContain(postgresPassword);
      expect(worked.stdout).toMatch(/undelivered=0/u);
      expect(runsIn(folder, 'hunt.sqlite')).toEqual((await localHunt()).runs);
      const [count] = await query(server, 'SELECT count(*)::int AS n FROM orrery_hunt.results');
      expect(count).toEqual({ n: 30 });
    });
  });

  it('takes its waiting batches back when it is interrupted, and goes on from there when it is started again', async () => {
    await withServer(async ({ folder, environment }) => {
      const hunt = startOrrery(huntWords('1..60', 'hunt.sqlite', '--jobs', '1'), { folder, environment });
      const huntEnd = ended(hunt);
      await until('some runs are made', () => runsSoFar(folder) >= 3);
      hunt.kill('SIGINT');
      expect(await huntEnd).toMatchObject({ exitCode: 130 });
      const cached = runsIn(folder, 'hunt.sqlite').length;
      const worker = await orrery(['hunt-worker', '--jobs', '1', '--once', '--ledger', 'worker.sqlite'], {
        folder,
        environment,
      });
      expect(worker.stdout).toMatch(/^worker=done batches=[01] /u);
      const again = await orrery(huntWords('1..60', 'hunt.sqlite', '--jobs', '2', '--quiet'), { folder, environment });
      expect(again.stdout).toMatch(new RegExp(` runs=60 .* cached=${cached} `, 'u'));
      expect(runsIn(folder, 'hunt.sqlite')).toHaveLength(60);
    });
  });
});

describe('a hunt over PGlite', () => {
  it('comes to the same, serves one process, and keeps its results in the folder', async () => {
    const folder = folderWithScenario();
    const local = await localHunt();
    const hunt = startOrrery(huntWords('1..30', 'hunt.sqlite', '--queue', 'pglite:queue', '--jobs', '2'), { folder });
    const huntEnd = ended(hunt);
    // The folder is locked by then, and most of the hunt's work is still to come.
    await until('the database is begun', () => existsSync(join(folder, 'queue', 'database')));
    const worker = await orrery(['hunt-worker', '--queue', 'pglite:queue'], { folder });
    expect(worker).toMatchObject({ exitCode: 2, stdout: 'worker=invalid batches=0 runs=0 undelivered=0 wall=0.000\n' });
    expect(worker.stderr).toContain(
      `pglite:queue is in use by process ${hunt.pid}, and PGlite serves one process at a time`,
    );
    const hunted = await huntEnd;
    expect(withoutWall(hunted)).toBe(withoutWall(local));
    expect(runsIn(folder, 'hunt.sqlite')).toEqual(local.runs);
    // A new ledger knows nothing, and the folder everything: nothing is made but what is made twice on purpose.
    await orrery(huntWords('1..30', 'other.sqlite', '--queue', 'pglite:queue', '--jobs', '1', '--quiet'), { folder });
    expect(runsIn(folder, 'other.sqlite').map(({ trace }) => trace)).toEqual(local.runs.map(({ trace }) => trace));
  });
});

function runsSoFar(folder: string): number {
  try {
    return runsIn(folder, 'hunt.sqlite').length;
  } catch {
    return 0; // The ledger is not there yet.
  }
}

/** What other users of the machine see of a process; empty where the system shows nothing. */
function commandLineOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  } catch {
    return '';
  }
}
