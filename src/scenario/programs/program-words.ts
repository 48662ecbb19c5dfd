/** The schema and the checks of an entry under `roles` that names an ordinary Node program. */
import * as Schema from 'effect/Schema';
import { httpWords, mistakesOfHttp } from '../../authoring/protocols/http-calls.ts';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { dimensions, readQuantity } from '../../kernel/text/units.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import {
  emptyPostgres,
  isPostgresFile,
  placeholdersOf,
  resemblesPlaceholder,
} from '../../kernel/user-code/program-placeholders.ts';
import { nearestWord } from '../nearest-word.ts';
import type { KeyPath, Problem } from '../problems.ts';
import { withChange } from '../text/overrides.ts';
import { decodeStrictly, type SchemaProblem } from '../text/schema-problems.ts';
import { nodeAt, placeOf, plainValue, type SourceNode } from '../text/source.ts';

const optional = Schema.optionalKey;
const Text = Schema.Union([Schema.String, Schema.Finite, Schema.Boolean]);
const placeholders = '`{node}` is the id of the node and `{index}` its number; `{nodes.ROLE}` lists the ids of a role';

/** Whether a text is at most `endsMax` rising durations of 1 ms or more, joined by `..`. */
function isDurations(text: string, endsMax: number): boolean {
  const endsUs = text.split('..').map((end) => readQuantity(end, dimensions.duration) ?? 0);
  return endsUs.length <= endsMax && endsUs.every((us, index) => us >= (endsUs[index - 1] ?? 1_000));
}

/** The options of a program are stored as they were written, so their durations stay texts. */
const durations = (endsMax: number, expected: string) =>
  Schema.String.annotate({ expected }).check(Schema.makeFilter((text) => isDurations(text, endsMax), { expected }));

const Policy = Schema.Literals(['no', 'on-failure', 'always', 'unless-stopped']).annotate({ title: 'restart policy' });
const Restart = Schema.Struct({
  policy: described(Policy, 'After which exits it is restarted.'),
  backOff: described(
    optional(durations(2, 'a duration of at least 1ms, or a rising range such as 100ms..10s')),
    'The wait before a restart, which doubles within this range; 100ms..10s by default.',
  ),
  crashLoopAfter: described(
    optional(durations(1, 'a duration such as 30s')),
    'How long it may keep failing while no fault is in force; 30s by default.',
  ),
});

export const programWords = Schema.Struct({
  program: described(
    Schema.String,
    "The first file of the program, a package's command, or the folder of a project with a start script. " +
      'A file of SQL, a pattern such as `./migrations/*.sql`, or `orrery:postgres`, gives PostgreSQL.',
  ),
  start: described(
    optional(Schema.String),
    "For a project's folder: the command in place of `npm start`, such as `npm run migrate && npm run dev`.",
  ),
  args: described(
    optional(Schema.Array(Text)),
    `Its arguments. ${placeholders}, and \`{others.ROLE}\` those of the other nodes.`,
  ),
  env: described(
    optional(Schema.Record(Schema.String, Text)),
    'Its environment variables, with the same placeholders.',
  ),
  files: described(
    optional(Schema.Array(Schema.String)),
    'Files and folders that it reads, by their paths from the folder of its package.json.',
  ),
  http: described(optional(httpWords), 'Operations that `operate` and `workload` call by HTTP.'),
  restart: described(optional(Schema.Union([Policy, Restart])), 'Restarts it when it ends, as a supervisor would.'),
  hostAliases: described(
    optional(Schema.Record(Schema.String, Schema.String)),
    'Host names that it uses, each with the role or node that answers. `localhost:PORT` forwards that port.',
  ),
  properties: described(optional(Schema.String), 'The path of a module that exports expectations of its observations.'),
  kinds: described(
    optional(Schema.Array(Schema.String)),
    'Kinds of observations that it puts together, so that its code does not show them.',
  ),
});

export type DecodedProgram = typeof programWords.Type;

/** The entries under `roles` that are no paths, by name. */
function programsIn(root: SourceNode): (readonly [string, SourceNode])[] {
  const listed = nodeAt(root, ['roles']);
  const entries = listed?.kind === 'map' ? [...listed.entries] : [];
  return entries.flatMap(([name, { node }]) => (node.kind === 'map' ? [[name, node] as const] : []));
}

/** The arguments and variables of a program, each with its path in the program's words. */
function textsIn(program: SourceNode): (readonly [KeyPath, SourceNode])[] {
  const args = nodeAt(program, ['args']);
  const env = nodeAt(program, ['env']);
  return [
    ...(args?.kind === 'list' ? args.items.map((node, index) => [['args', index], node] as const) : []),
    ...(env?.kind === 'map' ? [...env.entries].map(([key, { node }]) => [['env', key], node] as const) : []),
  ];
}

function mapSourceParts(node: SourceNode, change: (part: SourceNode) => SourceNode): SourceNode {
  if (node.kind === 'scalar') return change(node);
  if (node.kind === 'list') return { ...node, items: node.items.map((item) => mapSourceParts(item, change)) };
  const entries = [...node.entries].map(
    ([key, entry]) => [key, { ...entry, node: mapSourceParts(entry.node, change) }] as const,
  );
  return { ...node, entries: new Map(entries) };
}

