/** Traces hold what PostgreSQL writes, even the padding in its log. So stored runs replay only if all of that stays. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { encode } from '../../../src/kernel/codec.ts';
import type { ChangeFile } from '../../../src/programs/postgres/change-file.ts';
import { Database } from '../../../src/programs/postgres/database.ts';
import { findImage } from '../../../src/programs/postgres/image.ts';
import type { FileChange } from '../../../src/programs/postgres/memory-files.ts';
import { Session } from '../../../src/programs/postgres/session.ts';
import { encodeMessage, request } from '../../../src/programs/postgres/wire.ts';

const ignore = (): void => {};

test('before draws: 5, PostgreSQL writes the bytes that it wrote in 0.2.0', () => {
  const written = createHash('sha256');
  let nowUs = 1_893_456_000_000_000;
  const randomBytes = (count: number): Uint8Array => new Uint8Array(count).fill(7);
  const world = { interleaves: false, wallUs: () => nowUs++, randomBytes, print: ignore, advise: ignore };
  const changed = (change: FileChange): void => void written.update(encode(change));
  const file = { saved: [], changed, hasRoom: () => true, requestSync: ignore, save: ignore };
  const database = new Database(world, { image: findImage(''), sql: '' }, file as unknown as ChangeFile);

  const sessions = [new Session(100), new Session(101)];
  const queries = [
    'create table t (id serial primary key, at timestamptz default now())',
    `set app.tenant = 'x'; listen news; create temp table scratch ()`,
    'select pg_advisory_xact_lock(1); insert into t default values',
    'do $$begin create extension pgcrypto; alter table t add note text; end$$',
  ];
  for (const [index, query] of queries.entries()) {
    for (const sql of ['begin', query, 'commit']) {
      database.run(sessions[index % 2]!, [encodeMessage(request.query, sql)], 0, true);
    }
  }
  expect(written.digest('hex')).toBe('afb5df8caa6658e349e518b23287c67efec7b6a4a0bc14c16c98204a4e5ff9a0');
});
