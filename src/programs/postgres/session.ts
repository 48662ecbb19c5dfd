/** What a real backend would remember of its connection, and how messages change that. */
import type { Backend } from './backend.ts';
import { isCopyIn, quoteText, readName, splitStatements } from './sql.ts';
import { Transaction, type Lock } from './transaction.ts';
import { Unsupported } from './unsupported.ts';
import { encodeMessage, headerBytes, isError, readTexts, reply, request, typeOf } from './wire.ts';

/** Settings that are restored last, because they may take away the right to set others. */
const identitySettings = ['session_authorization', 'role'];
const changedSettings = `select name, setting from pg_catalog.pg_settings
  where source = 'session' and name not like 'transaction%'`;

/** The prepared statement that a message names. */
function statementNamedBy(message: Buffer): string | undefined {
  const type = typeOf(message);
  if (type === request.parse) return readTexts(message)[0];
  if (type === request.bind) return readTexts(message)[1];
  const isOfStatement = message.toString('utf8', headerBytes, headerBytes + 1) === 'S';
  return (type === request.describe || type === request.close) && isOfStatement ? readTexts(message, 1)[0] : undefined;
}

/** The prepared statements that a backend has of a session. */
export interface Loaded {
  readonly statements: Map<string, Buffer>;
  /** Whether the session has been in this backend before. */
  hasEntered: boolean;
}

/** What has to be restored to undo a batch. */
export type SessionState = Pick<Session, 'statements' | 'locks' | 'transaction'>;

/** The state of one connection, which `enter` puts into the shared backend. */
export class Session {
  readonly processId: number;
  database = '';
  /** The Parse message, or the query with PREPARE, of each prepared statement. */
  statements = new Map<string, Buffer>();
  /** The channels of LISTEN. */
  channels = new Set<string>();
  /** Each advisory lock of the session, once for each time that it was taken. */
  locks: Lock[] = [];
  transaction = new Transaction();
  /** Set while it waits for a lock. */
  listBlockers: (() => Session[]) | undefined;
  /** The names with a dot that it has ever set, such as `app.tenant`. */
  readonly customNames = new Set<string>();
  #user = '';
  /** The settings of the login, and then also those of ALTER DATABASE and ALTER ROLE. */
  #defaults = new Map<string, string>();
  #settings: Map<string, string> | undefined;
  /** The statements that the backend has at present. */
  #loaded = new Map<string, Buffer>();
  /** The SQL of each portal. */
  readonly #portals = new Map<string, string>();

  constructor(processId: number) {
    this.processId = processId;
  }

  saveState(): SessionState {
    return { statements: new Map(this.statements), locks: [...this.locks], transaction: this.transaction.copy() };
  }

  /** A session that can repeat what this one did after a state, without changing this one. */
  makeDouble({ statements, transaction }: SessionState): Session {
    const double = new Session(this.processId);
    double.#settings = this.#settings;
    return Object.assign(double, { statements: new Map(statements), transaction: transaction.copy() });
  }

  knowsSetting(name: string): boolean {
    return this.customNames.has(name) || this.#settings?.has(name) === true;
  }

  /** Any simple query drops the unnamed statement from the backend. */
  forgetUnnamedStatement(): void {
    this.#loaded.delete('');
  }

  takeLoginParameter(name: string, value: string): void {
    if (name === 'user') this.#user = value;
    else if (name === 'database') this.database = value;
    else if (name === 'replication') throw new Unsupported('replication', 'poll a table, or use LISTEN');
    else if (name === 'options') {
      for (const [, key, text] of value.matchAll(/(?:-c\s*|--)([\w.-]+)=((?:\\.|\S)*)/gu)) {
        this.#defaults.set(key!.replaceAll('-', '_').toLowerCase(), text!.replaceAll(/\\(.)/gu, '$1'));
      }
    } else this.#defaults.set(name.toLowerCase(), value);
  }