/** The tree in which arguments and variables are texts as they were written: `1.10` and `007` lose no digit. */
export function withProgramTexts(root: SourceNode): SourceNode {
  const texts = new Set(programsIn(root).flatMap(([, program]) => textsIn(program).map(([, node]) => node)));
  if (texts.size === 0) return root;
  return mapSourceParts(root, (node) => {
    if (!texts.has(node) || node.kind !== 'scalar' || node.value === null) return node;
    return { kind: 'scalar', at: node.at, value: node.written ?? String(node.value) };
  });
}

function wrongWithPlaceholder(name: string, roles: readonly string[]): Omit<SchemaProblem, 'path'> | undefined {
  const known = placeholdersOf(roles);
  if (known.includes(name) || !resemblesPlaceholder(name, roles)) return undefined;
  const nearest = nearestWord(name, known);
  const message = `unknown placeholder {${name}} (write {{${name}}} for that text)`;
  return { message, ...(nearest !== undefined && { nearest: `{${nearest}}` }) };
}

function wrongWithText(path: KeyPath, node: SourceNode, roles: readonly string[]): SchemaProblem[] {
  if (node.kind !== 'scalar') return [{ path, message: `expected a text: put ${node.written ?? 'it'} in quotes` }];
  if (node.value === null) return [{ path, message: "has no value: write '' for an empty one" }];
  const names = Array.from(String(node.value).matchAll(/(?<!\{)\{([\w.-]+)\}/gu), ([, name]) => name!);
  return names.flatMap((name) => wrongWithPlaceholder(name, roles) ?? []).map((wrong) => ({ path, ...wrong }));
}

function wrongWithAlias(alias: string, target: string, roles: readonly string[]): SchemaProblem[] {
  const path = ['hostAliases', alias];
  const isName = /^(?!localhost$|[\d.]+$)[\w-]+(?:\.[\w-]+)*$/iu.test(alias);
  const port = Number(/^localhost:([1-9]\d*)$/u.exec(alias)?.[1] ?? Infinity);
  if (!isName && port > 65_535) {
    return [{ path, message: 'expected a host name such as db.internal, or a local port such as localhost:5432' }];
  }
  if (roles.includes(parseNodeId(alias)?.role ?? '')) return [{ path, message: 'is the id of a node already' }];
  if (roles.includes(target) || roles.includes(parseNodeId(target)?.role ?? '')) return [];

  const nearest = nearestWord(target, roles);
  return [
    { path, message: `"${target}" is no role or node of this scenario`, ...(nearest !== undefined && { nearest }) },
  ];
}

function wrongWithPostgres(words: DecodedProgram): SchemaProblem[] {
  const message =
    'has no effect on PostgreSQL, which takes any user and password, and restarts by itself: leave it out';
  return Object.keys(words).flatMap((key) => (key === 'program' ? [] : [{ path: [key], message }]));
}

/** Gives nodes named `postgres` their role, if they stand beside a program and have none. */
export function withBuiltInServerRoles(root: SourceNode, given: ReadonlySet<string>): SourceNode {
  const nodes = nodeAt(root, ['nodes', 'postgres']);
  const hasRole = given.has('postgres') || nodeAt(root, ['roles', 'postgres']) !== undefined;
  if (nodes === undefined || hasRole || programsIn(root).length === 0) return root;

  const value: SourceNode = { kind: 'scalar', at: nodes.at, value: emptyPostgres };
  const changed = withChange(root, { path: ['roles', 'postgres', 'program'], value });
  return changed.kind === 'refused' ? root : changed.root;
}

function wrongWithProgram(program: SourceNode, roles: readonly string[]): readonly SchemaProblem[] {
  const textProblems = textsIn(program).flatMap(([path, node]) => wrongWithText(path, node, roles));
  if (textProblems.length > 0) return textProblems;
  const decoded = decodeStrictly(programWords, plainValue(program));
  if (decoded.kind === 'refused') return decoded.problems;
  const { properties, http, hostAliases = {} } = decoded.value as DecodedProgram;
  const aliasProblems = Object.entries(hostAliases).flatMap(([alias, target]) => wrongWithAlias(alias, target, roles));
  if (aliasProblems.length > 0) return aliasProblems;
  if (isPostgresFile((decoded.value as DecodedProgram).program)) {
    return wrongWithPostgres(decoded.value as DecodedProgram);
  }
  if (properties !== undefined && !isModulePath(properties)) {
    return [{ path: ['properties'], message: 'expected the path of a module, such as ./checks.ts' }];
  }
  return http === undefined
    ? []
    : mistakesOfHttp(http).map(({ path, message }) => ({ path: ['http', ...path], message }));
}

/** The mistakes in the words of all programs. They are found before a program is bundled. */
export function problemsOfPrograms(root: SourceNode): Problem[] {
  // Shrinking may leave a role without nodes.
  const lists = [nodeAt(root, ['nodes']), nodeAt(root, ['roles'])];
  const roles = lists.flatMap((list) => (list?.kind === 'map' ? [...list.entries.keys()] : []));
  return programsIn(root).flatMap(([name, program]) =>
    wrongWithProgram(program, roles).map(({ path, message, nearest }) => ({
      ...placeOf(root, ['roles', name, ...path]),
      message,
      ...(nearest !== undefined && { nearest }),
    })),
  );
}

/** A role that a test gives takes the place of a role file, but not of a program with its options and stored bundle. */
export function replacedPrograms(root: SourceNode, given: ReadonlySet<string>): Problem[] {
  const message =
    'is a program, which a role of the test cannot replace: leave it out of `roles`, or set its `program`';
  return [...given]
    .filter((name) => nodeAt(root, ['roles', name, 'program']) !== undefined)
    .map((name) => ({ ...placeOf(root, ['roles', name]), message }));
}
