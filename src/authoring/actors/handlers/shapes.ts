/** The declared shape of a result or of a timer's payload: one schema, or the fields of a struct. */
import * as Schema from 'effect/Schema';
import { makeValidator } from '../../protocols/schemas/acceptance.ts';
import { checkSchemas } from './mistakes.ts';
import type { DataOf, SchemaFields } from './protocol.ts';

export type SchemaOrFields = Schema.Top | SchemaFields;
export type TypeOfShape<S> = S extends Schema.Top ? S['Type'] : S extends SchemaFields ? DataOf<S> : never;

/** `what` names the value in errors: `the result of "get"`. */
export function schemaOf(what: string, shape: SchemaOrFields): Schema.Top {
  if (Schema.isSchema(shape)) return shape;
  checkSchemas(what, shape);
  return Schema.Struct(shape);
}

/** Makes a function that throws for a value outside a schema. */
export function checkerOf(what: string, schema: Schema.Top): (value: unknown) => void {
  const accepts = makeValidator(Schema.Struct({ value: schema }), 'refused');
  return (value) => {
    if (accepts({ value })) return;
    try {
      Schema.decodeUnknownSync(Schema.toType(schema))(value, { onExcessProperty: 'error' });
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw new Error(`${what} is wrong: ${reason.slice(0, 500).replaceAll(/\s+/gu, ' ')}`, { cause: error });
    }
  };
}
