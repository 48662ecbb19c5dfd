/**
 * Reads the fields of stored observations, which may be untrusted. A field of the wrong type reads as 0 or as empty
 * text.
 */
import type { ValueMap } from '../../kernel/codec.ts';

export const readIntegerField = (data: ValueMap, field: string): number =>
  Number.isSafeInteger(data[field]) ? Number(data[field]) : 0;
export const readTextField = (data: ValueMap, field: string): string =>
  typeof data[field] === 'string' ? data[field] : '';
