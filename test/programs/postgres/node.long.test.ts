/** The PostgreSQL node: its scenario keys, its disk, and the limits of its one backend. */
import { describe, expect, test } from 'vitest';
import { logOf, runPrograms } from '../../support/programs/programs.ts';
import { run } from './support.ts';

const postgres = { postgres: 1 };

describe('a scenario', () => {
  test('keeps its own role named postgres', async () => {
    const result = await runPrograms({ postgres: `console.log('mine')` });
    expect(logOf(result, 'postgres-00')).toEqual(['mine']);
    expect(result.execution.evidence.unexplored).toBeUndefined();
  });

  test('takes a dump, whose settings do not last', async () => {
    const dump = `\uFEFFselect set_config('search_path', '', false);\r\ncreate unlogged table public.t (a text);
      COPY public.t FROM stdin;\r\nö;'\r\n\\.\r\n`;
    expect(logOf(await run(`await show('table t')`, {}, dump), 'app-00')).toEqual(["ö;'"]);
  });

  test.each([
    ['select 1;\nselect\n  nothing;', 'schema.sql fails in line 3: column "nothing" does not exist'],
    ['begin; create table t ()', 'add COMMIT'],
    ['\\include other.sql', 'leave out the commands of psql'],
  ])('is refused for the SQL %j', async (sql, message) => {
    await expect(run('', {}, sql)).rejects.toThrow(message);
  });

  test('is refused for an option without effect', async () => {
    const roles = { app: { program: './app.mjs' }, postgres: { program: './schema.sql', env: { A: 1 } } };
    await expect(run('', { roles })).rejects.toThrow('has no effect on PostgreSQL');
  });

  test('decides the clock and randomness', async () => {
    const code = `await sleep(5000); await show("select date_trunc('second', now())::text, random(), gen_random_uuid()")`;
    const draw = async (seed: number): Promise<string[]> => logOf(await run(code, { seed }), 'app-00')[0]!.split(',');
    const [first, other] = [await draw(1), await draw(2)];
    expect(await draw(1)).toEqual(first);
    expect(first.filter((value) => other.includes(value))).toEqual(['2030-01-01 00:00:05+00']);
  });
});

describe('commits', () => {
  const writer = (insert = `insert into t values (N, repeat('x', 900))`): string => `
    const [acknowledged, codes] = [[], new Set()];
    for (let n = 0; n < 60; n += 1) {
      await pool.query("${insert}".replace('N', n)).then(() => acknowledged.push(n), ({ code }) => codes.add(code));
      await sleep(100);
    }
    const kept = (await pool.query('select n from t')).rows.map(({ n }) => n);
    const lost = acknowledged.filter((n) => !kept.includes(n));
    console.log(JSON.stringify({ lost, last: acknowledged.at(-1), codes: [...codes] }))`;
  const outcomeOf = async (words: object, code = writer()): Promise<{ lost: number[]; codes: string[] }> => {
    const result = await run(code, words);
    expect(result.findings.filter((finding) => finding.class !== 'vacuous')).toEqual([]);
    return JSON.parse(logOf(result, 'app-00')[0]!);
  };
  const stop = (how: string, at: string, more = {}): object => ({
    id: `at-${at}`,
    at,
    [how]: postgres,
    restart: '100ms',
    ...more,
  });
  const disk = (fault: object, span = '20s'): object => ({
    id: 'disk',
    at: '500ms',
    for: span,
    disk: { nodes: postgres, ...fault },
  });

  test.each(['kill', 'powerOff'])('survive %s, also inside writes and during recovery', async (how) => {
    const stops = [1, 2, 3, 4].map((inWrite) => stop(how, `${2 * inWrite - 1}s`, { inWrite, for: '1s' }));
    const faults = [
      stop(how, '600ms'),
      stop(how, '701ms'),
      ...stops.slice(0, 3),
      disk({ tornWrites: true, reorder: true }),
    ];
    expect(await outcomeOf({ faults })).toMatchObject({ lost: [], last: 59 });
  });

  test('are lost by a disk that lies', async () => {
    const faults = [disk({ lyingSync: true }), stop('powerOff', '2s'), stop('powerOff', '5s')];
    expect((await outcomeOf({ faults })).lost).not.toEqual([]);
  });

  test('of the last 600 ms are lost with synchronous_commit = off, except at a shutdown', async () => {
    const lazy = writer('set local synchronous_commit = off; insert into t values (N)');
    const { lost } = await outcomeOf({ faults: [stop('powerOff', '2250ms')] }, lazy);
    expect(lost.length).toBeGreaterThan(0);
    expect(lost.length).toBeLessThanOrEqual(6);
    expect((await outcomeOf({ faults: [stop('leave', '2250ms')] }, lazy)).lost).toEqual([]);
  });

  test('fail on a full disk, and succeed again afterwards', async () => {
    const outcome = await outcomeOf({ faults: [disk({ full: true }, '3s')] });
    expect(outcome).toMatchObject({ lost: [], last: 59, codes: expect.arrayContaining(['53100']) });
  });

  test('take disk.save, and reads do not', async () => {
    const code = `await sleep(3000);
      for (const sql of ['insert into t values (1)', 'table t']) {
        const start = Date.now();
        await pool.query(sql);
        console.log(Math.floor((Date.now() - start) / 500));
      }`;
    expect(logOf(await run(code, { disk: { save: '500ms' } }), 'app-00')).toEqual(['1', '0']);
  });

  test('of tables that were rewritten and dropped survive', async () => {
    const code = `for (const sql of ['insert into t select generate_series(1, 5000)', 'create table u as table t',
        'vacuum full', 'drop table t', 'checkpoint', 'delete from u where n > 10', 'vacuum u']) await pool.query(sql);
      await sleep(20000); await show("select count(*), to_regclass('t') from u")`;
    const result = await run(code, { faults: [stop('powerOff', '15s')] });
    expect([...result.findings, ...logOf(result, 'app-00')]).toEqual(['10,']);
  });
});

