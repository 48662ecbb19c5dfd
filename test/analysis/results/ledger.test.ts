/** The ledger: what is kept, what adds up, what is an alarm, what is refused. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { entryOfRow, rowOfEntry, type LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { Ledger } from '../../../src/analysis/results/ledger.ts';
import { LedgerRefused } from '../../../src/analysis/results/sqlite.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const entry: LedgerEntry = {
  code: 'c'.repeat(64),
  scenario: '5'.repeat(64),
  seed: 7,
  verdict: 'pass',
  trace: 'a'.repeat(64),
  traceWithoutHeader: 'b'.repeat(64),
  id: '0123456789ab',
  events: 41_250,
  virtualUs: 31_250_000,
  wallSeconds: 2.5,
  attempts: 1,
  findings: [],
  shape: null,
  faultHits: { massacre: 2 },
  sometimes: { 'a worker returned': 3 },
  unexercised: ['nobody lies'],
  faultKinds: { kill: { there: 2, hit: 1 } },
  intent: { worker: { taken: '07', answers: '1b', points: { 'early-beat': 2 }, saves: ['shard'] } },
  measures: { accuracy: 0.875, 'rounds-to(of=accuracy)': null },
};
const lost: LedgerEntry = {
  ...entry,
  verdict: 'lost',
  trace: null,
  traceWithoutHeader: null,
  events: 0,
  virtualUs: 0,
  measures: {},
};

async function withLedger<T>(path: string, work: (ledger: Ledger) => T | Promise<T>): Promise<T> {
  const ledger = await Ledger.open(path);
  try {
    return await work(ledger);
  } finally {
    ledger.close();
  }
}

describe('a ledger', () => {
  it('gives back what was recorded, to another process too, and nothing for another key', async () => {
    const path = join(temporaryFolder(), 'deep', 'ledger.sqlite');
    await withLedger(path, (ledger) => ledger.record(entry));
    await withLedger(path, (ledger) => {
      expect(ledger.find(entry)).toEqual(entry);
      expect(ledger.find({ ...entry, seed: 8 })).toBeUndefined();
      expect(ledger.find({ ...entry, code: 'd'.repeat(64) })).toBeUndefined();
      expect(ledger.find({ ...entry, scenario: '6'.repeat(64) })).toBeUndefined();
    });
  });

  it('adds attempts up, keeps earlier measures, and never puts a lost run over one that was made', async () => {
    await withLedger(join(temporaryFolder(), 'ledger.sqlite'), (ledger) => {
      expect(ledger.record(lost)).toEqual(lost);
      expect(ledger.record(entry)).toEqual({ ...entry, attempts: 2 });
      expect(ledger.record(lost)).toEqual({ ...entry, attempts: 3 });
      const more = ledger.record({ ...entry, measures: { loss: 1 } });
      expect(more).toEqual({ ...entry, attempts: 4, measures: { ...entry.measures, loss: 1 } });
    });
  });

  it('keeps a second trace of one key as an alarm, for good', async () => {
    await withLedger(join(temporaryFolder(), 'ledger.sqlite'), (ledger) => {
      ledger.record(entry);
      const alarm = ledger.record({ ...entry, trace: 'f'.repeat(64) });
      expect(alarm).toMatchObject({ verdict: 'nondeterministic', trace: entry.trace });
      expect(alarm.findings[0]!.message).toBe(`the run has had the traces ${entry.trace} and ${'f'.repeat(64)}`);
      expect(ledger.record(entry).verdict).toBe('nondeterministic');
      expect(ledger.find(entry)?.verdict).toBe('nondeterministic');
    });
  });

  it('compares a fingerprint with fingerprints only, and beside a SHA-256 the verdicts', async () => {
    await withLedger(join(temporaryFolder(), 'ledger.sqlite'), (ledger) => {
      const verdicts = (seed: number, ...changes: Partial<LedgerEntry>[]) =>
        changes.map((change) => ledger.record({ ...entry, seed, ...change }).verdict);
      expect(verdicts(1, {}, { trace: 'e'.repeat(32) }, { trace: 'f'.repeat(32) })).toEqual([
        'pass',
        'pass',
        'nondeterministic',
      ]);
      expect(verdicts(2, { verdict: 'fail' }, { trace: 'e'.repeat(32) })).toEqual(['fail', 'nondeterministic']);
    });
  });

  it('is used by two at one time', async () => {
    const path = join(temporaryFolder(), 'ledger.sqlite');
    await withLedger(path, async (first) =>
      withLedger(path, (second) => {
        for (let seed = 0; seed < 20; seed += 1) (seed % 2 === 0 ? first : second).record({ ...entry, seed });
        expect(second.find({ ...entry, seed: 10 })).toEqual({ ...entry, seed: 10 });
        expect(first.find({ ...entry, seed: 11 })).toEqual({ ...entry, seed: 11 });
      }),
    );
  });
});

describe('what is no ledger', () => {
  it('is refused in words and left as it was', async () => {
    const folder = temporaryFolder();
    const text = join(folder, 'text');
    writeFileSync(text, 'this is no database at all, but a text that is long enough to be looked at as one');
    await expect(Ledger.open(text)).rejects.toThrow(LedgerRefused);
    expect(readFileSync(text, 'utf8')).toMatch(/^this is no database/u);
    const foreign = join(folder, 'foreign.sqlite');
    const database = new DatabaseSync(foreign);
    database.exec('CREATE TABLE songs (title TEXT)');
    database.close();
    await expect(Ledger.open(foreign)).rejects.toThrow(/is another application's database; it stays as it is$/u);
    await expect(Ledger.open(folder)).rejects.toThrow(/cannot be opened as a ledger/u);
  });

  it('is a file whose pages are damaged, in words instead of an exception of SQLite', async () => {
    const path = join(temporaryFolder(), 'ledger.sqlite');
    await withLedger(path, (ledger) => ledger.record(entry));
    const bytes = readFileSync(path);
    // The head and the schema stand in the first page of 4,096 bytes; the rows come after it.
    expect(bytes.length).toBeGreaterThan(4_096);
    writeFileSync(path, Buffer.concat([bytes.subarray(0, 4_096), Buffer.alloc(bytes.length - 4_096, 0xff)]));
    await withLedger(path, (ledger) => {
      const message = expect.stringMatching(/cannot be used as a ledger any more: /u);
      const refusal = expect.objectContaining({ name: 'LedgerRefused', message });
      expect(() => ledger.find(entry)).toThrow(refusal);
      expect(() => ledger.record(entry)).toThrow(refusal);
    });
  });

  it('is a ledger of a later version, or a damaged row', async () => {
    const path = join(temporaryFolder(), 'ledger.sqlite');
    await withLedger(path, (ledger) => ledger.record(entry));
    const spoil = (sql: string): void => {
      const database = new DatabaseSync(path);
      database.exec(sql);
      database.close();
    };
    spoil(`UPDATE runs SET measures = '{"accuracy":"much"}'`);
    await withLedger(path, (ledger) =>
      expect(() => ledger.find(entry)).toThrow(/is damaged at seed 7 of scenario 555555555555: /u),
    );
    spoil('PRAGMA user_version = 6');
    await expect(Ledger.open(path)).rejects.toThrow(/is a ledger of version 6, and this Orrery reads version 5$/u);
  });
});

it('an entry survives its row', async () => {
  const name = fc.string({ minLength: 1 }).filter((text) => text !== '__proto__');
  const figures = fc.dictionary(name, fc.option(fc.double({ noNaN: true, noDefaultInfinity: true })), {
    noNullPrototype: true,
  });
  await fc.assert(
    fc.property(figures, fc.nat(), fc.string(), (measures, seed, message) => {
      const given = { ...entry, seed, measures, findings: [{ class: 'fail' as const, property: 'p', message }] };
      const back = entryOfRow(rowOfEntry(given));
      // JSON has no −0, and no figure means anything by it.
      expect(JSON.stringify(back)).toBe(JSON.stringify(given));
    }),
  );
});

/** The table of version 1, with one run in it. */
const firstVersion = `
  CREATE TABLE runs (
    code TEXT NOT NULL, scenario TEXT NOT NULL, seed INTEGER NOT NULL,
    verdict TEXT NOT NULL, trace TEXT, traceWithoutHeader TEXT, id TEXT NOT NULL,
    events INTEGER NOT NULL, virtualUs INTEGER NOT NULL, wallSeconds REAL NOT NULL, attempts INTEGER NOT NULL,
    findings TEXT NOT NULL, measures TEXT NOT NULL,
    PRIMARY KEY (code, scenario, seed)
  ) STRICT, WITHOUT ROWID;
  INSERT INTO runs VALUES
    ('${entry.code}', '${entry.scenario}', 7, 'pass', NULL, NULL, '0123456789ab', 5, 6, 7.5, 1, '[]', '{"accuracy":1}');
  PRAGMA application_id = 1869771385; PRAGMA user_version = 1;
`;

