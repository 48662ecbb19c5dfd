/**
 * Recipes: how an intruder computes a value from what it has heard, such as `mac(SHA256, shared, hello.challenge)`. The
 * checker writes them, and the fault `intrude` evaluates them with real cryptography.
 */
import type { Value } from '../kernel/codec.ts';
import { concatBytes, fromHex, toHex } from '../kernel/encoding/bytes.ts';
import { tagBytes, type CipherName, type HashName, type Primitives } from './primitives.ts';

/** A word is a name, a field of a heard message (`hello.key`), a constant (`0x01ff`) or a parameter. */
export type Recipe = string | { readonly call: string; readonly inputs: readonly Recipe[] };

/** A recipe cannot be read or evaluated. The message never shows a value. */
export class RecipeFailed extends Error {
  static override readonly name = 'RecipeFailed';
  override readonly name = 'RecipeFailed';
}

/** What recipes are evaluated in. Lookups give undefined for what the intruder does not have. */
export interface RecipeScope {
  readonly primitives: Primitives;
  named(name: string): Value | undefined;
  publicKeyOf(node: string): Uint8Array | undefined;
  secretKeyOf(node: string): Uint8Array | undefined;
}

type Parameter = 'bytes' | 'text' | 'hash' | 'cipher' | 'count' | 'name' | 'node';
type Bytes = Uint8Array;
type RecipeFunction = readonly [
  parameters: readonly Parameter[],
  apply: (scope: RecipeScope, ...inputs: never[]) => Value | undefined,
];

const nothing = new Uint8Array(0);
const lettersMax = 16_384;
const depthMax = 32;
const bytesMax = 65_536;

function ownBytes({ primitives }: RecipeScope, name: string, length: number): Bytes {
  const blocks = primitives.deriveKeys(
    'SHA256',
    nothing,
    new TextEncoder().encode(`intruder ${name}`),
    nothing,
    Math.ceil(length / 32),
  );
  return concatBytes(...blocks).slice(0, length);
}

/** All ciphers add a key stream, so sealing twice decrypts. The intruder does not need the bound data for that. */
const decrypt = ({ primitives }: RecipeScope, cipher: CipherName, key: Bytes, nonce: Bytes, sealed: Bytes): Bytes =>
  primitives.seal(cipher, key, nonce, nothing, sealed.subarray(0, -tagBytes)).slice(0, -tagBytes);

const functions = new Map(
  Object.entries<RecipeFunction>({
    own: [['name', 'count'], ownBytes],
    publicKeyOf: [['node'], (scope, node: string) => scope.publicKeyOf(node)],
    secretKeyOf: [['node'], (scope, node: string) => scope.secretKeyOf(node)],
    // Any number of inputs.
    concat: [[], (_, ...parts: Bytes[]) => concatBytes(...parts)],
    slice: [['bytes', 'count', 'count'], (_, bytes: Bytes, from: number, to: number) => bytes.slice(from, to)],
    toHex: [['bytes'], (_, bytes: Bytes) => toHex(bytes)],
    fromHex: [['text'], (_, text: string) => fromHex(text)],
    hash: [['hash', 'bytes'], ({ primitives }, ...inputs: [HashName, Bytes]) => primitives.hash(...inputs)],
    mac: [
      ['hash', 'bytes', 'bytes'],
      ({ primitives }, ...inputs: [HashName, Bytes, Bytes]) => primitives.mac(...inputs),
    ],
    deriveKey: [
      ['hash', 'bytes', 'bytes', 'bytes', 'count'],
      ({ primitives }, ...[hash, salt, material, info, index]: [HashName, Bytes, Bytes, Bytes, number]) =>
        primitives.deriveKeys(hash, salt, material, info, index + 1)[index],
    ],
    seal: [
      ['cipher', 'bytes', 'bytes', 'bytes', 'bytes'],
      ({ primitives }, ...inputs: [CipherName, Bytes, Bytes, Bytes, Bytes]) => primitives.seal(...inputs),
    ],
    decrypt: [['cipher', 'bytes', 'bytes', 'bytes'], decrypt],
    publicKey: [['bytes'], ({ primitives }, secret: Bytes) => primitives.publicKey(secret)],
    agree: [['bytes', 'bytes'], ({ primitives }, ...inputs: [Bytes, Bytes]) => primitives.agree(...inputs)],
    verifyingKey: [['bytes'], ({ primitives }, secret: Bytes) => primitives.verifyingKey(secret)],
    sign: [['bytes', 'bytes'], ({ primitives }, ...inputs: [Bytes, Bytes]) => primitives.sign(...inputs)],
    rsaSecret: [['bytes'], ({ primitives }, entropy: Bytes) => primitives.rsaKeys(entropy).secret],
    rsaPublic: [['bytes'], ({ primitives }, entropy: Bytes) => primitives.rsaKeys(entropy).publicKey],
    rsaWrap: [
      ['bytes', 'bytes', 'bytes'],
      ({ primitives }, ...inputs: [Bytes, Bytes, Bytes]) => primitives.rsaWrap(...inputs),
    ],
    rsaUnwrap: [['bytes', 'bytes'], ({ primitives }, ...inputs: [Bytes, Bytes]) => primitives.rsaUnwrap(...inputs)],
  }),
);

