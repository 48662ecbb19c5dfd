/**
 * Checks the commands of a user's role, explains mistakes in them, and copies their data, which the role might change.
 */
import * as Schema from 'effect/Schema';
import * as SchemaAST from 'effect/SchemaAST';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { makeFieldsError } from '../authoring/actors/handlers/mistakes.ts';
import type { Message, SaveCommand } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';
import { listRecordChanges, holdsOnlyConstants } from '../kernel/storage/saves.ts';
import { isObject, UserMistake, describeValue, warnOnce } from '../kernel/user-code/user-calls.ts';
import { isConstant, knownConstant } from '../kernel/values/constant-values.ts';
import { copyOf, unencodableIn } from '../kernel/values/plain-values.ts';
import { fromPlain } from '../kernel/values/rich-values.ts';
import type { HostedCommand } from './stepper/stepper.ts';

/**
 * Returns the commands with data that the role cannot change any more, and warns of fields that no schema declares.
 * With `isTrusted`, messages and saves are not copied.
 */
export function isolateCommands(
  role: RoleDefinition,
  commands: readonly HostedCommand[],
  isTrusted = false,
): readonly HostedCommand[] {
  // A message to many receivers stays one object, so that it is encoded once.
  let sent: { readonly original: Message; readonly copy: Message } | undefined;
  return commands.map((command) => {
    if (command.type === 'arm' || command.type === 'cancel' || command.type === 'vault') return command;
    if (isTrusted && (command.type === 'send' || command.type === 'save')) return command;
    if (command.type === 'save') return isolateSave(command);
    if (command.type === 'record') warnOfUndeclared(role, 'observation', command.kind, fromPlain(command.data));
    if (command.type !== 'send') return copyOf(command);
    if (sent?.original !== command.message) {
      sent = { original: command.message, copy: isolateMessage(role, command.message) };
    }
    return sent.copy === sent.original ? command : { ...command, message: sent.copy };
  });
}

/** Each receiver still gets a copy, so that `===` finds no object that has crossed the network, as in a live run. */
function isolateMessage(role: RoleDefinition, message: Message): Message {
  const needsCopy = !isConstant(message);
  warnOfUndeclared(role, 'message', message.kind, needsCopy ? fromPlain(message) : message);
  return needsCopy ? copyOf(message) : message;
}

function isolateSave(save: SaveCommand): SaveCommand {
  if (!holdsOnlyConstants(save)) return copyOf(save);
  const own = { ...save };
  if (own.changes !== undefined) own.changes = own.changes.map(([key, value]) => [key, value]);
  return own;
}

type Schemas = Readonly<Record<'message' | 'observation', ReadonlyMap<string, SchemaAST.AST>>>;

const schemasByRole = new WeakMap<RoleDefinition, Schemas>();

function schemasOf(role: RoleDefinition): Schemas {
  let schemas = schemasByRole.get(role);
  if (schemas !== undefined) return schemas;
  const messages = role.protocols.flatMap((protocol) => protocol.messages);
  const observations = role.protocols.flatMap(({ recordFields = {} }) => Object.entries(recordFields));
  schemas = {
    message: new Map(messages.map(({ kind, schema }) => [kind, SchemaAST.toType(schema.ast)])),
    observation: new Map(observations.map(([kind, fields]) => [kind, SchemaAST.toType(Schema.Struct(fields).ast)])),
  };
  schemasByRole.set(role, schemas);
  return schemas;
}

/**
 * Throws `UserMistake` for an observation among some commands whose declared fields have wrong values. A measure would
 * skip such a value, and a bound would then judge an earlier one.
 */
export function checkObservations(role: RoleDefinition, commands: readonly HostedCommand[]): void {
  for (const command of commands) {
    if (command?.type !== 'record') continue;
    const { kind } = command;
    const schema = schemasOf(role).observation.get(kind);
    const data = fromPlain(command.data) as Fields;
    if (schema === undefined || fits(schema, data)) continue;

    const fields = role.protocols.findLast(({ recordFields }) => recordFields?.[kind])!.recordFields![kind]!;
    const declared = Object.entries(data ?? {}).filter(([name]) => Object.hasOwn(fields, name));
    const subject = `the observation "${kind}" of the role ${role.name}`;
    const { message } = makeFieldsError(subject, fields, Object.fromEntries(declared));
    throw new UserMistake(message);
  }
}

function warnOfUndeclared(role: RoleDefinition, what: keyof Schemas, kind: string, data: unknown): void {
  const schema = schemasOf(role)[what].get(kind);
  const path = schema === undefined ? undefined : undeclaredIn(schema, data);
  if (path === undefined) return;
  const subject = `the ${what} ${kind} of the role ${role.name}`;
  const field = path.join('.');
  warnOnce(
    `${subject} has the undeclared field "${field}": add it to the schema, or leave it out`,
    subject + path.at(-1),
  );
}

