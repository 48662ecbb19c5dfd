/** Runs the SQL of an image as psql would, and supplies what a dump takes for granted: its roles and its database. */
import type { Backend } from './backend.ts';
import { isCopyIn, isOwnDatabase, quoteName, readName, splitStatements, type Statement } from './sql.ts';
import { refuseCollations } from './unsupported.ts';
import { encodeMessage, isError, isIdleAfter, readErrorField, request } from './wire.ts';

/** A mistake in the SQL of an image. Its message is the end of a sentence about the file. */
export class ScriptError extends Error {}

/** Supplies what a statement has missed. */
type Remedy = (backend: Backend) => void;

const connectPattern = /^\\c(?:onnect)?\s+(?:-reuse-previous=on\s+"dbname='(.*)'"|"(.*)"|([^\s;]+))/;
const remediesMax = 1_000;

/** A dump has no attributes of roles. A role that owns something may also create, as the owner of the database can. */
function createRole(backend: Backend, name: string, statements: readonly Statement[]): void {
  const isOwner = statements.some(({ text }) => {
    const index = text.search(/\b(?:to(?<=owner\sto)|authorization)\s/i);
    return index >= 0 && readName(text.slice(index).replaceAll("'", '"')) === name;
  });
  const role = quoteName(name);
  const database = quoteName(backend.databaseName);
  const grants = `grant all on database ${database} to ${role}; grant all on schema public to ${role}`;
  for (const sql of [`create role ${role} login`, ...(isOwner ? [grants] : [])]) {
    backend.run(`set local session authorization postgres; ${sql}`);
  }
}

function findRemedy(message: string, statements: readonly Statement[]): Remedy | undefined {
  const [, kind, name] = /^(role|database) "(.*)" does not exist$/s.exec(message) ?? [];
  if (name === undefined) return undefined;
  return (backend) => (kind === 'role' ? createRole(backend, name, statements) : nameDatabase(backend, name));
}

function nameDatabase(backend: Backend, name: string): void {
  const former = backend.databaseName;
  if (!isOwnDatabase(name) || name === former) return;
  if (isOwnDatabase(former)) {
    throw new ScriptError(`has two databases (${former}, ${name}): give each a role of its own`);
  }
  backend.renameDatabase(name);
}

/** Gives the error of a statement, if it has one. */
function runStatement(backend: Backend, { text, rows = '' }: Statement): Buffer | undefined {
  const connect = connectPattern.exec(text);
  if (connect !== null) {
    backend.run('discard all');
    return void nameDatabase(backend, connect[1] ?? connect[2] ?? connect[3]!);
  }
  const messages = [encodeMessage(request.query, text)];
  if (isCopyIn(text)) {
    messages.push(encodeMessage(request.copyData, Buffer.from(rows)), encodeMessage(request.copyDone));
  }
  const error = backend.send(Buffer.concat(messages)).find(isError);
  // pg_dumpall creates the superuser too.
  return error && readErrorField(error, 'M') === 'role "postgres" already exists' ? undefined : error;
}

/** Runs a script in a backend from `start`, as psql does with ON_ERROR_STOP, and returns that backend. */
export function runScript(start: () => Backend, sql: string): Backend {
  let statements = splitStatements(sql);
  // The one database stands for that which the script makes and connects to.
  if (statements.some(({ text }) => connectPattern.test(text))) {
    statements = statements.filter(({ text }) => !/^(?:(?:create|drop)\s+database|\\encoding)\b/i.test(text));
  }
  const remedies = new Map<string, Remedy>();
  let backend = start();

  for (let index = 0; index < statements.length;) {
    const { text, offset } = statements[index]!;
    const error = runStatement(backend, statements[index]!);
    if (error === undefined) {
      index += 1;
      continue;
    }

    const message = readErrorField(error, 'M');
    const remedy = findRemedy(message, statements);
    if (remedy === undefined || remedies.has(message) || remedies.size >= remediesMax) {
      refuseCollations(text);
      const line = sql.slice(0, offset + Number(readErrorField(error, 'P'))).split('\n').length;
      const advice = text.startsWith('\\') ? ' (leave out the commands of psql)' : '';
      throw new ScriptError(`fails in line ${line}: ${message}${advice}`);
    }
    remedies.set(message, remedy);
    if (isIdleAfter(backend.run(''))) remedy(backend);
    else {
      // The error has cost a transaction of the script, so all begins again.
      [backend, index] = [start(), 0];
      for (const known of remedies.values()) known(backend);
    }
  }
  if (!isIdleAfter(backend.run(''))) throw new ScriptError('ends inside a transaction: add COMMIT');
  return backend;
}
