/** Reads from a service's files what its scenario needs: database, environment and port. Nothing is executed. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseEnv } from 'node:util';
import { decodeText } from '../../../../kernel/text/text-encoding.ts';
import { isSecretName } from '../../../../programs/wire/credentials.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { readManifest } from '../init-manifest.ts';

/** A folder with a package.json. */
export interface Project {
  readonly folder: string;
  /** Paths from the folder, the shallowest first. */
  readonly files: readonly string[];
  readonly scripts: Readonly<Record<string, unknown>>;
  /** Those of its workspaces too. */
  readonly dependencies: readonly string[];
  /** All its JavaScript and TypeScript. */
  readonly code: string;
}

const filesMax = 20_000;
const codeBytesMax = 64_000_000;
const skippedFolder = /^(?:\.|(?:node_modules|dist|build|coverage|runs|scenarios|examples|e2e|_*tests?_*)$)/u;
const serverPackage = /^(?:express|fastify|koa|hono|restify|polka|@hapi\/hapi|@nestjs\/core|@adonisjs\/core)$/u;
const postgresPackage =
  /^(?:pg|postgres|pg-promise|pg-boss|slonik|graphile-worker|@prisma\/adapter-pg|.*\/postgres(?:ql)?)$/u;

/** Whether one of a project's files is larger than any that a draft reads. */
export const isTooLarge = ({ folder }: Pick<Project, 'folder'>, path: string): boolean =>
  statSync(join(folder, path)).size > codeBytesMax;

/** The text of one of a project's files. Throws `CommandRefused` for one that is too large. */
export function readText({ folder }: Pick<Project, 'folder'>, path: string): string {
  if (isTooLarge({ folder }, path)) {
    throw new CommandRefused(`${path} has over ${codeBytesMax / 1e6} MB. Move it aside, and run this command again.`);
  }
  return decodeText(readFileSync(join(folder, path))).text.replaceAll(/\r\n?/gu, '\n');
}

