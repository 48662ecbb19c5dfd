/**
 * Finds the changes of an OpenAPI description that can break a client of the former one.
 *
 * An input may only get wider, and an answer only narrower, apart from new fields. A change whose effect is not known
 * counts as breaking.
 */
import { isDeepStrictEqual as isSame } from 'node:util';
import {
  nameOfReference,
  requestsOf,
  type ApiRequest,
  type Body,
  type JsonSchema,
  type OpenApi,
} from './descriptions.ts';

type Direction = 'input' | 'answer';

const lowerBounds = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'];
const upperBounds = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'];
const understood = new Set([
  ...lowerBounds,
  ...upperBounds,
  'type',
  'enum',
  'anyOf',
  'items',
  'properties',
  'required',
  'additionalProperties',
  'description',
  'title',
  'examples',
  'deprecated',
]);

const missingFrom = <Item>(list: readonly Item[], items: readonly Item[] = []): Item[] =>
  items.filter((item) => !list.some((other) => isSame(item, other)));

/** The parts of an `allOf` without their descriptions, which Effect puts there. */
const constraintsOf = (allOf: unknown = []): object[] =>
  (allOf as JsonSchema[])
    .map((part) => Object.fromEntries(Object.entries(part).filter(([keyword]) => keyword !== 'description')))
    .filter((part) => Object.keys(part).length > 0);

/** The keywords by which `wide` refuses a value that `narrow` takes, without those of its parts. */
function stricterKeywords(wide: JsonSchema, narrow: JsonSchema): string[] {
  const isStricter = (keyword: string): boolean => {
    const [own, other] = [wide[keyword], narrow[keyword]];
    if (keyword === 'type') return own !== other && !(own === 'number' && other === 'integer');
    if (keyword === 'enum') return narrow.enum === undefined || missingFrom(wide.enum!, narrow.enum).length > 0;
    if (keyword === 'additionalProperties') return own === false && other !== false;
    if (keyword === 'allOf') return !isSame(constraintsOf(own), constraintsOf(other));
    if (lowerBounds.includes(keyword)) return Number(other ?? -Infinity) < Number(own);
    if (upperBounds.includes(keyword)) return Number(other ?? Infinity) > Number(own);
    return !understood.has(keyword) && !isSame(own, other);
  };
  return Object.keys(wide).filter(isStricter);
}

class Comparison {
  readonly #former: OpenApi;
  readonly #current: OpenApi;

