/** What each setting of SQLite keeps when a node is stopped at each point of its commits. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../src/testing/testing.ts';
import { folderWith, logOf } from '../../support/programs/programs.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';

beforeAll(installPackages);

function run(module: string, program: string, nodes = 1, faults: object[] = []): Promise<ScenarioRun> {
  const name = module === 'node:sqlite' ? '{ DatabaseSync as Database }' : 'Database';
  const folder = folderWith({
    'app.mjs': `import ${name} from '${module}'; const db = new Database('a.db');\n${program}`,
  });
  symlinkSync(join(packagesFolder, 'node_modules'), join(folder, 'node_modules'), 'junction');
  const scenario = {
    name: 'sqlite',
    roles: { app: { program: './app.mjs' } },
    nodes: { app: nodes },
    faults,
  };
  return runScenario(
    { ...scenario, expect: [{ sometimes: 'program-log' }], limits: { virtualTime: '9s' } },
    { folder, seed: 1 },
  );
}

/** Logs the number of each commit. After a restart, it logs the number of rows that it finds. */
const counter = (pragmas: string): string => `
  const count = () => db.prepare('select count(*) n from t').get().n;
  if (Date.now() < Date.parse('2030-01-01T00:00:01Z')) {
    new Database('a.db').exec('pragma synchronous = extra; create table t (a unique)');
    db.exec('${pragmas}');
    setInterval(() => { db.exec('insert into t values (randomblob(900))'); console.log(count()); }, 300);
  } else {
    let isWhole = false;
    try { isWhole = db.prepare('pragma integrity_check').get().integrity_check === 'ok'; } catch {}
    console.log('found', isWhole ? count() : 'corrupt');
  }`;

const wal = 'pragma journal_mode = wal';

// `points` covers one commit, and the checkpoint that follows it where there is one.
test.each([
  { module: 'node:sqlite', pragmas: 'pragma synchronous = extra', fault: 'powerOff', points: 38, worst: 'kept' },
  { module: 'node:sqlite', pragmas: '', fault: 'powerOff', points: 8, worst: 'lost' },
  { module: 'node:sqlite', pragmas: 'pragma synchronous = off', fault: 'powerOff', points: 12, worst: 'corrupt' },
  { module: 'node:sqlite', pragmas: 'pragma synchronous = off', fault: 'kill', points: 36, worst: 'kept' },
  {
    module: 'node:sqlite',
    pragmas: `${wal}; pragma wal_autocheckpoint = 1`,
    fault: 'powerOff',
    points: 20,
    worst: 'kept',
  },
  { module: 'better-sqlite3', pragmas: wal, fault: 'powerOff', points: 6, worst: 'lost' },
  {
    module: 'better-sqlite3-11.10.0',
    pragmas: `pragma synchronous = full; ${wal}`,
    fault: 'powerOff',
    points: 10,
    worst: 'kept',
  },
])('$module with $pragmas at $fault: at worst $worst', async ({ module, pragmas, fault, points, worst }) => {
  const ids = Array.from({ length: points }, (_, index) => `app-${String(index).padStart(2, '0')}`);
  const faults = ids.map((id, index) => ({
    id,
    at: '1100ms',
    for: '3s',
    [fault]: { app: `${index}..${index}` },
    inWrite: index + 1,
    restart: '1s',
  }));
  const result = await run(module, counter(pragmas), points, faults);
  expect(result.findings).toEqual([]);

  const outcomes = new Set(
    ids.map((id) => {
      const [acknowledged, found] = logOf(result, id).slice(-2);
      expect(found).toMatch(/^found /u);
      if (found === 'found corrupt') return 'corrupt';
      return Number(found!.split(' ')[1]) >= Number(acknowledged) ? 'kept' : 'lost';
    }),
  );
  expect((['corrupt', 'lost', 'kept'] as const).find((outcome) => outcomes.has(outcome))).toBe(worst);
});

test.each([
  ["SQLite's soundex()", `db.prepare("select soundex('a')")`],
  ['LIMIT in an UPDATE or DELETE of SQLite', `db.exec('create table t (a); delete from t order by a limit 1')`],
  ['SQLite on a file descriptor', 'new Database(20, { journalFd: 21 })'],
  ['extensions of SQLite', `db.loadExtension('a')`],
])('better-sqlite3 refuses %s at the line of the program', async (what, code) => {
  const { findings } = await run('better-sqlite3', `try { ${code} } catch {} console.log('went on')`);
  expect(findings[0]!.message).toContain(`Orrery does not simulate ${what}, which app.mjs:2`);
});
