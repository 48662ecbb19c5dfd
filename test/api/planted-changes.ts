/** Changes of the node's description that a comparison must refuse, and others that it must let pass. */
import {
  frozenIn,
  nodeApiFile,
  type ApiRequest,
  type JsonSchema,
  type OpenApi,
} from '../../tools/contracts/descriptions.ts';

type Change = (api: OpenApi) => unknown;

const status = (api: OpenApi): JsonSchema => api.components.schemas['Status']!;
const header = (api: OpenApi): JsonSchema => api.components.schemas['Header']!;
const block = (api: OpenApi): ApiRequest => api.paths['/v1/operations/chain.block']!['post']!;
const input = (api: OpenApi): JsonSchema => block(api).requestBody!.content!['application/json']!.schema;
const actions = (api: OpenApi, name: string): JsonSchema[] =>
  api.components.schemas[name]!.properties!['action']!.anyOf!;
const gift = {
  type: 'object',
  properties: { type: { type: 'string', enum: ['gift'] } },
  required: ['type'],
  additionalProperties: false,
};

function dropField(schema: JsonSchema, name: string): void {
  delete schema.properties![name];
  schema.required = schema.required!.filter((other) => other !== name);
}

/** With what the comparison must say. */
export const breaks: Readonly<Record<string, readonly [Change, RegExp]>> = {
  'a path is removed': [(api) => delete api.paths['/v1/peers'], /^GET \/v1\/peers: it is gone/u],
  'a method is removed': [(api) => delete api.paths['/v1/training']!['delete'], /^DELETE \/v1\/training: it is gone/u],
  'a field of an answer is removed': [(api) => dropField(status(api), 'role'), /200\.role: it is gone/u],
  'a nested field is removed': [
    (api) => dropField(header(api), 'parent'),
    /200\.result\.block\.header\.parent: it is gone/u,
  ],
  'a field of an answer becomes optional': [
    (api) => status(api).required!.shift(),
    /200\.node: it is no longer required/u,
  ],
  'a field changes its type': [
    (api) => (status(api).properties!['mailbox'] = { type: 'string' }),
    /200\.mailbox: type changed/u,
  ],
  'a field may be null': [
    (api) => (status(api).properties!['run'] = { anyOf: [{ type: 'string' }, { type: 'null' }] }),
    /200\.run: type/u,
  ],
  'an answer has a new word': [
    (api) => status(api).properties!['phase']!.enum!.push('dozing'),
    /200\.phase: enum changed/u,
  ],
  'the items of a list change': [
    (api) => (status(api).properties!['states']!.items = { type: 'integer' }),
    /states\[\]: type/u,
  ],
  'an answer has a new variant': [(api) => actions(api, 'Transaction').push(gift), /transactions\[\]\.action/u],
  'an input loses a variant': [(api) => actions(api, 'TransactionInput').shift(), /input\.transaction\.action/u],
  'an input needs a new field': [
    (api) => [input(api).required!.push('depth'), (input(api).properties!['depth'] = { type: 'integer' })],
    /depth: it is now required/u,
  ],
  'an input has a tighter bound': [
    (api) => (input(api).properties!['height']!['minimum'] = 1),
    /input\.height: minimum changed/u,
  ],
  'an input has a new constraint': [
    (api) => (input(api).properties!['height']!['multipleOf'] = 2),
    /input\.height: multipleOf/u,
  ],
  'a header is required': [
    (api) => (block(api).parameters = [{ name: 'X-Chain', in: 'header', required: true, schema: { type: 'string' } }]),
    /X-Chain/u,
  ],
  'a success has another status': [
    (api) => [(block(api).responses['201'] = block(api).responses['200']!), delete block(api).responses['200']],
    /200 is gone/u,
  ],
  'a read needs the token': [(api) => (block(api).security = [{ bearer: [] }]), /needs other credentials/u],
  'a request is renamed': [(api) => (block(api).operationId = 'operations.block'), /operationId changed/u],
  'a role loses an operation': [(api) => (block(api)['x-roles'] = []), /the role validator lost it/u],
  'Retry-After is removed': [
    (api) => delete api.components.responses['RateLimited']!.headers,
    /429: the header Retry-After is gone/u,
  ],
  'a code is renamed': [
    (api) => (api.components.responses['RateLimited']!['x-code'] = 'SLOW_DOWN'),
    /429: its code changed/u,
  ],
};

export const additions: Readonly<Record<string, Change>> = {
  'a path': (api) =>
    (api.paths['/v1/time'] = { get: { ...api.paths['/v1/peers']!['get']!, operationId: 'reading.time' } }),
  'a field of an answer': (api) => [
    (status(api).properties!['zone'] = { type: 'string' }),
    status(api).required!.push('zone'),
  ],
  'an optional input': (api) => (input(api).properties!['depth'] = { type: 'integer' }),
  'a variant of an input': (api) => actions(api, 'TransactionInput').push(gift),
  'a looser bound of an input': (api) => delete input(api).properties!['height']!['maximum'],
  'a refusal': (api) => (block(api).responses['410'] = block(api).responses['404']!),
  'other wording': (api) => (status(api).properties!['node']!.description = 'Its name.'),
};

export function planted(change: Change): OpenApi {
  const api = frozenIn(nodeApiFile);
  change(api);
  return api;
}
