/** Settings of TLS that psql 15 does not know, and what the driver is given. */
import { Client } from 'pg';
import { expect, it } from 'vitest';
import { connectTimeoutMsOf, parseQueueAddress, type PostgresAddress } from '../../../src/analysis/queue/address.ts';
import { tlsPlanOf } from '../../../src/analysis/queue/tls-plan.ts';

const planOf = (query: string) =>
  tlsPlanOf(parseQueueAddress(`postgres://ann:p%40ss@db/hunts?${query}`) as PostgresAddress, { HOME: '/no/such/home' });

it('leaves the other parameters to the driver as they were written', () => {
  expect(planOf('options=-c%20a%3Db&sslmode=disable&x=1').connectionString).toBe(
    'postgres://ann:p%40ss@db/hunts?options=-c%20a%3Db&x=1',
  );
});

it.each(['sslrootcert=system', 'sslmode=verify-full', 'sslmode=require&channel_binding=require'])(
  '%s trusts the public authorities, and checks the name',
  (query) => {
    const [attempt, ...others] = planOf(query).attempts;
    expect([attempt, others]).toEqual([{ rejectUnauthorized: true, checkServerIdentity: expect.any(Function) }, []]);
  },
);

it("reads the driver's own words, which addresses for earlier releases have", () => {
  for (const query of ['sslmode=no-verify', 'ssl=1']) {
    expect(planOf(query).attempts).toEqual([{ rejectUnauthorized: false }]);
  }
  expect(planOf('ssl=0').attempts).toEqual([false]);
});

it.each([
  ['sslrootcert=system&sslmode=require', 'sslrootcert=system needs sslmode=verify-full'],
  ['sslnegotiation=direct', 'sslnegotiation=direct needs sslmode=require'],
  ['sslcrldir=/etc/revoked', 'sslcrldir, which is not supported'],
  ['sslmode=verify-ca', '/no/such/home/.postgresql/root.crt does not exist'],
])('refuses %s', (query, words) => {
  expect(() => planOf(query)).toThrow(words);
});

it('warns where TLS is demanded and any certificate passes', () => {
  for (const query of ['sslmode=require', 'ssl=true', 'ssl=1']) expect(planOf(query).warning).toContain('verify-full');
  const withRoots = `sslmode=require&sslrootcert=${import.meta.filename}`;
  for (const query of ['', 'sslmode=verify-full', 'sslmode=no-verify', 'ssl=true&host=/run', withRoots]) {
    expect(planOf(query).warning, query).toBeUndefined();
  }
});

it("reads libpq's login without a host, and its connect_timeout", () => {
  const address = parseQueueAddress(
    'postgresql://ann:p%40s+s@/hunts?host=/no/socket&connect_timeout=20',
  ) as PostgresAddress;
  const { user, password, host, database } = new Client(tlsPlanOf(address, {}).connectionString);
  expect([user, password, host, database]).toEqual(['ann', 'p@s+s', '/no/socket', 'hunts']);
  expect(address.secrets).toContain('p@s+s');
  expect(connectTimeoutMsOf(address, '3')).toBe(20_000);
});

it('names several hosts as the problem, and allows other commas', () => {
  expect(() => parseQueueAddress('postgres://ann@a:1,b:2/hunts')).toThrow('several hosts');
  expect(parseQueueAddress('postgres://ann:a,b@db/hunts?options=a,b').shown).toBe('db:5432/hunts');
});
