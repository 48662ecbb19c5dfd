/**
 * Where a queue is: `postgres://…` on a server, or `pglite:FOLDER` in a folder of this machine.
 *
 * The address of a server may hold a password. It is kept apart from what is shown, and
 * `withoutSecrets` removes it from a driver's messages. Nothing is opened here.
 */
import { resolve } from 'node:path';
import { decodePercents } from '../../kernel/text/text-encoding.ts';

export type QueueAddress = PostgresAddress | PgliteAddress;

export interface PostgresAddress {
  readonly kind: 'postgres';
  /** For the driver only: it may hold the password. */
  readonly connectionString: string;
  /** `db.example.org:5432/orrery`: no user, no password. */
  readonly shown: string;
  /** Secrets that must never be printed, in every encoding that a message could contain. */
  readonly secrets: readonly string[];
}

export interface PgliteAddress {
  readonly kind: 'pglite';
  /** Absolute. */
  readonly folder: string;
  readonly shown: string;
  readonly secrets: readonly [];
}

/** The queue cannot be used. The message contains no password. */
export class QueueRefused extends Error {
  static override readonly name = 'QueueRefused';
  override readonly name = 'QueueRefused';
}

/** The port of PostgreSQL where an address names none (IANA service name "postgresql"). */
const portDefault = '5432';

const forms = 'expected postgres://USER@HOST:PORT/DATABASE or pglite:FOLDER';

/** Reads an address. Throws `QueueRefused`, whose message quotes no part of an invalid address. */
export function parseQueueAddress(text: string): QueueAddress {
  if (text.startsWith('pglite:')) return pgliteAddress(text.slice('pglite:'.length));
  if (!/^postgres(?:ql)?:\/\//u.test(text)) {
    throw new QueueRefused(`the queue's address has an unsupported form: ${forms}`);
  }
  if (/^[^/]*\/\/(?:[^/?]*@)?[^/?@]*,[^/?@]*(?:[/?][^@]*)?$/u.test(text)) {
    throw new QueueRefused("the queue's address names several hosts, which is not supported: name the primary server");
  }
  const connectionString = withLoginInQuery(text);
  let url: URL;
  try {
    url = new URL(connectionString);
  } catch {
    const hint = 'in a user or password, write the characters / ? # @ : % percent-encoded';
    throw new QueueRefused(`the queue's address cannot be read: ${forms}; ${hint}`);
  }
  const inQuery = ['password', 'sslpassword'].flatMap((name) => url.searchParams.getAll(name));
  const spellings = [
    url.password,
    decodePercents(url.password),
    ...inQuery.flatMap((secret) => [secret, encodeURIComponent(secret)]),
  ];
  const host = decodePercents(url.hostname) || url.searchParams.get('host') || 'localhost';
  const port = url.port || url.searchParams.get('port') || portDefault;
  const database = decodePercents(url.pathname.slice(1));
  return {
    kind: 'postgres',
    connectionString,
    // A path is the folder of a Unix socket, where a port is only a part of the file's name.
    shown: `${host}:${port}${database === '' ? '' : `/${database}`}`,
    secrets: [...new Set(spellings)].filter((secret) => secret !== ''),
  };
}

/** libpq allows a login without a host, as in `postgres://ann@/hunts?host=/run/postgresql`, and a URL does not. */
function withLoginInQuery(text: string): string {
  const match = /^\w+:\/\/([^:/?@]*)(?::([^/?@]*))?@(\/[^?@]*)(?:\?(.*))?$/u.exec(text);
  if (match === null) return text;
  const [, user, password, path, query] = match;
  const login = Object.entries({ user, password }).flatMap(([name, value]) =>
    value ? [`${name}=${encodeURIComponent(decodePercents(value))}`] : [],
  );
  return `postgres://${path}?${[...login, ...(query ? [query] : [])].join('&')}`;
}

/** `connect_timeout` or its variable. As in libpq, 0 is no limit. NaN if it is no number. */
export function connectTimeoutMsOf({ connectionString }: PostgresAddress, variable?: string): number | undefined {
  const seconds = new URL(connectionString).searchParams.get('connect_timeout') ?? variable;
  return seconds ? Math.min(Math.max(0, Number(seconds)), 86_400) * 1_000 : undefined;
}

function pgliteAddress(path: string): PgliteAddress {
  if (path === '') throw new QueueRefused(`the queue's address names no folder: ${forms}`);
  return { kind: 'pglite', folder: resolve(path), shown: `pglite:${path}`, secrets: [] };
}

/** A shorter secret is not revealed by occurring in a sentence, and redacting it would only garble the message. */
const secretLettersMin = 3;

/** A message on one line, with every spelling of a password taken out. */
export function withoutSecrets(message: string, { secrets }: Pick<QueueAddress, 'secrets'>): string {
  let text = message.replaceAll(/\s+/gu, ' ').trim();
  for (const secret of secrets) if (secret.length >= secretLettersMin) text = text.replaceAll(secret, '…');
  return text;
}
