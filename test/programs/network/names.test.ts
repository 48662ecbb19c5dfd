/** Host aliases, and faults of name look-ups. */
import { describe, expect, test } from 'vitest';
import { reportsOf, runNetwork, wordsOf } from './support.ts';

const db = `net.createServer((socket) => socket.end('db')).listen(5432);`;

/** TCP may deliver an answer in pieces, so `ask` reads to the end. */
const ask = `const ask = async (host) => (await net.connect(5432, host).toArray()).join('');`;

describe('a host alias', () => {
  const app = `${ask}
    await sleep(100);
    for (const host of ['DB.internal.', 'one.example', 'localhost', '::1', 'other.internal']) {
      report(await ask(host).catch(({ code }) => code));
    }`;
  const run = (hostAliases: object) =>
    runNetwork({ app, db }, { roles: { app: { program: './app.ts', hostAliases }, db: { program: './db.ts' } } });

  test('leads to a role or a node, from a name or a local port', async () => {
    const ran = await run({ 'db.internal': 'db', 'One.example': 'db-00', 'localhost:5432': 'db' });
    expect(wordsOf(ran, 'app-00')).toEqual(['db', 'db', 'db', 'db', 'ENOTFOUND']);
  });

  test.each([
    [{ a: 'dbb' }, 'no role or node'],
    [{ 'https://a': 'db' }, 'expected a host name'],
    [{ localhost: 'db' }, 'localhost:5432'],
    [{ 'app-00': 'db' }, 'id of a node'],
  ])('%j is refused', (aliases, message) => expect(run(aliases)).rejects.toThrow(message));
});

describe('the fault dns', () => {
  const app = `
    import dns from 'node:dns/promises';
    const tell = (name, query) => query.then(() => 'ok', ({ code }) => code).then((end) => report(name + ' ' + end));
    const cancelled = new dns.Resolver();
    tell('cancel', cancelled.resolve4('db'));
    cancelled.cancel();
    tell('local', dns.lookup('localhost'));
    tell('lookup', dns.lookup('db'));
    tell('resolve', new dns.Resolver({ timeout: 1000, tries: 2 }).resolve4('db'));`;
  const faultsOf = (dns: object, lasting = '20s') => ({
    faults: [{ id: 'names', at: '0s', for: lasting, dns: { nodes: { app: 1 }, ...dns } }],
  });

  test.each([
    [{ error: 'EAI_AGAIN' }, '1s', 'EAI_AGAIN 0', 'ESERVFAIL 0'],
    [{ error: 'ENOTFOUND', delay: '1s' }, '1s', 'ENOTFOUND 1', 'ENOTFOUND 1'],
    [{ error: 'ETIMEOUT' }, '20s', 'EAI_AGAIN 10', 'ETIMEOUT 3'],
    [{ error: 'ETIMEOUT' }, '500ms', 'ok 5', 'ok 1'],
    [{ delay: '4s' }, '20s', 'ok 4', 'ETIMEOUT 3'],
  ])('%j for %s gives lookup %s and resolve %s', async (dns, lasting, lookup, resolve) => {
    const ran = await runNetwork({ app, db }, faultsOf(dns, lasting), '30s');
    const ends = reportsOf(ran, 'app-00').map(({ what, seconds }) => `${what} ${Math.round(seconds)}`);
    expect(ends.sort()).toEqual(['cancel ECANCELLED 0', 'local ok 0', `lookup ${lookup}`, `resolve ${resolve}`]);
  });

  test('hits only if a name is looked up, even if the program crashes of it', async () => {
    const words = faultsOf({ error: 'EAI_AGAIN' }, '1s');
    expect((await runNetwork({ app: '', db }, words)).verdict).toBe('vacuous');

    const { findings, observations } = await runNetwork({ app: `await fetch('http://db');`, db }, words);
    expect(findings[0]!.message).toContain('getaddrinfo EAI_AGAIN db');
    expect(observations.map(({ kind }) => kind)).toContain('world-fault-hit');
  });

  test('is refused if it does nothing', () =>
    expect(runNetwork({ app, db }, faultsOf({}))).rejects.toThrow('does nothing'));
});

test('a name with several addresses leads to the next one if the first is silent', async () => {
  const app = `${ask} await sleep(500); report(await ask('db'));`;
  const faults = [{ id: 'off', at: '100ms', powerOff: { db: '0..0' } }];
  expect(wordsOf(await runNetwork({ app, db }, { nodes: { app: 1, db: 2 }, faults }), 'app-00')).toEqual(['db']);
});
