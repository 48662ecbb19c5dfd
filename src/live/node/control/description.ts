/**
 * Describes the control API in OpenAPI 3.1: the requests of every node, the operations of its role, and the refusals of
 * its server.
 */
import * as OpenApi from 'effect/http-api/OpenApi';
import * as Schema from 'effect/Schema';
import type { OperationDefinitions } from '../../../authoring/actors/define.ts';
import type { WorkDefinition } from '../../../authoring/actors/system.ts';
import { refusalStatuses, type RefusalCode } from '../../../kernel/network/admission.ts';
import { membersPath, operationsPath, problemSchema } from './answers.ts';
import { controlApiOf } from './control-api.ts';
import { describeValues, objectOf, opened, type JsonObject } from './json-schemas.ts';

export interface DescribedRequest {
  readonly tags: readonly string[];
  readonly operationId: string;
  readonly summary: string;
  readonly security: readonly JsonObject[];
  readonly requestBody?: JsonObject;
  readonly responses: JsonObject;
}

export type Description = {
  readonly openapi: string;
  readonly info: JsonObject;
  readonly paths: Readonly<Record<string, Readonly<Record<string, DescribedRequest>>>>;
  readonly components: {
    readonly schemas: JsonObject;
    readonly responses: JsonObject;
    readonly securitySchemes: JsonObject;
  };
};

const inJson = (schema: unknown): JsonObject => ({ content: { 'application/json': { schema } } });

interface Problem {
  readonly status: number;
  readonly description: string;
  readonly code?: RefusalCode;
}

const published = (code: RefusalCode, description: string): Problem => ({
  status: refusalStatuses[code],
  code,
  description,
});

/** Each has a `Problem` as its body. */
const problems = {
  Malformed: { status: 400, description: 'The request is malformed, or its input does not follow the schema.' },
  Unauthorized: { status: 401, description: 'The token is missing or wrong.' },
  NoSuchOperation: { status: 404, description: 'The role of this node has no such operation.' },
  Conflict: published(
    'QUOTA_EXCEEDED',
    'The node declined. With the code, the caller has too many requests under way.',
  ),
  TooLarge: { status: 413, description: 'The body is too large.' },
  NotJson: { status: 415, description: 'The input is not declared as JSON.' },
  Misdirected: {
    status: 421,
    description: 'The server listens on loopback, and the header Host names another machine.',
  },
  RateLimited: published('RATE_LIMITED', 'The caller has sent too many requests.'),
  Unavailable: published(
    'BACKPRESSURE',
    'The node is starting, stopping or busy. With the code, it is short of processor or memory.',
  ),
  TimedOut: { status: 504, description: 'The actor did not answer in time, and may still do the operation.' },
} satisfies Record<string, Problem>;

type ProblemName = keyof typeof problems;

const probeProblems: readonly ProblemName[] = ['Malformed', 'TooLarge', 'Misdirected', 'RateLimited'];
const readProblems: readonly ProblemName[] = [...probeProblems, 'Unauthorized', 'Unavailable'];
const changeProblems: readonly ProblemName[] = [...readProblems, 'Conflict'];
const operationProblems: readonly ProblemName[] = [...changeProblems, 'NoSuchOperation', 'NotJson', 'TimedOut'];

const referencesTo = (names: readonly ProblemName[]): JsonObject =>
  Object.fromEntries(names.map((name) => [problems[name].status, { $ref: `#/components/responses/${name}` }]));

function responseOf({ status, description, code }: Problem): JsonObject {
  const retryAfter = {
    description: 'With the code: the seconds to wait. Nothing was done.',
    schema: { type: 'integer', minimum: 0 },
  };
  return {
    description,
    ...(code && { 'x-code': code, headers: { 'Retry-After': retryAfter } }),
    ...(status === 401 && { headers: { 'WWW-Authenticate': { schema: { type: 'string' } } } }),
    ...inJson({ $ref: '#/components/schemas/Problem' }),
  };
}

/** A read needs no token on loopback. */
const securityOf = (changes: boolean): JsonObject[] => (changes ? [{ bearer: [] }] : [{ bearer: [] }, {}]);

