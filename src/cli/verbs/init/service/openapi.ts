/** Reads OpenAPI 2 and 3, in JSON or YAML, into one plain form. A part of an unexpected type counts as absent. */
import { basename, posix } from 'node:path';
import { unescape } from 'node:querystring';
import { parse } from 'yaml';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { isTooLarge, readText, type Project } from './project.ts';

/** An object of the document. */
export type Part = Readonly<Record<string, unknown>>;

/** One method at one path. */
export interface Endpoint {
  readonly method: string;
  readonly path: string;
  readonly operationId: string;
  /** Those of the path, the query and the headers, each merged with its schema. */
  readonly parameters: readonly Part[];
  readonly body: { readonly type: string; readonly schema: unknown } | undefined;
  /** The first response of success. */
  readonly response: { readonly type: string; readonly schema: unknown; readonly hasLocation: boolean };
}

const methods: ReadonlySet<string> = new Set(['get', 'post', 'put', 'patch', 'delete']);
const resolutionsMax = 200;
/** How often one anchor of YAML may be used, counting the uses of the anchors around it. */
const aliasesMax = 100_000;

/** A value if it is an object, and else an empty one. */
export const asPart = (value: unknown): Part => (typeof value === 'object' && value !== null ? (value as Part) : {});
/** A value if it is a list, and else an empty one. */
export const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The project's OpenAPI file, by its content. One that is named like one goes first. */
export function findOpenApi(project: Project): string | undefined {
  const candidates = project.files
    .filter((path) => /(?<!lock|package)\.(?:json|ya?ml)$/iu.test(path))
    // Any other large file holds data.
    .filter((path) => /openapi|swagger/iu.test(basename(path)) || !isTooLarge(project, path));
  return [/openapi|swagger/iu, /api|spec|doc|^[^/]*$/iu]
    .flatMap((pattern) => candidates.filter((path) => pattern.test(path)))
    .find((path) => /(?:^|[{,])[ \t]*["']?(?:openapi|swagger)["']?\s*:\s*["']?[23]/mu.test(readText(project, path)));
}

/** An OpenAPI document, with the files of the project that it refers to. */
export class OpenApi {
  /** The references that lead to nothing within the project. */
  readonly unresolved = new Set<string>();
  readonly #project: Project;
  readonly #files = new Map<string, unknown>();
  readonly #root: Part;

  /** Throws `CommandRefused`. */
  constructor(project: Project, path: string) {
    this.#project = project;
    this.#root = asPart(this.#load(path));
  }

  /** References are rewritten to begin at the project's folder. */
  #load(path: string): unknown {
    if (this.#files.has(path) || !this.#project.files.includes(path)) return this.#files.get(path);
    const revive = (key: unknown, value: unknown): unknown => {
      if (key !== '$ref' || typeof value !== 'string' || value.startsWith('/') || value.includes('://')) return value;
      return `/${value.startsWith('#') ? path + value : posix.join(posix.dirname(path), value)}`;
    };
    try {
      const text = readText(this.#project, path);
      const options = { merge: true, uniqueKeys: false, maxAliasCount: aliasesMax, logLevel: 'error' } as const;
      this.#files.set(path, /\.json$/iu.test(path) ? JSON.parse(text, revive) : parse(text, revive, options));
    } catch (error) {
      const [why] = (error as Error).message.split('\n');
      throw new CommandRefused(`${path} cannot be read (${why}). Correct it, and run this command again.`);
    }
    return this.#files.get(path);
  }

  #follow(reference: string): unknown {
    const [file = '', pointer = ''] = reference.split('#');
    const steps = pointer
      .split('/')
      .slice(1)
      .map((step) => unescape(step).replaceAll('~1', '/').replaceAll('~0', '~'));
    const target = steps.reduce((whole, step) => asPart(whole)[step], this.#load(file.slice(1)));
    if (target === undefined) this.unresolved.add(reference.replace(/^\//u, ''));
    return target;
  }

  /** A part merged with what its `$ref` and `allOf` name, and with the first of its alternatives. */
  resolve(value: unknown): Part {
    const parts = [asPart(value)];
    for (const { $ref, allOf, oneOf, anyOf = oneOf } of parts) {
      if (parts.length > resolutionsMax) break;
      const alternative = asList(anyOf).find((one) => asPart(one)['type'] !== 'null');
      const named = [typeof $ref === 'string' ? this.#follow($ref) : undefined, ...asList(allOf), alternative];
      parts.push(
        ...named
          .filter(Boolean)
          .map(asPart)
          .filter((part) => !parts.includes(part)),
      );
    }
    parts.reverse();
    const properties: Part = Object.assign({}, ...parts.map((part) => asPart(part['properties'])));
    const required = parts.flatMap((part) => asList(part['required']));
    return Object.assign({}, ...parts, { properties }, required.length > 0 && { required });
  }

  /** The port and the common start of all paths. A local server goes first. */
  findServer(): { readonly port: string; readonly basePath: string } {
    const { servers, host = 'localhost', basePath = '' } = this.#root;
    const urls = asList(servers)
      .map(asPart)
      .map(({ url, variables }) =>
        String(url).replaceAll(/\{(\w+)\}/gu, (_, name: string) => String(asPart(asPart(variables)[name])['default'])),
      );
    const chosen = urls.find((one) => /localhost|127\.0/u.test(one)) ?? urls[0] ?? `http://${host}${basePath}`;
    const url = URL.parse(chosen.replace(/^localhost/u, '//$&'), 'http://localhost');
    return { port: url?.port ?? '', basePath: url?.pathname.replace(/\/$/u, '') ?? '' };
  }

  listSecuritySchemes(): Part[] {
    const schemes = this.#root['securityDefinitions'] ?? asPart(this.#root['components'])['securitySchemes'];
    return Object.values(asPart(schemes)).map((scheme) => this.resolve(scheme));
  }

  listEndpoints(): Endpoint[] {
    const paths = Object.entries(this.resolve(this.#root['paths'])).filter(([path]) => path.startsWith('/'));
    return paths.flatMap(([path, written]) => {
      const item = this.resolve(written);
      return Object.keys(item)
        .filter((key) => methods.has(key))
        .map((method) => this.#readEndpoint(path, method, item));
    });
  }

  #readEndpoint(path: string, method: string, item: Part): Endpoint {
    const operation = this.resolve(item[method]);
    const parameters = [...asList(item['parameters']), ...asList(operation['parameters'])].map((one) =>
      this.resolve(one),
    );
    const success = Object.entries(asPart(operation['responses'])).find(([status]) => status.startsWith('2'));
    const response = this.resolve(success?.[1]);
    const hasLocation = Object.keys(asPart(response['headers'])).some((name) => name.toLowerCase() === 'location');
    return {
      method: method.toUpperCase(),
      path: path.replaceAll(/(?<=\/):(\w+)/gu, '{$1}'),
      operationId: String(operation['operationId'] ?? ''),
      parameters: parameters.map((one) => ({ ...this.resolve(one['schema']), ...one })),
      body: readContent(this.resolve(operation['requestBody'])) ?? readBodyParameters(parameters),
      response: { type: 'application/json', schema: response['schema'], ...readContent(response), hasLocation },
    };
  }
}

function readContent({ content }: Part): Endpoint['body'] {
  const types = Object.keys(asPart(content));
  const type = types.find((one) => one.includes('json')) ?? types[0];
  return type === undefined ? undefined : { type, schema: asPart(asPart(content)[type])['schema'] };
}

/** OpenAPI 2 describes a body among the parameters. */
function readBodyParameters(parameters: readonly Part[]): Endpoint['body'] {
  const body = parameters.find((one) => one['in'] === 'body');
  if (body !== undefined) return { type: 'application/json', schema: body['schema'] };
  const fields = parameters.filter((one) => one['in'] === 'formData');
  if (fields.length === 0) return undefined;
  const type = fields.some((one) => one['type'] === 'file')
    ? 'multipart/form-data'
    : 'application/x-www-form-urlencoded';
  return { type, schema: { properties: Object.fromEntries(fields.map((one) => [one['name'], one])) } };
}