describe('an open transaction', () => {
  const open = `const holder = await connect(); await holder.query('begin; insert into t values (1)');`;

  test('is rolled back if its client has lost power', async () => {
    const code = `if (process.env.INDEX === '0') { ${open} await sleep(50000); }
      await sleep(2000); await (await connect()).query('insert into t values (2)'); await show('select sum(n) from t')`;
    const faults = [{ id: 'off', at: '1s', powerOff: { id: 'app-00' } }];
    const result = await run(code, { nodes: { app: 2, postgres: 1 }, faults });
    expect([result.verdict, ...logOf(result, 'app-01')]).toEqual(['pass', '2']);
    expect(logOf(result, 'postgres-00').join()).toContain('may keep its locks for hours');
  });

  test.each(['(await connect())', 'pool', '(await connect({ query_timeout: 400 }))'])(
    'that awaits a write by %s makes the run vacuous',
    async (other) => {
      const { verdict, findings } = await run(`${open} await ${other}.query('insert into t values (2)')`);
      expect(verdict).toBe('vacuous');
      expect(findings[0]!.message).toContain('waited for an open transaction of app-00');
    },
  );

  test('excuses no crash long after its end', async () => {
    const code = `${open} pool.query('insert into t values (2)'); await sleep(1500); await holder.query('commit');
      await sleep(5000); throw new Error('planted')`;
    const { verdict, observations } = await run(code);
    expect(observations.filter(({ kind }) => kind === 'program-limited')).toHaveLength(2);
    expect(verdict).toBe('crash');
  });

  test('excuses no crash once nobody waits for it', async () => {
    const code = `${open} (await connect()).query('begin'); await sleep(1500); await holder.query('commit');
      await sleep(5000); throw new Error('planted')`;
    expect((await run(code)).verdict).toBe('crash');
  });

  test.each(['kill', 'leave'])('excuses no crash long after the %s of its server', async (how) => {
    const code = `${open} holder.query('select pg_sleep(30)').catch(() => {});
      pool.query('insert into t values (2)').catch(() => {}); await sleep(9000); throw new Error('planted')`;
    expect((await run(code, { faults: [{ id: 'stop', at: '1500ms', [how]: postgres }] })).verdict).toBe('crash');
  });

  test.each([
    [`await pool.query('insert into t values (2)')`, 'vacuous'],
    [`throw new Error('planted')`, 'fail'],
  ])('followed by %s makes `no program crashes` %s', async (ending, verdict) => {
    const code = `const fs = await import('node:fs');
      if (!fs.existsSync('ran')) { fs.writeFileSync('ran', ''); ${open} ${ending} }`;
    const roles = { app: { program: './app.mjs', restart: 'on-failure' }, postgres: { program: './schema.sql' } };
    const words = { roles, expect: [{ always: 'no program crashes' }, { eventually: 'done' }] };
    expect((await run(code, words)).verdict).toBe(verdict);
  });
});

test.each([
  ['two databases', `await a.query(''); await (await connect({ database: 'other' })).query('')`],
  ['temporary tables', `for (const one of [a, b]) await one.query('create temp table x ()')`],
])('%s: what cannot be kept apart is refused by name', async (what, code) => {
  const { findings } = await run(`const [a, b] = [await connect(), await connect()]; ${code}`);
  expect(findings[0]!.message).toContain(`Orrery does not simulate ${what}`);
});

test('bad clients get errors, and the server goes on', async () => {
  const code = `await fetch('http://postgres:5432').catch(() => console.log('no HTTP'));
    await (await connect({ options: '-c nonsense=1' })).query('select 1').catch(({ code }) => console.log(code));
    await pool.query('create function f() returns int language plpgsql as $$begin return f(); end$$; select f()')
      .catch(({ code }) => console.log(code));
    await show('select 1');
    await Promise.all(Array.from({ length: 100 }, connect)).catch(({ code }) => console.log(code))`;
  expect(logOf(await run(code), 'app-00')).toEqual(['no HTTP', '42704', '54001', '1', '53300']);
});
