/** The JSON files of a model, decoded by a schema. Keys that the schema does not name are dropped. */
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import { truncated } from '../../kernel/text/plain-words.ts';
import { refuse, refusingAs } from './refused.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

export function parseJsonObject(file: string, text: string): JsonObject {
  const value: unknown = refusingAs(`${file} is not JSON`, () => JSON.parse(text));
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as JsonObject)
    : refuse(`${file} is no JSON object`);
}

export function decodeJson<Type>(file: string, schema: Schema.Decoder<Type>, value: unknown): Type {
  const result = Schema.decodeUnknownResult(schema)(value);
  if (Result.isSuccess(result)) return result.success;
  return refuse(`${file}: ${truncated(result.failure.message.replaceAll(/\s+/gu, ' '), 300)}`);
}

/** A key that Python may leave out or write as null. */
export const maybe = <Inner extends Schema.Top>(inner: Inner): Schema.optionalKey<Schema.NullOr<Inner>> =>
  Schema.optionalKey(Schema.NullOr(inner));
