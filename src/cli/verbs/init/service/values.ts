/** Makes numbers and texts that are valid under an OpenAPI schema, and writes values as parameters and forms. */
import { asList, asPart, type Part } from './openapi.ts';

/** A field of a query or a form. */
export type Pair = [name: string, value: string];

const formatValues: Readonly<Record<string, string>> = {
  date: '2031-01-01',
  'date-time': '2031-01-01T00:00:00Z',
  time: '12:00:00Z',
  duration: 'P1D',
  uuid: '00000000-0000-4000-8000-000000000001',
  uri: 'https://example.com/',
  url: 'https://example.com/',
  hostname: 'example.com',
  ipv4: '192.0.2.1',
  ipv6: '2001:db8::1',
  byte: 'dGV4dA==',
};

/** A drawn input, such as `v123`, has at most this many characters in a workload of 10,000 calls. */
const inputLengthMax = 5;
const paddingLengthMax = 1_000;
/** A pattern may take exponential time on a longer text. */
const patternTextLengthMax = 20;

/** The example or default of a schema or a parameter. */
export const findExample = (schema: Part): unknown =>
  schema['example'] ?? asList(schema['examples'])[0] ?? schema['default'] ?? undefined;

/** The schema of a parameter, with the parameter's own example. OpenAPI 2 has both in one object. */
export function findSchemaOf(parameter: Part): Part {
  const { schema = asPart(Object.values(asPart(parameter['content']))[0])['schema'], example } = parameter;
  return schema === undefined ? parameter : { allOf: [schema], ...(example !== undefined && { example }) };
}

/** Whether null is valid under a schema, in any of the ways to say so. */
export function isNullable({ nullable, type, oneOf, anyOf = oneOf }: Part): boolean {
  return nullable === true || [type, ...asList(anyOf).map((one) => asPart(one)['type'])].flat().includes('null');
}

/** Whether a short text matches the `pattern` of a schema. A pattern that JavaScript cannot read matches nothing. */
export function fitsPattern({ pattern = '' }: Part, text: string): boolean {
  try {
    return new RegExp(String(pattern), 'u').test(text.slice(-patternTextLengthMax));
  } catch {
    return false;
  }
}

/**
 * A bound and whether it is excluded. OpenAPI 3.1 writes an excluded bound as a number, and earlier versions as a flag.
 */
function readBound(bound: unknown, exclusive: unknown, absent: number): [value: number, isExcluded: boolean] {
  return typeof exclusive === 'number' ? [exclusive, true] : [Number(bound ?? absent), exclusive === true];
}

/**
 * The valid number nearest to `wanted`. A field without an example wants 1, because `always: counter` counts 1 for a
 * fixed amount.
 */
export function draftNumber(schema: Part, wanted: number): number {
  const [low, excludesLow] = readBound(schema['minimum'], schema['exclusiveMinimum'], -Infinity);
  const [high, excludesHigh] = readBound(schema['maximum'], schema['exclusiveMaximum'], Infinity);
  const step = Number(schema['multipleOf'] ?? 1);
  const first = excludesLow ? Math.floor(low / step) + 1 : Math.ceil(low / step);
  const last = excludesHigh ? Math.ceil(high / step) - 1 : Math.floor(high / step);
  if (first > last) return (low + high) / 2;
  const factor = Math.min(Math.max(first, Math.ceil(wanted / step)), last);
  // 3 × 0.1 is not 0.3 in binary.
  return Number((factor * step).toPrecision(15));
}

/**
 * The text for a schema under which a drawn input may be invalid; undefined if no valid text is known, or any input
 * fits.
 */
export function findFixedText(schema: Part): unknown {
  const minLength = Math.min(paddingLengthMax, Number(schema['minLength'] ?? 0));
  const maxLength = Number(schema['maxLength'] ?? Infinity);
  const isTight = maxLength < minLength + inputLengthMax;
  if (!isTight && maxLength >= 8 && !('pattern' in schema || 'format' in schema)) return undefined;
  const filler = isTight ? 'x'.repeat(Math.min(maxLength, Math.max(1, minLength))) : undefined;
  return findExample(schema) ?? formatValues[String(schema['format'])] ?? filler;
}

/** What stands before a drawn input, so that the text is long enough, and not too long. */
export function draftPadding(schema: Part): string {
  const minLength = Math.min(paddingLengthMax, Number(schema['minLength'] ?? 0));
  return 'text'.padEnd(minLength, 'x').slice(0, Math.max(0, Number(schema['maxLength'] ?? Infinity) - inputLengthMax));
}

const separators: Readonly<Record<string, string>> = {
  spaceDelimited: ' ',
  pipeDelimited: '|',
  ssv: ' ',
  tsv: '\t',
  pipes: '|',
};

const writeItem = (value: unknown): string => (typeof value === 'object' ? JSON.stringify(value) : String(value));

/** The fields of one parameter, by its `style` and `explode`, or by the `collectionFormat` of OpenAPI 2. */
export function writeParameter(parameter: Part, value: unknown): Pair[] {
  const { name: written, in: place, schema, content, collectionFormat, style = collectionFormat } = parameter;
  const name = String(written);
  if (content !== undefined || typeof value !== 'object' || value === null) return [[name, writeItem(value)]];

  const entries = Object.entries(asPart(value)).map(([key, item]): Pair => [key, writeItem(item)]);
  if (style === 'deepObject') return entries.map(([key, item]) => [`${name}[${key}]`, item]);
  const isExplodedByDefault =
    style === 'multi' || (place === 'query' && schema !== undefined && (style ?? 'form') === 'form');
  const isExploded = parameter['explode'] ?? isExplodedByDefault;
  if (isExploded && place === 'query') return entries.map(([key, item]) => [Array.isArray(value) ? name : key, item]);

  const items = entries.map(([key, item]) => (Array.isArray(value) ? item : `${key}${isExploded ? '=' : ','}${item}`));
  return [[name, items.join(separators[String(style)] ?? ',')]];
}

/** The fields of a form's body. A list repeats its field, and an object is JSON. */
export const listFormFields = (body: Part): Pair[] =>
  Object.entries(body).flatMap(([name, value]) => [value].flat().map((item): Pair => [name, writeItem(item)]));

/** A query or the body of a form, whose `{FIELD}`s stay readable. */
export const writeForm = (pairs: readonly Pair[]): string =>
  new URLSearchParams([...pairs]).toString().replaceAll(/%7B(\w+)%7D/gu, '{$1}');
