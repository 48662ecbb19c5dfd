/** The records of a handler role: saving them, what waits for a save, and what a start gets from the disk. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordChange, SaveCommand } from '../../../kernel/contract.ts';
import { listRecordChanges, saveAll } from '../../../kernel/storage/saves.ts';
import { isObject, warnOnce } from '../../../kernel/user-code/user-calls.ts';
import { freezeRich, readOnlyFromPlain } from '../../../kernel/values/read-only.ts';
import { toPlain } from '../../../kernel/values/rich-values.ts';
import { memoizeByIdentity } from '../../protocols/remembered.ts';
import { save } from '../define.ts';
import { recallJobs, splitRecords, type JobContext } from '../jobs.ts';
import { makeSpeaker, type EventHandler, type HandlerStep, type RoleFacts, type Transition } from './context.ts';
import { unknownName } from './mistakes.ts';
import type { AfterSave, RoleNode, RoleTypes } from './node-types.ts';
import { makeAnswerCommand } from './operations.ts';
import type { AnyParts } from './parts.ts';
import { withoutSave, withSave, type AwaitedSave } from './pending-saves.ts';
import type { Kinds } from './protocol.ts';
import { escapedKey, inKeyOrder, isFixed, isRecords, findRecordsName, unescapedKey } from './records.ts';

export const diskEvents = ['saved', 'saveFailed'];

/**
 * How many pending saves are fields of the table (pending-saves.ts). A role without `records` has no limit, so that a
 * replay of its stored journals gives the same snapshots.
 */
const tableSizeOf = memoizeByIdentity((disk: object): number => (Object.values(disk).some(isRecords) ? 8 : Infinity));

/** `node.save`, with a key and a value or with several changes. */
export function saveRecords(
  role: RoleFacts,
  step: HandlerStep,
  what: unknown,
  value: unknown,
): AfterSave<Kinds, Kinds> {
  const { owner, disk, keep } = role;
  if (typeof what === 'string' && isFixed(disk, what)) {
    const plain = toPlain(value);
    return beginSave(role, step, save(what, keep(plain, what)), { value: keep(plain, what), commands: [] });
  }
  const given = typeof what === 'string' ? [[what, value]] : pairsOf(what);
  const command = saveAll(given.map((pair) => toCheckedRecord(role, pair)));
  if (Object.keys(disk).length === 0) throw new Error(`${owner} calls save(): declare its records under \`disk\``);
  return beginSave(role, step, command, { value: null, changes: listRecordChanges(command), commands: [] });
}

export function removeRecord(role: RoleFacts, step: HandlerStep, key: unknown): AfterSave<Kinds, Kinds> {
  if (typeof key !== 'string') throw new Error('remove takes one key: remove several with save({ a: null, b: null })');
  return saveRecords(role, step, key, null);
}

const isIterable = (value: object): value is Iterable<unknown> => Symbol.iterator in value;
const usage = 'save takes a key and a value, or changes as an object, a Map or a list of [key, value]';

function pairsOf(changes: unknown): readonly unknown[] {
  if (!isObject(changes)) throw new Error(usage);
  return isIterable(changes) ? [...changes] : Object.entries(changes);
}

/** What reading and writing records needs to know of a role. */
type DiskFacts = Pick<RoleFacts, 'owner' | 'disk' | 'keep' | 'jobs'>;

/** A key and a value as a disk stores them. Throws for a key that the role's `disk` does not declare. */
export function toCheckedRecord({ owner, disk, keep }: DiskFacts, pair: unknown): RecordChange {
  const [key, value]: readonly unknown[] = Array.isArray(pair) ? pair : [];
  if (typeof key !== 'string') throw new Error(usage);
  if (isFixed(disk, key)) return [key, keep(toPlain(value), key)];
  if (findRecordsName(disk, key) !== undefined) return [escapedKey(key), keep(toPlain(value), key)];
  const known = Object.keys(disk).map((name) => (isFixed(disk, name) ? name : `${name}/KEY`));
  throw unknownName(`the \`disk\` of ${owner} has no record`, key, known);
}

function beginSave(
  role: RoleFacts,
  step: HandlerStep,
  command: SaveCommand,
  pending: AwaitedSave,
): AfterSave<Kinds, Kinds> {
  const { disk, checked } = role;
  const { saving, ticket } = withSave(step.state.saving, tableSizeOf(disk), pending);
  const { type, key, value, changes } = command;
  step.state.saving = saving;
  step.commands.push(changes === undefined ? { type, key, value, ticket } : { type, key, value, ticket, changes });
  const later = makeSpeaker(pending.commands, checked);
  const afterSave: AfterSave<Kinds, Kinds> = {
    thenAnswer(call, result) {
      pending.commands.push(makeAnswerCommand(role, step, call, result));
      return afterSave;
    },
    thenSend(to, kind, ...data) {
      later.send(to, kind, ...data);
      return afterSave;
    },
    thenObserve(kind, ...data) {
      later.observe(kind, ...data);
      return afterSave;
    },
  };
  return afterSave;
}