/** The parameters that are written as one word. */
const wordRules: Partial<Record<Parameter, readonly [RegExp, string]>> = {
  hash: [/^(?:SHA256|BLAKE2s)$/u, 'SHA256 or BLAKE2s'],
  cipher: [/^(?:X?ChaChaPoly|AESGCM|SMSG)$/u, 'ChaChaPoly, XChaChaPoly, AESGCM or SMSG'],
  count: [/^\d{1,4}$/u, 'a number below 10000'],
  name: [/^/u, 'a name'],
  node: [/^/u, 'a node'],
};

export const recipeOf = (call: string, ...inputs: readonly Recipe[]): Recipe => ({ call, inputs });

/** Parses a recipe, which is a name or a call whose inputs are recipes. Throws `RecipeFailed`. */
export function parseRecipe(text: string): Recipe {
  if (text.length > lettersMax) throw new RecipeFailed(`a recipe has at most ${lettersMax} characters`);
  const tokens = (text.match(/[\w.-]+|\S/gu) ?? []).toReversed();
  const unexpectedError = (wanted: string): RecipeFailed =>
    new RecipeFailed(`expected ${wanted} ${tokens.length === 0 ? 'at the end' : `before "${tokens.at(-1)}"`}`);
  const takes = (token: string): boolean => tokens.at(-1) === token && tokens.pop() !== undefined;
  const parse = (depth: number): Recipe => {
    if (depth > depthMax) throw new RecipeFailed(`a recipe nests at most ${depthMax} calls: name its parts with "let"`);
    if (!/^\w/u.test(tokens.at(-1) ?? '')) throw unexpectedError('a name or a call');
    const word = tokens.pop()!;
    if (!takes('(')) return word;
    const inputs = [parse(depth + 1)];
    while (takes(',')) inputs.push(parse(depth + 1));
    if (!takes(')')) throw unexpectedError('"," or ")"');
    return { call: word, inputs };
  };
  const recipe = parse(0);
  if (tokens.length > 0) throw unexpectedError('the end');
  return recipe;
}

/** Checks functions, parameters and names without evaluating. Throws `RecipeFailed`. */
export function checkRecipe(
  recipe: Recipe,
  names: ReadonlySet<string>,
  onNode: (node: string, call: string) => void,
): void {
  if (typeof recipe === 'string') {
    if (/^0x(?:[0-9a-f]{2})*$/u.test(recipe) || names.has(recipe.split('.')[0]!)) return;
    throw new RecipeFailed(`"${recipe}" is neither a constant such as 0x01ff, nor named by an earlier "hear" or "let"`);
  }
  const { call, inputs } = recipe;
  const [parameters] = functions.get(call) ?? [];
  if (parameters === undefined) {
    throw new RecipeFailed(`there is no function "${call}": use ${[...functions.keys()].join(', ')}`);
  }
  if (parameters.length > 0 && parameters.length !== inputs.length) {
    throw new RecipeFailed(`write ${call}(${parameters.join(', ')})`);
  }
  for (const [index, input] of inputs.entries()) {
    const [pattern, wanted] = wordRules[parameters[index] ?? 'bytes'] ?? [];
    if (pattern === undefined) checkRecipe(input, names, onNode);
    else if (typeof input !== 'string' || !pattern.test(input)) {
      throw new RecipeFailed(`input ${index + 1} of ${call} must be ${wanted}`);
    } else if (parameters[index] === 'node') onNode(input, call);
  }
}

/** The value of a checked recipe. Throws `RecipeFailed`. */
export function evaluateRecipe(recipe: Recipe, scope: RecipeScope): Value {
  if (typeof recipe === 'string') return recipe.startsWith('0x') ? fromHex(recipe.slice(2)) : lookUp(recipe, scope);
  const { call } = recipe;
  const [parameters, apply] = functions.get(call)!;
  const inputs = recipe.inputs.map((input, index) => {
    const parameter = parameters[index] ?? 'bytes';
    if (parameter in wordRules) return parameter === 'count' ? Number(input) : input;
    const value = evaluateRecipe(input, scope);
    const fitsParameter =
      parameter === 'text' ? typeof value === 'string' : value instanceof Uint8Array && value.length <= bytesMax;
    if (fitsParameter) return value;
    throw new RecipeFailed(
      `input ${index + 1} of ${call} must be ${parameter === 'text' ? 'text' : `at most ${bytesMax} bytes`}`,
    );
  });
  let value: Value | undefined;
  try {
    value = apply(scope, ...(inputs as never[]));
  } catch (cause) {
    throw new RecipeFailed(`an input of ${call} has the wrong length or form`, { cause });
  }
  if (value === undefined) throw new RecipeFailed(`${call} has no result for its inputs`);
  return value;
}

function lookUp(word: string, scope: RecipeScope): Value {
  const [name, ...path] = word.split('.');
  let value = scope.named(name!);
  for (const key of path) {
    value = Object.entries<Value>((value ?? {}) as Record<string, Value>).find(([field]) => field === key)?.[1];
  }
  if (value === undefined) throw new RecipeFailed(`${name} has no field ${path.join('.')}`);
  return value;
}
