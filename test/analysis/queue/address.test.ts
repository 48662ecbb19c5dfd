/** Addresses of queues: what is shown of them, and what never is. */
import { describe, expect, it } from 'vitest';
import { parseQueueAddress, withoutSecrets } from '../../../src/analysis/queue/address.ts';

const shownOf = (text: string): string => parseQueueAddress(text).shown;

describe('an address', () => {
  it('is shown without user and password', () => {
    expect(shownOf('postgres://ann:s3cret-word@db.example.org:6543/hunts')).toBe('db.example.org:6543/hunts');
    expect(shownOf('postgresql://ann@db.example.org/hunts?sslmode=require')).toBe('db.example.org:5432/hunts');
    expect(shownOf('postgres:///hunts?host=/var/run/postgresql&password=s3cret-word')).toBe(
      '/var/run/postgresql:5432/hunts',
    );
    expect(shownOf('postgres://ann:pw@%2Fvar%2Frun%2Fpostgresql/hunts')).toBe('/var/run/postgresql:5432/hunts');
    expect(shownOf('pglite:some/folder')).toBe('pglite:some/folder');
  });

  it('that cannot be read is refused without being repeated', () => {
    const wrong = [
      'mysql://ann:s3cret-word@host/db',
      'ann:s3cret-word@host',
      'postgres://ann:s3cret-word@ho st/db',
      'pglite:',
      '',
    ];
    for (const text of wrong) {
      expect(() => parseQueueAddress(text)).toThrow(/expected postgres:\/\/USER@HOST:PORT\/DATABASE or pglite:FOLDER/u);
      expect(() => parseQueueAddress(text)).not.toThrow(/s3cret/u);
    }
  });

  it('has its password taken out of messages in every spelling', () => {
    const address = parseQueueAddress('postgres://ann:p%40ss%2Fword@host/db');
    const message = 'could not use "p@ss/word"\n  nor p%40ss%2Fword';
    expect(withoutSecrets(message, address)).toBe('could not use "…" nor …');
    const inQuery = parseQueueAddress('postgres://host/db?password=p%40ss');
    expect(withoutSecrets('p@ss and p%40ss', inQuery)).toBe('… and …');
  });
});
