/** Every address leads Orrery where it leads psql: to a connection with TLS, to one without, or to a refusal. */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi, type TestContext } from 'vitest';
import { parseQueueAddress, QueueRefused } from '../../../src/analysis/queue/address.ts';
import { openDatabase } from '../../../src/analysis/queue/database.ts';
import { makeCertificate, outputOf, programOrSkip } from '../../support/outside-programs.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

type Outcome = 'tls' | 'plain' | 'refused';

const modes = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
const question =
  "SELECT CASE WHEN ssl THEN 'tls' ELSE 'plain' END AS outcome FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
const opening = { connectMsMax: 0, signal: new AbortController().signal, tell: () => {} };

/** Each user but the first may come in one way only. */
const access = `local all all trust
host all orrery 127.0.0.1/32 trust
hostssl all encrypted 127.0.0.1/32 trust
hostnossl all clear 127.0.0.1/32 trust
hostssl all certified 127.0.0.1/32 cert
`;

afterEach(() => void vi.unstubAllEnvs());

async function ofOrrery(address: string): Promise<Outcome> {
  try {
    const database = await openDatabase(parseQueueAddress(address), opening);
    const { rows } = await database.run(question).finally(database.close);
    return rows[0]!['outcome'] as Outcome;
  } catch (error) {
    if (error instanceof QueueRefused) return 'refused';
    throw error;
  }
}

async function setUp(context: TestContext) {
  context.skip(postgresMissing !== undefined, postgresMissing);
  programOrSkip(context, 'openssl');
  const psql = programOrSkip(context, 'psql');
  const home = temporaryFolder();
  for (const name of Object.keys(process.env)) if (name.startsWith('PG')) vi.stubEnv(name, undefined);
  vi.stubEnv('HOME', home);
  for (const root of ['root', 'other']) makeCertificate(home, root, { subject: root });
  const server = await PostgresServer.start();
  onTestFinished(() => server.stop());
  outputOf(psql, ['-X', server.url(), '-c', 'CREATE USER encrypted; CREATE USER clear; CREATE USER certified']);
  const text = (name: string): string => readFileSync(join(home, name), 'utf8');
  return {
    home,
    server,
    address: (query: string, user = 'orrery'): string => `${server.url().replace('//orrery:', `//${user}:`)}?${query}`,
    /** Restarts the server with a new certificate. */
    serve: (about: Parameters<typeof makeCertificate>[2]): Promise<void> => {
      makeCertificate(home, 'server', about);
      const files = {
        'server.crt': text('server.crt'),
        'server.key': text('server.key'),
        'root.crt': text('root.crt'),
      };
      return server.restartWith({
        ...files,
        'pg_hba.conf': access,
        'postgresql.auto.conf': "ssl = on\nssl_ca_file = 'root.crt'\n",
      });
    },
    /** The outcomes of addresses, which must be those of psql. */
    agreed: async (...addresses: string[]): Promise<string> => {
      const outcomes: Outcome[] = [];
      for (const address of addresses) {
        const { stdout } = spawnSync(psql, ['-XAtw', address, '-c', question], { encoding: 'utf8', env: process.env });
        outcomes.push(await ofOrrery(address));
        expect(outcomes.at(-1), address).toBe(stdout.trim() || 'refused');
      }
      return outcomes.join(' ');
    },
  };
}