/** Links are not followed, and a folder that cannot be read, such as a database's volume, is passed over. */
function listFiles(folder: string): string[] {
  const files: string[] = [];
  const folders: string[] = [''];
  for (const below of folders) {
    if (files.length + folders.length > filesMax) break;
    try {
      for (const entry of readdirSync(join(folder, below), { withFileTypes: true })) {
        if (entry.isFile()) files.push(below + entry.name);
        else if (entry.isDirectory() && !skippedFolder.test(entry.name)) folders.push(`${below}${entry.name}/`);
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
    }
  }
  return files;
}

/**
 * Reads the files, scripts, dependencies and code of a project. Returns undefined for a folder without a package.json.
 */
export function readProject(folder: string): Project | undefined {
  const manifest = readManifest(folder)?.manifest;
  if (manifest === undefined) return undefined;
  const files = listFiles(folder);
  const hasWorkspaces = 'workspaces' in manifest || files.includes('pnpm-workspace.yaml');
  const dependencies = files
    .filter((path) => (hasWorkspaces ? basename(path) : path) === 'package.json')
    .flatMap((path) => Object.keys(readManifest(join(folder, dirname(path)))!.manifest.dependencies ?? {}));

  let code = '';
  for (const path of files.filter((one) => /(?<!\.(?:test|spec|min|d))\.[cm]?[jt]s$|^bin\/www$|\.prisma$/u.test(one))) {
    if (code.length + statSync(join(folder, path)).size < codeBytesMax) code += `${readText({ folder }, path)}\n`;
  }
  return { folder, files, scripts: manifest.scripts ?? {}, dependencies, code };
}

/** Whether a project serves HTTP, and was not written by `init`. */
export function isService({ scripts, dependencies, code, files }: Project): boolean {
  if (String(scripts['start']).startsWith('orrery')) return false;
  const isStartable =
    'start' in scripts || 'dev' in scripts || files.some((path) => /^(?:server|index)\.js$/u.test(path));
  return dependencies.some((name) => serverPackage.test(name)) || (isStartable && code.includes('.listen('));
}

/** Whether a project uses PostgreSQL. */
export const usesPostgres = ({ dependencies, code }: Project): boolean =>
  dependencies.some((name) => postgresPackage.test(name)) || /provider\s*=\s*"postgres/u.test(code);

const portName = /^(?:(?:APP|API|HTTP|SERVER|WEB)_)?PORT$/u;
const databaseUrl = 'postgres://app:a-test-password@postgres:5432/app';
const databaseValues: readonly (readonly [ending: RegExp, value: string])[] = [
  [/^(?:UR[LI]|DSN|CONNECTION_(?:STRING|URL))$/u, databaseUrl],
  [/^HOST(?:NAME)?$|^(?:DIALECT|TYPE)$/u, 'postgres'],
  [/^PORT$/u, '5432'],
  [/^(?:USER(?:NAME)?|NAME|DATABASE|DB)$/u, 'app'],
  [/^PASS(?:WORD)?$/u, 'a-test-password'],
];

function findDatabaseValue(name: string, example: string): string | undefined {
  if (/^postgres(?:ql)?:\/\//u.test(example)) return databaseUrl;
  const ending = /(?:^|_)(?:DB_|DATABASE_|POSTGRES(?:QL)?_|PG_?)(.+)/u.exec(name)?.[1] ?? '';
  return databaseValues.find(([pattern]) => pattern.test(ending))?.[1];
}

/** The variables of a file such as `.env.example`. A real `.env` is never read, since a scenario gets committed. */
function readExample(project: Project): Partial<Record<string, string>> {
  const texts = project.files
    .filter((path) =>
      /^\.?env\b.*\b(?:example|sample|template|dist)\b|^\.?(?:example|sample)\.env$/u.test(basename(path)),
    )
    .map((path) => readText(project, path));
  return parseEnv(texts.find((text) => text.includes('postgres')) ?? texts[0] ?? '');
}

/** Switches and counts that only end like a secret. Any text in `DISABLE_AUTH` would turn the login off. */
const settingName = /(?:^|_)(?:ENABLE|DISABLE|SKIP|BYPASS|USE|ALLOW|REQUIRE|NO|MAX|CORS)_|(?:^|_)(?:AUTH|COOKIES?)$/u;

const needsSecret = (name: string): boolean => name === 'JWT_KEY' || (isSecretName(name) && !settingName.test(name));

/** The role's variables and port. `statedPort` is that of an OpenAPI file. */
export function draftEnvironment(project: Project, statedPort?: string): { env: Record<string, string>; port: number } {
  const { code, scripts } = project;
  const example = readExample(project);
  const uses = code.matchAll(/(?:\benv\.|(?:\benv[[(]|\.get(?:OrThrow)?(?:<\w+>)?\()['"])([A-Z][A-Z\d_]+)/gu);
  const lists = Array.from(code.matchAll(/\{([^{}]{1,2000})\}\s*=\s*process\.env/gu), ([, list]) => list!);
  const used = [...Array.from(uses, ([, name]) => name!), ...(lists.join().match(/\b[A-Z][A-Z\d_]+/gu) ?? [])];
  const names = [...new Set([...Object.keys(example), ...used])].filter((name) => !/^(?:TEST|PROD)_|^PWD$/u.test(name));

  const portVariable = names.find((name) => portName.test(name));
  const ports = [
    /(?:--port|-p)[ =](?!5432\b)(\d+)/u.exec(String(scripts['start']))?.[1],
    example[portVariable ?? ''],
    /\.listen\(\s*(?:\{[^}]{0,200}port:\s*)?(\d+)/u.exec(code)?.[1],
    /\b(?:port|PORT)\)?\s*(?:=|\|\||\?\?)\s*['"]?(?!5432)(\d{4,5})/u.exec(code)?.[1],
    statedPort,
  ];
  const port = ports.map(Number).find((one) => one > 0 && one < 65_536) ?? 3000;

  const hasDatabase = usesPostgres(project);
  const env: Record<string, string> = { [portVariable ?? 'PORT']: String(port) };
  for (const name of names) {
    const given = example[name] ?? '';
    const secret = needsSecret(name) ? 'a-test-secret-with-32-characters' : '';
    const value = (hasDatabase ? findDatabaseValue(name, given) : undefined) ?? (given || secret);
    if (value !== '') env[name] ??= value;
  }
  if (hasDatabase && !Object.values(env).some((value) => value.startsWith('postgres'))) {
    Object.assign(env, { DATABASE_URL: databaseUrl, PGHOST: 'postgres', PGUSER: 'app' });
  }
  return { env, port };
}

/** Migrations that undo others: `1.down.sql`, `down/1.sql`, Postgrator's `1.undo.users.sql`, Flyway's `U1__users.sql`. */
const undoingPattern = /(?:\b|_)(?:down|undo|rollback)\.|(?:^|\/)(?:down\/|U[\d._]+__)/u;

/** How a service gets its tables. */
export interface Tables {
  /** Files of SQL for the database to begin with, in order. */
  readonly loaded: readonly string[];
  /** Files of SQL, or their folder, that the service or its script reads. */
  readonly read: readonly string[];
  /** The script that has to run before the service. */
  readonly script?: string | undefined;
}

/** The folder into which drizzle-kit writes migrations. */
function findDrizzleFolder(project: Project): string {
  const settings = project.files.find((path) => /^drizzle\.config\.\w+$/u.test(path));
  const text = settings === undefined ? '' : readText(project, settings);
  return /\bout['"]?\s*:\s*['"`](?:\.\/)?([^'"`]+?)\/?['"`]/u.exec(text)?.[1] ?? 'drizzle';
}

/** Prefers SQL to a script, which would run again at each start. */
export function findTables(project: Project): Tables {
  const { files, scripts, code } = project;
  const sql = files.filter((path) => path.endsWith('.sql') && !undoingPattern.test(path));
  const schema = sql.find((path) => /^(?:schema|structure|init|database|db|tables)\.sql$/u.test(basename(path)));
  const drizzleFolder = findDrizzleFolder(project);
  const folder = sql.some((path) => path.startsWith(`${drizzleFolder}/`))
    ? drizzleFolder
    : sql.map((path) => /^(?:.*\/)?(?:migrations?|drizzle)(?=\/)/u.exec(path)?.[0]).find(Boolean);
  const read = [schema ?? [], folder ?? []].flat();
  const script = Object.keys(scripts).find((name) =>
    /^(?:\w+[:-])?migrat(?:e|ions?)(?:[:-](?:run|up|latest|deploy))?$/u.test(name),
  );

  const isNamedInCode = read.some((path) =>
    [`${basename(path)}'`, `${basename(path)}"`].some((end) => code.includes(end)),
  );
  const hasTool = script !== undefined || (folder === drizzleFolder && !code.includes('migrationsFolder'));
  if (`${scripts['prestart']} ${scripts['start']}`.includes('migrat') || (isNamedInCode && !hasTool)) {
    return { loaded: [], read };
  }
  if (read.length === 0 || !usesPostgres(project)) return { loaded: [], read, script };

  const migrations = sql
    .filter((path) => path.startsWith(`${folder}/`))
    .sort(new Intl.Collator('en', { numeric: true }).compare);
  return { loaded: folder === undefined ? read : migrations, read: [] };
}

/** For a service without an OpenAPI file: the fixed paths that its top-level routes seem to serve. */
export function guessPaths({ code }: Project): string[] {
  const routes = code.matchAll(/\b(?:app|fastify|server)\.get\(\s*['"](\/[\w/.-]*)['"]/gu);
  const paths = [...new Set(Array.from(routes, ([, path]) => path!))];
  return paths.length > 0 ? paths : ['/'];
}
