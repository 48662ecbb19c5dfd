/** The records of the part `work`. Each is `{ format, value }`. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { WorkNode } from './state.ts';

const format = 1;

export const laterRecords = "a later version of Orrery wrote this node's records of work and training: upgrade Orrery";

/** Saves a value with the number of its format, or removes the record if the value is null. */
export function saveRecord(node: WorkNode, key: string, value: Value, ticket?: string): void {
  node.save(key, value === null ? null : { format, value }, ticket);
}

/** Unwraps the values of saved records; undefined if a record has another format. */
export function valuesOf(records: ValueMap): ValueMap | undefined {
  const entries = Object.entries(records as Readonly<Record<string, ValueMap>>);
  if (entries.some(([, record]) => record['format'] !== format)) return undefined;
  return Object.fromEntries(entries.map(([key, record]) => [key, record['value']!]));
}