export function* saveTransitions(parts: AnyParts, { disk, keep }: RoleFacts): Generator<Transition> {
  const on = (parts.on ?? {}) as unknown as Readonly<
    Record<string, (given: object, node: RoleNode<RoleTypes>) => unknown>
  >;
  const tableSize = tableSizeOf(disk);
  if (parts.disk !== undefined) {
    for (const type of diskEvents) {
      const endSave: EventHandler = (node, { key, ticket, reason }, step) => {
        const ended = withoutSave(step.state.saving, tableSize, String(ticket), type === 'saved');
        if (ended === undefined) return undefined;
        step.state.saving = ended.saving;
        if (ended.isDurable) step.issue(...ended.save.commands);
        const handler = on[type];
        if (handler === undefined) return undefined;
        let returned: unknown;
        for (const [stored, value] of ended.save.changes ?? [[String(key), ended.save.value] as const]) {
          if (step.state.finished) break;
          const record = { key: writtenKey(disk, stored), value: readOnlyFromPlain(keep(value, stored), stored) };
          returned = handler(reason === undefined ? record : { ...record, reason }, node) ?? returned;
        }
        return returned;
      };
      yield [type, type, endSave];
    }
  }
}

/** A key of the disk as the role wrote it. */
function writtenKey(disk: object, key: string): string {
  const unescaped = unescapedKey(key);
  return unescaped === key || findRecordsName(disk, key) === undefined ? key : unescaped;
}

/** Throws if `records()` is declared under a name that cannot begin a key. */
export function checkDiskNames(owner: string, disk: object): void {
  for (const name of Object.keys(disk).filter((key) => !isFixed(disk, key))) {
    // The second copy of an adversary's role keeps its records below `twin/`.
    if (/^[A-Za-z][\w-]*$/u.test(name) && name !== 'twin') continue;
    throw new Error(`${owner} has records named "${name}": name them with a word other than "twin", such as "log"`);
  }
}

/** Gives the records of the disk to `start`. */
export function makeRestoreHandler({ start }: AnyParts, role: RoleFacts): EventHandler {
  checkDiskNames(role.owner, role.disk);
  return (node, event, step) => {
    recallJobs(role.jobs, step, event);
    const { records, damaged } = readDisk(role, step.state, event);
    return start?.(node, records, damaged);
  };
}

/** The `records` and the `damaged` keys of the event `restored`, as the role's own code gets them. */
export function readDisk(
  role: DiskFacts,
  context: JobContext,
  restored: ValueMap,
): { readonly records: object; readonly damaged: readonly string[] } {
  const { ofRole, ofJobs } = splitRecords(role.jobs, context, (restored['records'] ?? {}) as ValueMap);
  const damaged = (restored['damaged'] ?? []) as readonly string[];
  warnOfUndeclared(role, Object.keys(ofRole));
  return {
    records: restoredDisk(role, { ...ofRole, ...ofJobs }),
    damaged: damaged.map((key) => writtenKey(role.disk, key)),
  };
}

/**
 * Warns of records on the disk that the role does not declare. Only another version of the role can have saved them.
 */
function warnOfUndeclared({ owner, disk }: DiskFacts, keys: readonly string[]): void {
  const undeclared = keys.filter((key) => !isFixed(disk, key) && findRecordsName(disk, key) === undefined);
  for (const name of new Set(undeclared.map((key) => key.replace(/\/.*/su, '/…')))) {
    if (name === 'twin/…') continue;
    warnOnce(
      `${owner} starts on a disk with the record "${name}", which this version does not declare: ` +
        'add it to `disk`, and convert or remove it in `start`',
    );
  }
}

function restoredDisk({ disk, keep }: DiskFacts, records: ValueMap): object {
  const restored: Record<string, unknown> = {};
  const lists = new Map<string, [string, unknown][]>();
  for (const [name, declared] of Object.entries(disk)) {
    if (isRecords(declared)) lists.set(name, []);
    else restored[name] = readOnlyFromPlain(keep(toPlain(declared), name), name);
  }
  for (const key of Object.keys(records)) {
    const value = readOnlyFromPlain(keep(records[key], key), key);
    const prefix = findRecordsName(disk, key);
    if (prefix === undefined) restored[key] = value;
    else lists.get(prefix)!.push([unescapedKey(key).slice(prefix.length + 1), value]);
  }
  for (const [name, entries] of lists) restored[name] = freezeRich(inKeyOrder(entries));
  return freezeRich(restored);
}
