/** Databases that cannot serve, each refused in words that name the place and hold no password. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Client } from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseQueueAddress, QueueRefused, type PgliteAddress } from '../../../src/analysis/queue/address.ts';
import { refuseOldVersion } from '../../../src/analysis/queue/database.ts';
import { QueueLink } from '../../../src/analysis/queue/link.ts';
import { lockPgliteFolder } from '../../../src/analysis/queue/pglite-folder.ts';
import { freePort } from '../../support/ports.ts';
import { postgresMissing, postgresPassword, PostgresServer } from '../../support/postgres-server.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { code } from './queue-parts.ts';

const signal = new AbortController().signal;
const told: string[] = [];

/** The words with which an address is refused, which are checked for the password. */
async function refusalOf(address: string): Promise<string> {
  try {
    const link = await QueueLink.open({
      address,
      code,
      connectMsMax: 300,
      meanwhile: '',
      signal,
      tell: (words) => void told.push(words),
    });
    await link.close();
    return 'it serves';
  } catch (error) {
    if (!(error instanceof QueueRefused)) throw error;
    if (JSON.stringify([error.message, told]).includes(postgresPassword)) {
      throw new Error('the password was told', { cause: error });
    }
    return error.message;
  }
}

describe('a server that is none', () => {
  it('is called unverified once, however often it is tried', async () => {
    told.length = 0;
    await refusalOf(`postgres://ann:${postgresPassword}@127.0.0.1:${await freePort()}/hunts?sslmode=require`);
    expect(told.filter((line) => line.includes('is not verified'))).toEqual([expect.stringContaining('verify-full')]);
  });

  it('is refused after it was tried, by host and port', async () => {
    const server = createServer((_, response) => response.end('hello'));
    const port = await freePort();
    await new Promise<void>((settle) => server.listen(port, '127.0.0.1', settle));
    const url = `postgres://ann:${postgresPassword}@127.0.0.1:${port}/hunts`;
    expect(await refusalOf(url)).toMatch(new RegExp(`^no PostgreSQL answers at 127\\.0\\.0\\.1:${port}/hunts: `, 'u'));
    server.closeAllConnections();
    await new Promise((settle) => server.close(settle));
    expect(await refusalOf(url)).toBe(
      `no PostgreSQL answers at 127.0.0.1:${port}/hunts: connect ECONNREFUSED 127.0.0.1:${port}`,
    );
    expect(told.at(-1)).toMatch(/ECONNREFUSED.*; it is tried for 1 s\.$/u);
  });

  it.each([
    [
      { version: 'PostgreSQL 12.3 on x86', number: '120003' },
      'db:1 is PostgreSQL 12.3 on x86; a queue needs PostgreSQL 13 or later',
    ],
    [{ version: 'SomethingElse 1.0', number: 'one' }, 'db:1 answers as SomethingElse 1.0, which is not PostgreSQL'],
    [undefined, 'db:1 answers as nothing, which is not PostgreSQL'],
  ])('or is too old is known by its answer', (row, words) => {
    expect(() => refuseOldVersion(row, { shown: 'db:1' })).toThrow(words);
  });
});

describe.skipIf(postgresMissing !== undefined)('a PostgreSQL (needs PostgreSQL)', () => {
  let server: PostgresServer;
  beforeAll(async () => {
    server = await PostgresServer.start();
  });
  afterAll(() => server?.stop());

  const query = async (text: string, url = server.url()): Promise<void> => {
    const client = new Client(url);
    await client.connect();
    await client.query(text);
    await client.end();
  };

  it('without the database, or with tables of another version, is refused', async () => {
    expect(await refusalOf(server.url('not_there'))).toMatch(/\/not_there: database "not_there" does not exist$/u);
    await query('CREATE DATABASE later');
    const tables =
      'CREATE SCHEMA orrery_hunt; CREATE TABLE orrery_hunt.alarms (); CREATE TABLE orrery_hunt.version (number int)';
    await query(`${tables}; INSERT INTO orrery_hunt.version VALUES (9)`, server.url('later'));
    expect(await refusalOf(server.url('later'))).toMatch(
      / has the tables of version 9, and this Orrery has version 1$/u,
    );
  });

  it('that does not let the user make tables is refused', async () => {
    await query("CREATE ROLE guest LOGIN PASSWORD 'x'");
    await query('CREATE DATABASE closed');
    const url = server.url('closed').replace('//orrery:', '//guest:');
    const words =
      /\/closed does not allow this user to make or use the queue's tables: permission denied for database closed$/u;
    expect(await refusalOf(url)).toMatch(words);
  });
});

describe('a PGlite folder', () => {
  const addressOf = (folder: string): PgliteAddress => parseQueueAddress(`pglite:${folder}`) as PgliteAddress;

  it('serves one process at a time, and the next one when that is gone', () => {
    const folder = join(temporaryFolder(), 'queue');
    const { unlock } = lockPgliteFolder(addressOf(folder));
    const words = `is in use by process ${process.pid}, and PGlite serves one process at a time`;
    expect(() => lockPgliteFolder(addressOf(folder))).toThrow(words);
    unlock();
    lockPgliteFolder(addressOf(folder)).unlock();
    writeFileSync(join(folder, 'run.lock'), '{"pid":2147483646,"started":null}');
    lockPgliteFolder(addressOf(folder)).unlock();
  });

  it('of something else stays as it is', () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'photographs'));
    expect(() => lockPgliteFolder(addressOf(folder))).toThrow('is not a queue folder (it holds photographs)');
    writeFileSync(join(folder, 'file'), '');
    expect(() => lockPgliteFolder(addressOf(join(folder, 'file')))).toThrow('cannot be used as a folder');
  });
});
