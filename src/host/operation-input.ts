/** Validates the input of an operation before an actor sees it. The same checks apply wherever the call comes from. */
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import type { OperationDefinition, OperationDefinitions } from '../authoring/actors/define.ts';
import { makeValidator } from '../authoring/protocols/schemas/acceptance.ts';
import { formatMisfits, fromJsonForm, jsonFormRemedy } from '../authoring/protocols/schemas/json-form.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { utf8Length } from '../kernel/encoding/encoded-size.ts';
import { limits } from '../kernel/limits.ts';
import { abridged, groupDigits, printable } from '../kernel/text/plain-words.ts';
import { isObject, describeValue } from '../kernel/user-code/user-calls.ts';
import { isPlainMap, isRecord, isSet, isTypedArray, toPlain } from '../kernel/values/rich-values.ts';

/** Why an operation is declined before its actor sees it. */
export type InputRefusal = {
  readonly declined: 'unknownOperation' | 'badInput' | 'tooLarge';
  /** Such as `entries[2].key`; empty if no single field is at fault. */
  readonly field: string;
  /** A printable sentence without capital and full stop. It names the field. */
  readonly message: string;
};

export type JudgedInput = { readonly input: ValueMap } | InputRefusal;

type Path = readonly PropertyKey[];

const mebibytes = (bytes: number): string => `${bytes / 1_048_576} MiB`;
const shorten = (text: string, lengthMax: number): string => printable(abridged(text, lengthMax).toWellFormed());