it('a ledger of an earlier version is converted: its runs stay, without what was not known then', async () => {
  const path = join(temporaryFolder(), 'ledger.sqlite');
  const database = new DatabaseSync(path);
  database.exec(firstVersion);
  database.close();
  await withLedger(path, (ledger) => {
    const unknown = { shape: null, faultHits: {}, sometimes: {}, unexercised: [], faultKinds: {} };
    expect(ledger.find(entry)).toMatchObject({ events: 5, measures: { accuracy: 1 }, ...unknown });
    expect(ledger.record(entry)).toMatchObject({ attempts: 2, faultHits: { massacre: 2 } });
  });
});

/** The column `evidence` as version 4 writes it. */
const storedEvidence = `{
  "expectations": [{"kind":"always","name":"linearizable","isRequired":true,"runs":1,"excusedRuns":0,"because":""}],
  "shortfalls": [{"name":"the call late is made","runs":1,"because":"it was never made"}],
  "completeRuns": 1, "faultedRuns": 1, "livenessRuns": 0, "unrecoveredRuns": 1,
  "operations": {"get": {
    "before": {"answered":2,"declined":0,"open":0},
    "during": {"answered":0,"declined":1,"open":0},
    "after": {"answered":0,"declined":0,"open":3}
  }}
}`;

it('the evidence of version 4 is read, and comes back from a ledger', async () => {
  const stored = entryOfRow({ ...rowOfEntry(entry), evidence: storedEvidence });
  await withLedger(join(temporaryFolder(), 'ledger.sqlite'), (ledger) => {
    ledger.record(stored);
    expect(ledger.find(entry)?.evidence).toEqual(JSON.parse(storedEvidence));
  });
});