  /** A user who is no role of the database acts as the superuser. */
  #readDefaults(backend: Backend): Map<string, string> {
    const fromUserRow = `from pg_catalog.pg_roles where rolname = ${quoteText(this.#user)}`;
    const rows = backend.select(`select 'session_authorization=' || rolname ${fromUserRow};
      select unnest(setconfig) from pg_catalog.pg_db_role_setting
      where setrole = 0 or setrole = (select oid ${fromUserRow}) order by setrole`);
    const stored = rows
      .map(([row]) => row!.split(/=(.*)/su))
      .map(([name, value]) => [name!.toLowerCase(), value!] as const);
    this.#defaults = new Map([...stored, ...this.#defaults]);
    return this.#defaults;
  }

  /** Makes an idle backend that of this session. Gives the error of a setting that it refuses. */
  enter(backend: Backend, loaded?: Loaded): Buffer | undefined {
    const resets = ['set session authorization postgres; reset role; reset all'];
    if (loaded?.hasEntered !== true) resets.push('deallocate all');
    if (loaded?.hasEntered === false) resets.push('close all; discard sequences');
    backend.run(resets.join('; '));
    if (loaded !== undefined) loaded.hasEntered = true;
    this.#loaded = loaded?.statements ?? new Map();
    this.forgetUnnamedStatement();
    // An undone batch, or one in another backend, leaves statements that the session does not have.
    for (const [name, message] of this.#loaded) {
      if (this.statements.get(name) === message) continue;
      backend.send(encodeMessage(request.close, `S${name}`));
      this.#loaded.delete(name);
    }

    this.#settings ??= this.#readDefaults(backend);
    const calls = [...this.#settings]
      .sort(([a], [b]) => identitySettings.indexOf(a) - identitySettings.indexOf(b))
      .map(([name, value]) => `pg_catalog.set_config(${quoteText(name)}, ${quoteText(value)}, false)`);
    const error = calls.length === 0 ? undefined : backend.run(`select ${calls.join()}`).find(isError);

    for (const [name, message] of this.statements) {
      if (typeOf(message) === request.query) this.#prepareAgain(backend, name);
    }
    return error;
  }

  /** Remembers the settings of an idle backend. pg_settings lacks those with a dot, so `customNames` are tried. */
  saveSettings(backend: Backend, customNames: Iterable<string>): void {
    const unlisted = [...customNames, ...this.customNames, ...identitySettings].map((name) => [
      name,
      backend.readSetting(name),
    ]);
    const isSet = ([name, value]: string[]): boolean => value !== (name === identitySettings[0] ? 'postgres' : '');
    this.#settings = new Map(this.#defaults);
    for (const [name, value] of [...backend.select(changedSettings), ...unlisted.filter(isSet)]) {
      this.#settings.set(name!.toLowerCase(), value!);
    }
  }

  /** The SQL that a Query, Parse or Bind message concerns. */
  sqlOf(message: Buffer): string {
    const type = typeOf(message);
    if (type === request.query) return readTexts(message)[0]!;
    if (type === request.parse) return readTexts(message)[1] ?? '';
    const name = type === request.bind ? statementNamedBy(message) : undefined;
    const statement = name === undefined ? undefined : this.statements.get(name);
    return statement === undefined ? '' : this.sqlOf(statement);
  }

  /** Prepares a statement that the backend has lost to another session, and gives the errors of that. */
  #prepareAgain(backend: Backend, name: string): Buffer[] {
    const message = this.statements.get(name);
    if (message === undefined || this.#loaded.has(name)) return [];
    const replies = backend.send(message);
    if (replies.length > 0 && !replies.some(isError)) this.#loaded.set(name, message);
    return replies.filter(isError);
  }

  /** Gives the replies to a message of the client. The session must have entered the backend. */
  send(backend: Backend, message: Buffer): Buffer[] {
    const type = typeOf(message);
    if (type === request.query) this.statements.delete('');
    if (type === request.query) return this.#execute(backend, message, this.sqlOf(message));
    if (type === request.execute) {
      return this.#execute(backend, message, this.#portals.get(readTexts(message)[0]!) ?? '');
    }
    if (type === request.bind) this.#portals.set(readTexts(message)[0]!, this.sqlOf(message));

    const name = statementNamedBy(message);
    if (name === undefined) return backend.send(message);
    if (type === request.close || (type === request.parse && name === '')) this.statements.delete(name);
    const replies = [...this.#prepareAgain(backend, name), ...backend.send(message)];
    if (replies.some((one) => typeOf(one) === reply.parsed)) this.#remember(name, message);
    return replies;
  }

  #remember(name: string, message: Buffer): void {
    this.statements.set(name, message);
    this.#loaded.set(name, message);
  }

  #execute(backend: Backend, message: Buffer, sql: string): Buffer[] {
    const texts = splitStatements(sql).map(({ text }) => text);
    if (texts.filter(isCopyIn).length > (typeOf(message) === request.query ? 1 : 0)) {
      throw new Unsupported('this form of COPY FROM STDIN', 'send each COPY as a simple query of its own');
    }
    for (const text of texts) if (/^(?:deallocate|execute)\b/iu.test(text)) this.#prepareAgain(backend, readName(text));

    const replies = backend.send(message);
    const tags = replies.filter((one) => typeOf(one) === reply.complete).map((one) => readTexts(one)[0]!);
    for (const [index, tag] of tags.entries()) this.#follow(tag, texts[index] ?? '');
    return replies;
  }

  /** Follows a statement that has succeeded, by the tag of its CommandComplete. */
  #follow(tag: string, text: string): void {
    const name = readName(text);
    if (tag === 'PREPARE') this.#remember(name, encodeMessage(request.query, text));
    if (tag === 'DEALLOCATE') this.statements.delete(name);
    if (tag === 'DEALLOCATE ALL' || tag === 'DISCARD ALL') this.statements.clear();
    if (tag === 'DISCARD ALL') this.locks = [];
  }

  /** Releases the locks of the transaction. After an error, that happens before the client's ROLLBACK. */
  endTransaction(isCommitted: boolean): void {
    const committedListens = isCommitted ? this.transaction.listens : [];
    for (const { text } of committedListens) {
      const name = /^discard/i.test(text) ? '' : readName(text);
      if (name === '') this.channels.clear();
      else if (/^listen/i.test(text)) this.channels.add(name);
      else this.channels.delete(name);
    }
    this.transaction = new Transaction();
  }

  /** Notes that no transaction is open any more. */
  becomeIdle(isCommitted = false): void {
    this.endTransaction(isCommitted);
    this.#portals.clear();
  }
}
