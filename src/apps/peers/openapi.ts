/** Describes the operations of a peer in OpenAPI 3.1. */
import * as Schema from 'effect/Schema';
import type { PeerOperation } from '../../actors/peers/part.ts';
import { refusalStatuses } from '../../kernel/network/admission.ts';
import { opened } from '../../live/node/control/json-schemas.ts';
import { refusals } from './refused.ts';
import { pathOf, type Json } from './routes.ts';

const refusal = Schema.Struct({
  error: Schema.Literals(Object.keys(refusals)),
  message: Schema.String,
  code: Schema.optionalKey(Schema.Literals(Object.keys(refusalStatuses))),
});

export function openApiOf(operations: readonly PeerOperation[]): Json {
  const schemas: Record<string, unknown> = {};
  // Answers may gain fields; inputs take none but their own.
  const contentOf = (source: Schema.Top, { isInput = false } = {}): Json => {
    const closed = Schema.toJsonSchemaDocument(source, { onExcessProperty: 'error' });
    const { schema, definitions } = isInput ? closed : opened(closed);
    Object.assign(schemas, definitions);
    return { 'application/json': { schema } };
  };
  const kinds = Object.entries(refusals);
  const errors = Object.fromEntries(
    kinds.map(([kind, [status]]) => [status, { $ref: `#/components/responses/${kind}` }]),
  );
  const paths = operations.map(({ name, about, input, result, readOnly }) => {
    const common = {
      summary: about,
      responses: { 200: { description: 'The result', content: contentOf(result) }, ...errors },
    };
    const post = { operationId: name, ...common, requestBody: { content: contentOf(input, { isInput: true }) } };
    return [pathOf(name), readOnly === true && Schema.is(input)({}) ? { post, get: common } : { post }];
  });
  const document = {
    openapi: '3.1.0',
    info: { title: 'A peer of Orrery', version: '1' },
    security: [{ token: [] }],
    paths: Object.fromEntries(paths),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      responses: Object.fromEntries(
        kinds.map(([kind, [, description]]) => [kind, { description, content: contentOf(refusal) }]),
      ),
      schemas,
    },
  };
  return JSON.parse(JSON.stringify(document).replaceAll('"#/$defs/', '"#/components/schemas/')) as Json;
}