function withProblems(request: DescribedRequest): DescribedRequest {
  const [group] = request.tags;
  if (group === 'probes') return { ...request, responses: { ...request.responses, ...referencesTo(probeProblems) } };
  const changes = group === 'changing';
  const responses = { ...request.responses, ...referencesTo(changes ? changeProblems : readProblems) };
  return { ...request, security: securityOf(changes), responses };
}

const mapValues = <From, To>(record: Readonly<Record<string, From>>, change: (value: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));

/** `taken` are the components that exist already. */
function describeOperations(
  definitions: OperationDefinitions,
  taken: JsonObject,
): Pick<Description, 'paths'> & { schemas: JsonObject } {
  const inputs = describeValues(
    mapValues(definitions, ({ input }) => input),
    (name) => `${name}Input`,
  );
  const anyResult = mapValues(definitions, ({ result }) => result ?? Schema.Unknown);
  const results = opened(describeValues(anyResult, (name) => (Object.hasOwn(taken, name) ? `${name}Result` : name)));
  const paths = Object.entries(definitions).map(([name, { about, changes }]) => {
    const success = { description: 'The result.', ...inJson(objectOf({ result: results.schemas[name] })) };
    const post: DescribedRequest = {
      tags: ['operations'],
      operationId: `operations.${name}`,
      summary: about,
      security: securityOf(changes),
      requestBody: { required: true, ...inJson(inputs.schemas[name]) },
      responses: { 200: success, ...referencesTo(operationProblems) },
    };
    return [operationsPath + name, { post }] as const;
  });
  return { paths: Object.fromEntries(paths), schemas: { ...results.components, ...inputs.components } };
}

/** The operations of each node of a machine, by its id. */
export type DescribedMembers = ReadonlyMap<string, OperationDefinitions>;

/** For a machine, `operations` are those that only one of its `members` has. */
export function controlDescription(
  work: WorkDefinition,
  operations: OperationDefinitions = {},
  members?: DescribedMembers,
): Description {
  if (members === undefined) return describe(work, operations, { isMachine: false });
  const whole = describe(work, operations, { isMachine: true });
  const parts = [...members].map(([node, own]) => ({ node, ...describe(work, own, { isMachine: false }) }));
  const paths = parts.flatMap(({ node, paths: own }) =>
    Object.entries(own).map(([path, methods]) => [
      `${membersPath}${node}${path}`,
      mapValues(methods, (request) => ({ ...request, operationId: `${node}.${request.operationId}` })),
    ]),
  );
  const schemas = [...parts, whole].flatMap(({ components }) => Object.entries(components.schemas));
  const description =
    `This process runs ${[...members.keys()].join(', ')}. The API of each is below ${membersPath}ID. The usual paths ` +
    'answer for the whole machine, and lead to an operation if only one of its nodes has it. ';
  return {
    ...whole,
    info: { ...whole.info, description: `${description}${whole.info['description'] as string}` },
    paths: { ...whole.paths, ...Object.fromEntries(paths) },
    components: { ...whole.components, schemas: Object.fromEntries(schemas) },
  };
}

function describe(
  work: WorkDefinition,
  operations: OperationDefinitions,
  { isMachine }: { readonly isMachine: boolean },
): Description {
  const api = controlApiOf(work, isMachine);
  const { openapi, info, paths, components } = opened<unknown>(OpenApi.fromApi(api)) as Description;
  // `Problem` takes the place of these two.
  const { UnauthorizedEncoded: _, NotPossibleEncoded: __, ...answers } = components.schemas;
  const schemas = { ...answers, Problem: opened(describeValues({ problem: problemSchema }).schemas['problem']) };
  const roleOperations = describeOperations(operations, schemas);
  const responses = mapValues<Problem, JsonObject>(problems, responseOf);
  return {
    openapi,
    info,
    paths: { ...mapValues(paths, (methods) => mapValues(methods, withProblems)), ...roleOperations.paths },
    components: { ...components, schemas: { ...schemas, ...roleOperations.schemas }, responses },
  };
}
