/**
 * A real Map or Set that a handler has put into its draft, and goes on filling.
 *
 * Each read of `node.state` would have to convert the whole collection again. So until the step ends, the collection
 * gets a prototype whose methods repeat each change on a draft, its *mirror*, which converts only what has changed.
 */
import type { DraftAccess } from './draft.ts';
import { makeStoredTable } from './stored-tables.ts';
import { insertingMethods, TableDraft } from './table-draft.ts';

export type RealTable = Map<unknown, unknown> | Set<unknown>;

const prototypeOf = (table: RealTable): RealTable => (table instanceof Map ? Map.prototype : Set.prototype);

/**
 * Makes a draft with the entries of a real Map or Set, and has the collection repeat each later change on that draft.
 */
export function startMirror(access: DraftAccess, table: RealTable): TableDraft {
  const isMap = table instanceof Map;
  const mirror = new TableDraft(access, makeStoredTable(isMap ? 'Map' : 'Set', []));
  table.forEach((value, key) => mirror.write(key, isMap ? value : null));
  const prototype = prototypeOf(table);
  const methods: PropertyDescriptorMap = {};
  for (const name of [isMap ? 'set' : 'add', 'delete', 'clear']) {
    const value = (...given: unknown[]): unknown => {
      Reflect.apply(Reflect.get(mirror.proxy, name), mirror.proxy, given);
      return Reflect.apply(Reflect.get(prototype, name), table, given);
    };
    methods[name] = { value };
  }
  for (const [name, value] of Object.entries(insertingMethods)) if (name in prototype) methods[name] = { value };
  Object.setPrototypeOf(table, Object.create(prototype, methods));
  return mirror;
}

/** A table that was frozen in the meantime stays as it is. */
export function endMirror(table: RealTable): void {
  Reflect.setPrototypeOf(table, prototypeOf(table));
}
