/** Lists `shippedOperations` for readers. Its inferred type is a nest of Effect's schemas that fills a dozen pages. */
import * as AST from 'effect/SchemaAST';
import { shippedOperations } from '../../src/apps/launch/node-client.ts';
import { blocks, code, table } from '../reference/markdown.ts';

const introduction =
  '[The OpenAPI description](../../../schemas/node-api.v1.json) has the types and limits of all fields, and the results.';

const listFields = ({ fields }) =>
  Object.entries(fields)
    .map(([name, { ast }]) => code(AST.isOptional(ast) ? `${name}?` : name))
    .join(', ');

export function operationsTable() {
  const rows = Object.entries(shippedOperations).map(([name, { about, input }]) => [
    code(name),
    listFields(input),
    about,
  ]);
  return blocks(introduction, table(['Operation', 'Input', 'Description'], rows));
}