  constructor(former: OpenApi, current: OpenApi) {
    [this.#former, this.#current] = [former, current];
  }

  request(was: ApiRequest, is: ApiRequest, at: string): string[] {
    const securityOf = ({ security }: ApiRequest, all: OpenApi): object[] => {
      const ways = security ?? all.security ?? [];
      return ways.length === 0 ? [{}] : ways;
    };
    const ways = securityOf(is, this.#current);
    const asksMore =
      !ways.some((way) => isSame(way, {})) && missingFrom(ways, securityOf(was, this.#former)).length > 0;
    const required = (is.parameters ?? []).filter((parameter) => parameter.required === true);
    const parameters = [
      ...missingFrom(was.parameters ?? [], required),
      ...missingFrom(is.parameters ?? [], was.parameters),
    ];
    const successes = missingFrom(Object.keys(was.responses), Object.keys(is.responses)).filter(
      (status) => Number(status) < 400,
    );
    return [
      ...(was.operationId === is.operationId ? [] : [`${at}: its operationId changed`]),
      ...(asksMore ? [`${at}: it needs other credentials`] : []),
      ...parameters.map(({ name }) => `${at}: the parameter ${name} changed`),
      ...missingFrom(is['x-roles'] ?? [], was['x-roles']).map((role) => `${at}: the role ${role} lost it`),
      ...(is.requestBody?.required === true && was.requestBody?.required !== true ? [`${at}: it needs a body`] : []),
      ...this.#body(was.requestBody ?? {}, is.requestBody ?? {}, 'input', `${at} input`),
      ...successes.map((status) => `${at}: the status ${status} is a new success`),
      ...Object.entries(was.responses).flatMap(([status, answer]) =>
        status in is.responses
          ? this.#body(answer, is.responses[status]!, 'answer', `${at} ${status}`)
          : [`${at}: ${status} is gone`],
      ),
    ];
  }

  #body(former: Body, current: Body, direction: Direction, at: string): string[] {
    const resolved = (body: Body, { components }: OpenApi): Body =>
      body.$ref ? components.responses[nameOfReference(body.$ref)]! : body;
    const [was, is] = [resolved(former, this.#former), resolved(current, this.#current)];
    return [
      ...missingFrom(Object.keys(is.headers ?? {}), Object.keys(was.headers ?? {})).map(
        (name) => `${at}: the header ${name} is gone`,
      ),
      ...((was['x-code'] ?? is['x-code']) === is['x-code'] ? [] : [`${at}: its code changed`]),
      ...Object.entries(was.content ?? {}).flatMap(([type, { schema }]) =>
        is.content?.[type] ? this.#schema(schema, is.content[type].schema, direction, at) : [`${at}: ${type} is gone`],
      ),
    ];
  }

  #schema(former: JsonSchema, current: JsonSchema, direction: Direction, at: string): string[] {
    const resolved = ({ $ref, ...own }: JsonSchema, { components }: OpenApi): JsonSchema =>
      $ref === undefined ? own : { ...components.schemas[nameOfReference($ref)]!, ...own };
    const [was, is] = [resolved(former, this.#former), resolved(current, this.#current)];
    const [wide, narrow] = direction === 'input' ? [is, was] : [was, is];
    const compare = (one: JsonSchema, other: JsonSchema, where = at): string[] =>
      direction === 'input' ? this.#schema(other, one, direction, where) : this.#schema(one, other, direction, where);
    const variantsOf = ({ anyOf, ...common }: JsonSchema): JsonSchema[] =>
      anyOf!.map((variant) => ({ ...common, ...variant }));
    if (narrow.anyOf) return variantsOf(narrow).flatMap((variant) => compare(wide, variant));
    if (wide.anyOf) {
      return variantsOf(wide)
        .map((variant) => compare(variant, narrow))
        .toSorted((a, b) => a.length - b.length)[0]!;
    }
    const rest = (schema: JsonSchema): JsonSchema =>
      typeof schema.additionalProperties === 'object' ? schema.additionalProperties : {};
    return [
      ...stricterKeywords(wide, narrow).map((keyword) => `${at}: ${keyword} changed`),
      ...missingFrom(narrow.required ?? [], wide.required)
        .filter((name) => is.properties?.[name] !== undefined)
        .map((name) => `${at}.${name}: it is ${direction === 'input' ? 'now' : 'no longer'} required`),
      ...Object.entries(was.properties ?? {}).flatMap(([name, field]) =>
        is.properties?.[name]
          ? this.#schema(field, is.properties[name], direction, `${at}.${name}`)
          : [`${at}.${name}: it is gone`],
      ),
      ...(wide.items ? compare(wide.items, narrow.items ?? {}, `${at}[]`) : []),
      ...(typeof wide.additionalProperties === 'object' ? compare(rest(wide), rest(narrow), `${at}.*`) : []),
    ];
  }
}

/** One sentence for each. The schemas must not be recursive. */
export function breakingChanges(former: OpenApi, current: OpenApi): string[] {
  const comparison = new Comparison(former, current);
  const [was, is] = [former.components, current.components];
  return [
    ...new Set([
      // Generated clients name their types after components.
      ...missingFrom(Object.keys(is.schemas), Object.keys(was.schemas)).map((name) => `the schema ${name} is gone`),
      ...missingFrom(Object.entries(is.securitySchemes), Object.entries(was.securitySchemes)).map(
        ([name]) => `the scheme ${name} changed`,
      ),
      ...requestsOf(former).flatMap(({ method, path, ...request }) => {
        const [at, now] = [`${method.toUpperCase()} ${path}`, current.paths[path]?.[method]];
        return now === undefined ? [`${at}: it is gone`] : comparison.request(request, now, at);
      }),
    ]),
  ];
}