/** The path to the first field of a value that its schema does not declare. */
function undeclaredIn(schema: SchemaAST.AST, value: unknown): string[] | undefined {
  if (!isObject(value) || value instanceof Uint8Array) return undefined;
  if (schema._tag === 'Suspend') return undeclaredIn(schema.thunk(), value);
  if (schema._tag === 'Union') return undeclaredInUnion(schema, value);
  if (schema._tag === 'Declaration' && (value instanceof Map || value instanceof Set)) {
    return undeclaredInItems(schema.typeParameters.at(-1), value.values());
  }
  if (schema._tag === 'Arrays' && hasOnlyItems(value)) return undeclaredInList(schema, value);
  if (schema._tag !== 'Objects' && schema._tag !== 'Arrays') return undefined;
  for (const key in value) {
    const part =
      schema._tag === 'Objects' ? fieldOf(schema, key) : elementOf(schema, Number(key), Number(value['length']));
    const below = part === undefined ? [] : undeclaredIn(part, value[key]);
    if (below !== undefined) return [key, ...below];
  }
  return undefined;
}

type Fields = Readonly<Record<string, unknown>>;

/** Validation is slow, so the one member that may fit is validated only if it lacks a field. */
function undeclaredInUnion({ types }: SchemaAST.Union, value: Fields): string[] | undefined {
  const members = types.filter((member) => mayFit(member, value));
  if (members.length === 1) {
    const path = undeclaredIn(members[0]!, value);
    return path !== undefined && fits(members[0]!, value) ? path : undefined;
  }
  const paths = members.filter((member) => fits(member, value)).map((member) => undeclaredIn(member, value));
  return paths.includes(undefined) ? undefined : paths[0];
}

/**
 * Whether a value may belong to this member of a union. It cannot if the member is null or a struct with another tag.
 */
function mayFit(member: SchemaAST.AST, value: Fields): boolean {
  if (member._tag !== 'Objects') return member._tag !== 'Null';
  return !member.propertySignatures.some(({ name, type }) => isOtherTag(type, value[String(name)]));
}

function isOtherTag(schema: SchemaAST.AST, tag: unknown): boolean {
  if (typeof tag !== 'string') return false;
  if (schema._tag === 'Union') return schema.types.every((member) => isOtherTag(member, tag));
  return schema._tag === 'Literal' && schema.literal !== tag;
}

const hasOnlyItems = (value: unknown): value is readonly unknown[] =>
  Array.isArray(value) && Object.keys(value).length === value.length;

/** For constant items, the schema that declares all their fields. A log's entries are sent many times. */
const declaringSchemas = new WeakMap<object, SchemaAST.AST>();

function undeclaredInList(schema: SchemaAST.Arrays, list: readonly unknown[]): string[] | undefined {
  for (let index = 0; index < list.length; index += 1) {
    const item = list[index];
    const part = elementOf(schema, index, list.length);
    if (part === undefined) return [String(index)];
    if (!isObject(item) || declaringSchemas.get(item) === part) continue;
    const below = undeclaredIn(part, item);
    if (below !== undefined) return [String(index), ...below];
    if (knownConstant(item) !== undefined) declaringSchemas.set(item, part);
  }
  return undefined;
}

function undeclaredInItems(schema: SchemaAST.AST | undefined, items: Iterable<unknown>): string[] | undefined {
  if (schema === undefined) return undefined;
  for (const item of items) {
    const below = undeclaredIn(schema, item);
    if (below !== undefined) return ['*', ...below];
  }
  return undefined;
}

function fieldOf({ propertySignatures, indexSignatures }: SchemaAST.Objects, key: string): SchemaAST.AST | undefined {
  for (const { name, type } of propertySignatures) {
    if ((typeof name === 'string' ? name : String(name)) === key) return type;
  }
  return indexSignatures.find(({ parameter }) => fits(parameter, key) || fits(parameter, Number(key)))?.type;
}

function elementOf({ elements, rest }: SchemaAST.Arrays, index: number, length: number): SchemaAST.AST | undefined {
  return elements[index] ?? rest[Math.max(0, rest.length - (length - index))];
}

const validators = new WeakMap<SchemaAST.AST, (value: unknown) => boolean>();

/** Whether a value fits a schema, whose validator is made once. */
export function fits(schema: SchemaAST.AST, value: unknown): boolean {
  let accepts = validators.get(schema);
  if (accepts === undefined) validators.set(schema, (accepts = Schema.is(Schema.make<Schema.Codec<unknown>>(schema))));
  return accepts(value);
}

/** What is wrong in commands that could not be carried out; undefined if the cause lies elsewhere. */
export function mistakeInCommands(node: NodeId, commands: readonly HostedCommand[]): UserMistake | undefined {
  const mistake = commands.map(mistakeIn).find((text) => text !== undefined);
  return mistake === undefined ? undefined : new UserMistake(`${mistake} (node ${node})`, { node });
}

function mistakeIn(command: HostedCommand | undefined): string | undefined {
  switch (command?.type) {
    case 'send':
      return unencodableIn(command.message, command.message?.kind ?? 'message');
    case 'record':
      return unencodableIn(command.data, command.kind);
    case 'save':
      return listRecordChanges(command)
        .map(([key, value]) => unencodableIn(value, key))
        .find((text) => text !== undefined);
    case 'compute':
      return unencodableIn(command.input, command.task);
    case 'reject':
    case 'answer':
    case 'decline':
      return unencodableIn(command, command.type);
    case 'arm':
    case 'cancel':
    case 'vault':
    case 'act':
      return undefined;
    default:
      return `\`commands\` holds ${describeValue(command)}, which is no command: list only results of send, observe, save and the like`;
  }
}
