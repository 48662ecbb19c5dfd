/** The descriptions of both HTTP APIs as today's code makes them, and the files in which they are frozen. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { systems } from '../../src/actors/systems.ts';
import { shippedOperations } from '../../src/apps/launch/node-client.ts';
import { openApiOf } from '../../src/apps/peers/openapi.ts';
import { operations as ofPeer } from '../../src/apps/peers/operations.ts';
import { operationsPath } from '../../src/live/node/control/answers.ts';
import { controlDescription } from '../../src/live/node/control/description.ts';
import { workOf } from '../../src/live/service/control/work.ts';
import { repositoryRoot } from '../../test/tidy/sources.ts';

export interface JsonSchema {
  [keyword: string]: unknown;
  $ref?: string;
  type?: string;
  description?: string;
  enum?: unknown[];
  anyOf?: JsonSchema[];
  items?: JsonSchema;
  properties?: Record<string, JsonSchema>;
  required?: string[];
  additionalProperties?: boolean | JsonSchema;
}

export interface Body {
  $ref?: string;
  description?: string;
  required?: boolean;
  content?: Record<string, { schema: JsonSchema }>;
  headers?: Record<string, unknown>;
  'x-code'?: string;
}

export interface ApiRequest {
  operationId?: string;
  summary: string;
  security?: object[];
  parameters?: { name: string; in: string; required?: boolean; schema?: JsonSchema }[];
  requestBody?: Body;
  responses: Record<string, Body>;
  /** Of an operation: the roles that have it. */
  'x-roles'?: string[];
}

export interface OpenApi {
  security?: object[];
  paths: Record<string, Record<string, ApiRequest>>;
  components: {
    schemas: Record<string, JsonSchema>;
    responses: Record<string, Body>;
    securitySchemes: Record<string, object>;
  };
}

export const nodeApiFile = 'schemas/node-api.v1.json';
export const peerApiFile = 'schemas/peer-api.v1.json';

export const textIn = (file: string): string => readFileSync(join(repositoryRoot, file), 'utf8');
export const frozenIn = (file: string): OpenApi => JSON.parse(textIn(file)) as OpenApi;

const asJson = (description: object): OpenApi => JSON.parse(JSON.stringify(description)) as OpenApi;

/** With the operations of all roles that ship. Those that a node's process answers itself belong to no role. */
function nodeApi(): OpenApi {
  const roles = systems.flatMap((system) => system.roles);
  const all = Object.fromEntries(roles.flatMap(({ operations = {} }) => Object.entries(operations)));
  const description = asJson(controlDescription(workOf(systems), { ...shippedOperations, ...all }));
  for (const name of Object.keys({ ...shippedOperations, ...all })) {
    const owners = roles.filter(({ operations = {} }) => name in operations);
    if (owners.some(({ operations }) => operations![name] !== all[name])) {
      throw new Error(`two roles define ${name} differently`);
    }
    description.paths[operationsPath + name]!['post']!['x-roles'] = owners.map((role) => role.name);
  }
  return description;
}

export const currentDescriptions = (): Record<string, OpenApi> => ({
  [nodeApiFile]: nodeApi(),
  [peerApiFile]: asJson(openApiOf(ofPeer)),
});

export const requestsOf = ({ paths }: OpenApi): (ApiRequest & { method: string; path: string })[] =>
  Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, one]) => ({ ...one, method, path })),
  );

export const nameOfReference = (reference: string): string => reference.split('/').at(-1)!;

/** JSON with each part that fits on one line, so that a change is a short diff. */
export function jsonText(value: unknown, indent = '', room = 120): string {
  const line = JSON.stringify(value);
  if (line.length <= room || typeof value !== 'object' || value === null) return line;
  const [inner, isList] = [`${indent}  `, Array.isArray(value)];
  const lines = Object.entries(value).map(([key, part]) => {
    const head = isList ? inner : `${inner}${JSON.stringify(key)}: `;
    return head + jsonText(part, inner, 120 - head.length);
  });
  return `${isList ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${isList ? ']' : '}'}`;
}