it('every sslmode means what it means to psql', async (context) => {
  const { home, address, serve, agreed } = await setUp(context);
  const inEveryMode = (query = '', user?: string) =>
    agreed(...modes.map((mode) => address(`sslmode=${mode}${query}`, user)));
  const rootIs = (name: string): string => `&sslrootcert=${join(home, name)}`;
  expect(await inEveryMode(rootIs('root.crt'))).toBe('plain plain plain refused refused refused');

  await serve({ subject: 'self-signed' });
  expect(await inEveryMode()).toBe('plain plain tls tls refused refused');
  expect(await inEveryMode(rootIs('server.crt'))).toBe('plain plain tls tls tls refused');
  expect(await inEveryMode('', 'encrypted')).toBe('refused tls tls tls refused refused');
  expect(await inEveryMode('', 'clear')).toBe('plain plain plain refused refused refused');

  await serve({ subject: 'database', names: 'IP:127.0.0.1', signer: 'root' });
  expect(await inEveryMode(rootIs('root.crt'))).toBe('plain plain tls tls tls tls');
  expect(await inEveryMode(rootIs('other.crt'))).toBe('plain plain plain refused refused refused');
  expect(await inEveryMode(rootIs('absent.crt'))).toBe('plain plain tls tls refused refused');

  const full = address(`sslmode=verify-full${rootIs('root.crt')}`);
  await serve({ subject: '127.0.0.1', signer: 'root' });
  expect(await agreed(full)).toBe('tls');
  await serve({ subject: '127.0.0.1', names: 'IP:127.0.0.2', signer: 'root' });
  expect(await agreed(full)).toBe('refused');
  await expect(openDatabase(parseQueueAddress(full), opening)).rejects.toThrow(
    /the certificate of .* is not trusted: .*sslrootcert/u,
  );
});

it('variables, files in the home folder, revocations and certificates of clients mean what they mean to psql', async (context) => {
  const { home, server, address, serve, agreed } = await setUp(context);
  await serve({ subject: 'database', names: 'IP:127.0.0.1', signer: 'root' });
  expect(await agreed(address(''), address('ssl=true', 'clear'), address('sslmode=requir'))).toBe(
    'tls refused refused',
  );
  expect(await agreed(address(`sslmode=verify-full&host=${server.socketFolder}`))).toBe('plain');
  expect(await agreed(address('sslmode=require&channel_binding=require'))).toBe('refused');

  vi.stubEnv('PGSSLMODE', 'verify-full');
  expect(await agreed(address(''), address('sslmode=disable'))).toBe('refused plain');
  vi.stubEnv('PGSSLROOTCERT', join(home, 'root.crt'));
  expect(await agreed(address(''), address(`sslrootcert=${join(home, 'other.crt')}`))).toBe('tls refused');

  makeCertificate(home, 'client', { subject: 'certified', signer: 'root' });
  const certified = address(`sslcert=${join(home, 'client.crt')}&sslkey=${join(home, 'client.key')}`, 'certified');
  outputOf('openssl', ['pkey', '-in', 'client.key', '-aes256', '-passout', 'pass:a+b', '-out', 'locked.key'], {
    cwd: home,
  });
  const locked = ['a+b', 'wrong'].map(
    (password) => `${certified.replace('client.key', 'locked.key')}&sslpassword=${password}`,
  );
  expect(await agreed(address('', 'certified'), certified, ...locked)).toBe('refused tls tls refused');
  chmodSync(join(home, 'client.key'), 0o644);
  expect(await agreed(certified)).toBe('refused');

  vi.stubEnv('PGSSLROOTCERT', undefined);
  mkdirSync(join(home, '.postgresql'));
  cpSync(join(home, 'root.crt'), join(home, '.postgresql', 'root.crt'));
  expect(await agreed(address(''))).toBe('tls');
  writeFileSync(join(home, 'index'), '');
  writeFileSync(
    join(home, 'ca.conf'),
    '[ca]\ndefault_ca = own\n[own]\ndatabase = index\ndefault_md = sha256\ndefault_crl_days = 2\n',
  );
  const authority = ['ca', '-config', 'ca.conf', '-cert', 'root.crt', '-keyfile', 'root.key'];
  for (const words of [
    ['-revoke', 'server.crt'],
    ['-gencrl', '-out', '.postgresql/root.crl'],
  ]) {
    outputOf('openssl', [...authority, ...words], { cwd: home });
  }
  expect(await agreed(address(''))).toBe('refused');
});

it('an open queue takes up TLS when its server restarts with it', async (context) => {
  const { server, serve } = await setUp(context);
  const database = await openDatabase(parseQueueAddress(server.url()), opening);
  onTestFinished(database.close);
  expect((await database.run(question)).rows).toEqual([{ outcome: 'plain' }]);
  await serve({ subject: 'self-signed' });
  expect((await database.run(question)).rows).toEqual([{ outcome: 'tls' }]);
});