/** `problem` continues a sentence whose subject is the field. */
export function inputRefusalAt(
  path: Path,
  problem: string,
  declined: InputRefusal['declined'] = 'badInput',
): InputRefusal {
  const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${shorten(String(step), 60)}`));
  const field = steps.join('').replace(/^\./u, '');
  return { declined, field, message: `${path.length === 0 ? 'the input' : `the field "${field}"`} ${problem}` };
}

/**
 * The plain input that the actor gets, or why the call is declined. `given` may hold rich values or their JSON forms.
 */
export function judgeInput(operations: OperationDefinitions | undefined, name: string, given: unknown): JudgedInput {
  if (operations === undefined || !Object.hasOwn(operations, name)) {
    const names = Object.keys(operations ?? {}).join(', ') || 'none';
    const message = `there is no operation ${describeValue(name)}: the role has ${names}`;
    return { declined: 'unknownOperation', field: '', message };
  }
  if (!isRecord(given)) return inputRefusalAt([], `is ${describeValue(given)}: give an object with the fields`);
  const { input: schema, isTyped = false } = operations[name]!;
  try {
    const fields = withDefaults(schema, given);
    return new InputWalk(isTyped).refusalOf(fields) ?? bySchema(schema, fields, isTyped);
  } catch (error) {
    return inputRefusalAt([], `could not be checked: ${shorten(String(error), 200)}`);
  }
}

/** A field that is `undefined` counts as left out. */
function withDefaults(schema: InputSchema, given: object): Readonly<Record<string, unknown>> {
  const fields = Object.fromEntries(Object.entries(given).filter(([, part]) => part !== undefined));
  for (const [name, { ast }] of Object.entries(schema.fields)) {
    if (ast.encoding === undefined || Object.hasOwn(fields, name)) continue;
    const filled = Schema.decodeUnknownResult(Schema.Struct({ [name]: Schema.make<Schema.Codec<unknown>>(ast) }))({});
    if (Result.isSuccess(filled)) Object.assign(fields, filled.success);
  }
  return fields;
}

const depthMaxOf = (isTyped: boolean): number => (isTyped ? limits.inputDepthMax : limits.untypedInputDepthMax);

export const tooDeep = (path: Path, levels: number): InputRefusal =>
  inputRefusalAt(path.slice(0, 1), `nests deeper than ${levels} levels: flatten it`);

export const tooManyItems = (path: Path): InputRefusal =>
  inputRefusalAt(
    path.slice(0, 1),
    `goes past the ${groupDigits(limits.inputItemsMax)} values of one input`,
    'tooLarge',
  );

/** Finds what no message, record or state could hold, even if the schema allows it. */
class InputWalk {
  readonly #path: PropertyKey[] = [];
  readonly #isTyped: boolean;
  #bytes = 0;
  #items = 0;

  constructor(isTyped: boolean) {
    this.#isTyped = isTyped;
  }

  refusalOf(value: unknown): InputRefusal | undefined {
    // Numbers count as bytes, so that a long vector fits.
    if (typeof value === 'number' && (Number.isFinite(value) || !this.#isTyped)) return this.#checkSize(8);
    this.#items += 1;
    if (this.#items > limits.inputItemsMax) return tooManyItems(this.#path);
    if (value === null || typeof value === 'boolean') return undefined;
    if (typeof value === 'string') return this.#checkText(value);
    if (value instanceof Float32Array || value instanceof Float64Array) return this.#checkFloats(value);
    if (isTypedArray(value)) return this.#checkSize(value.byteLength);
    if (typeof value === 'number') return inputRefusalAt(this.#path, `is ${value}: give a finite number`);
    if (typeof value === 'bigint') return this.#checkDigits(String(value).length);
    if (isPlainMap(value) || isSet(value)) return this.#checkParts([...value].entries());
    if (Array.isArray(value)) return this.#checkParts(value.entries());
    if (isRecord(value)) return this.#checkParts(Object.entries(value));
    return inputRefusalAt(this.#path, `is ${describeValue(value)}, which cannot be stored`);
  }

  #checkParts(parts: Iterable<readonly [string | number, unknown]>): InputRefusal | undefined {
    if (this.#path.length >= depthMaxOf(this.#isTyped)) return tooDeep(this.#path, this.#path.length);
    for (const [key, part] of parts) {
      this.#path.push(key);
      const refusal = this.#checkKey(key) ?? this.refusalOf(part);
      if (refusal !== undefined) return refusal;
      this.#path.pop();
    }
    return undefined;
  }

  #checkFloats(floats: Float32Array | Float64Array): InputRefusal | undefined {
    const index = floats.findIndex((float) => !Number.isFinite(float));
    if (index === -1) return this.#checkSize(floats.byteLength);
    return inputRefusalAt([...this.#path, index], `is ${floats[index]}: give a finite number`);
  }

  #checkKey(key: string | number): InputRefusal | undefined {
    if (key === '__proto__') return inputRefusalAt(this.#path, 'has a name that JavaScript reserves: rename it');
    return typeof key === 'string' ? this.#checkText(key) : undefined;
  }

  #checkDigits(digits: number): InputRefusal | undefined {
    if (digits <= limits.bigIntDigitsMax) return this.#checkSize(digits);
    return inputRefusalAt(this.#path, `has more than ${groupDigits(limits.bigIntDigitsMax)} digits`, 'tooLarge');
  }

  #checkText(text: string): InputRefusal | undefined {
    if (text.isWellFormed()) return this.#checkSize(utf8Length(text));
    return inputRefusalAt(this.#path, 'holds half a surrogate pair, which has no form in UTF-8');
  }

  #checkSize(bytes: number): InputRefusal | undefined {
    const { inputValueBytesMax, inputBytesMax } = limits;
    if (bytes > inputValueBytesMax) {
      const problem = `has ${groupDigits(bytes)} bytes, and may have ${mebibytes(inputValueBytesMax)}: split it`;
      return inputRefusalAt(this.#path, problem, 'tooLarge');
    }
    this.#bytes += bytes;
    if (this.#bytes <= inputBytesMax) return undefined;
    return inputRefusalAt(this.#path, `goes past the ${mebibytes(inputBytesMax)} of one input`, 'tooLarge');
  }
}

type InputSchema = OperationDefinition['input'];

const acceptances = new WeakMap<InputSchema, (value: unknown) => boolean>();

function bySchema(schema: InputSchema, given: Readonly<Record<string, unknown>>, isTyped: boolean): JudgedInput {
  const depthMax = depthMaxOf(isTyped);
  let accepts = acceptances.get(schema);
  if (accepts === undefined) acceptances.set(schema, (accepts = makeValidator(schema, 'refused')));
  const rich = accepts(given) ? given : Object.assign({}, fromJsonForm(schema, given));
  if (rich !== given && !accepts(rich)) return whyRefused(schema, rich);
  // A list has the limit of a typed array only once it has become one.
  const refusal = rich === given ? undefined : new InputWalk(isTyped).refusalOf(rich);
  if (refusal !== undefined) return refusal;
  const input = toPlain(rich);
  if (input === given) return { input };
  // The plain form of a Map has three levels.
  const deep = Object.keys(input).find((field) => nestsDeeper(input[field], depthMax - 1));
  return deep === undefined ? { input } : tooDeep([deep], depthMax);
}

function nestsDeeper(value: unknown, levels: number): boolean {
  if (!isObject(value) || value instanceof Uint8Array) return false;
  return levels === 0 || Object.values(value).some((part) => nestsDeeper(part, levels - 1));
}

function whyRefused(schema: InputSchema, input: object): InputRefusal {
  const other = Object.keys(input).find((field) => !Object.hasOwn(schema.fields, field));
  if (other !== undefined) {
    return inputRefusalAt(
      [other],
      `is unknown: the operation has ${Object.keys(schema.fields).join(', ') || 'no field'}`,
    );
  }
  const decoded = Schema.decodeUnknownResult(Schema.toType(schema), { onExcessProperty: 'error' })(input);
  const [issue] = Result.isFailure(decoded) ? formatMisfits(decoded.failure.issue).issues : [];
  if (issue === undefined) return inputRefusalAt([], 'does not follow the schema');
  const path = (issue.path ?? []).map((step) => (typeof step === 'object' ? step.key : step));
  if (issue.message === 'Missing key') return inputRefusalAt(path, 'is missing');
  return inputRefusalAt(
    path,
    `does not follow the schema: ${shorten(issue.message, 200)}${jsonFormRemedy(issue.message)}`,
  );
}
