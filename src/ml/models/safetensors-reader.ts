/**
 * The safetensors file format, read strictly (huggingface/safetensors, "Format" in its README; limits as
 * in its safetensors/src/tensor.rs).
 *
 * The file is untrusted, so everything is checked: names are unique, tensors fill the data section without holes or
 * overlaps, and shapes match the byte counts. Numbers of other types become float32, as by PyTorch's `float()`. That is
 * exact for all but F64, and an integer that it would round is refused.
 */
import { compareText } from '../../kernel/ids.ts';
import { truncated } from '../../kernel/text/plain-words.ts';
import { numberTypes, storedNumbers, viewOf, type NumberType } from '../data/arrays/stored-array.ts';
import { floatsOfBytes } from '../floats.ts';
import type { Metadata, NamedTensor } from './safetensors.ts';

/** Thrown for bytes that are not a valid safetensors file. */
export class SafetensorsRefused extends Error {
  static override readonly name = 'SafetensorsRefused';
  override readonly name = 'SafetensorsRefused';
}

export interface SafetensorsFile {
  /** In name order. */
  readonly tensors: readonly NamedTensor[];
  readonly metadata: Metadata;
}

const lengthBytes = 8;
/** The reference implementation's bound on a header. */
const headerBytesMax = 100_000_000;
const exactIntegerMax = 16_777_216;
const metadataName = '__metadata__';
/** The types of the format. */
const knownTypes: ReadonlySet<unknown> = new Set(
  'BOOL F4 F6_E2M3 F6_E3M2 U8 I8 F8_E5M2 F8_E4M3 F8_E8M0 I16 U16 F16 BF16 I32 U32 F64 I64 U64 C64'.split(' '),
);

/** Longer names from a file are truncated in messages. */
const quotedMax = 60;

/** Quotes a name from a file for a message. */
export function quotedName(name: string): string {
  return JSON.stringify(name.length > quotedMax ? `${truncated(name, quotedMax)}…` : name);
}

function refuse(reason: string): never {
  throw new SafetensorsRefused(reason);
}

/** The tensors and the metadata of a file. Throws `SafetensorsRefused`. */
export function readSafetensors(bytes: Uint8Array): SafetensorsFile {
  const header = headerOf(bytes);
  const data = bytes.subarray(lengthBytes + header.bytes);
  const tensors = placedTensors(header, data.length, realTypes).map((tensor) => ({
    name: tensor.name,
    shape: tensor.shape,
    values: floatsOfTensor(tensor, data.subarray(tensor.begin, tensor.end)),
  }));
  tensors.sort((a, b) => compareText(a.name, b.name));
  return { tensors, metadata: metadataOf(header.entries[metadataName]) };
}

/** The types that a reader accepts. */
export interface TensorTypes {
  /** The bytes of one value; undefined if this tensor may not have the type. */
  readonly bytesOf: (type: string, name: string) => number | undefined;
  /** Follows the name of a refused type in the message. */
  readonly advice: string;
}

const numberTypeOf = (type: string): NumberType | undefined =>
  numberTypes.find(({ safetensors }) => safetensors === type);

const realTypes: TensorTypes = {
  bytesOf: (type) => numberTypeOf(type)?.bytes,
  advice: 'that type is not read, so convert it to F32 first',
};

const tablesOfHalves = new Map<string, Float32Array>();

/** Looks each value up among the 65,536 of its type, because a language model has billions. */
function floatsOfHalves(type: NumberType, bytes: Uint8Array): Float32Array {
  if (!tablesOfHalves.has(type.name)) {
    const all = viewOf(new Uint8Array(new Uint16Array(65_536).map((_, bits) => bits).buffer));
    const table = new Float32Array(65_536).map((_, bits) => Number(type.read(all, 2 * bits, true)));
    tablesOfHalves.set(type.name, table);
  }
  const table = tablesOfHalves.get(type.name)!;
  const values = new Float32Array(bytes.length / 2);
  for (let at = 0; at < values.length; at += 1) values[at] = table[bytes[2 * at]! | (bytes[2 * at + 1]! << 8)]!;
  return values;
}

/** The values of a tensor as float32. Throws `SafetensorsRefused`. */
export function floatsOfTensor({ name, type }: Pick<PlacedTensor, 'name' | 'type'>, bytes: Uint8Array): Float32Array {
  if (type === 'F32') return floatsOfBytes(bytes);
  const numberType = numberTypeOf(type)!;
  if (numberType.bytes === 2) return floatsOfHalves(numberType, bytes);
  const { numberAt, textAt } = storedNumbers(bytes, numberType, { littleEndian: true });
  const isInteger = !type.startsWith('F');
  return new Float32Array(bytes.length / numberType.bytes).map((_, at) => {
    const value = numberAt(at);
    if (!isInteger || Math.abs(value) <= exactIntegerMax) return value;
    return refuse(
      `tensor ${quotedName(name)} holds ${textAt(at)}, and float32 rounds integers above ${exactIntegerMax}`,
    );
  });
}

/** Where the tensors of a header lie in a data section of `dataBytes`. Throws `SafetensorsRefused`. */
export function placedTensors(header: Header, dataBytes: number, types: TensorTypes): PlacedTensor[] {
  const placed = Object.entries(header.entries)
    .filter(([name]) => name !== metadataName)
    .map(([name, entry]) => placedTensor(name, entry, types));
  requireNoHoles(placed, dataBytes);
  return placed;
}

/** How many bytes `headerOf` needs of a file that begins with `first`, which are 8 bytes or the whole file. */
export function headerExtent(first: Uint8Array): number {
  const length = first.length < lengthBytes ? 0n : new DataView(first.buffer, first.byteOffset).getBigUint64(0, true);
  return lengthBytes + (length > BigInt(headerBytesMax) ? 1 : Number(length));
}

export interface Header {
  readonly bytes: number;
  readonly entries: Readonly<Record<string, unknown>>;
}

/**
 * `torch.save` writes a zip archive, or formerly a pickle. A header's length may begin with the same bytes, but "{"
 * follows it.
 */
function refusePickled(bytes: Uint8Array): void {
  const isZip = [0x50, 0x4b, 3, 4].every((byte, at) => bytes[at] === byte);
  const isPickle = bytes[0] === 0x80 && [2, 3, 4, 5].includes(bytes[1] ?? 0);
  if (bytes[lengthBytes] === 0x7b || !(isZip || isPickle)) return;
  const convert = 'safetensors.torch.save_file(torch.load("model.pt", weights_only=True), "model.safetensors")';
  refuse(
    `this is ${isZip ? 'a zip archive' : 'a pickle'}, as torch.save writes (.pt), not a safetensors file; convert it: ${convert}`,
  );
}

/** Parses the JSON header of a safetensors file, and refuses one that is malformed or too long. */
export function headerOf(bytes: Uint8Array): Header {
  refusePickled(bytes);
  if (bytes.length < lengthBytes) refuse(`${bytes.length} bytes are fewer than the length of a header`);
  const length = new DataView(bytes.buffer, bytes.byteOffset, lengthBytes).getBigUint64(0, true);
  if (length > BigInt(headerBytesMax)) {
    refuse(`a header of ${length} bytes is longer than the ${headerBytesMax} of the format`);
  }
  const headerBytes = Number(length);
  if (headerBytes > bytes.length - lengthBytes) {
    refuse(`the file is cut short: its header has ${headerBytes} bytes, and ${bytes.length - lengthBytes} are there`);
  }
  const text = headerText(bytes.subarray(lengthBytes, lengthBytes + headerBytes));
  if (!text.startsWith('{')) refuse('the header does not begin with "{"');
  const json = text.slice(0, text.lastIndexOf('}') + 1);
  if (json.length + trailingSpaces(text) !== text.length) {
    refuse('the header is padded with something other than spaces');
  }
  const entries = parsedJson(json);
  requireUniqueNames(json);
  return { bytes: headerBytes, entries };
}

function headerText(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return refuse('the header is not UTF-8 text');
  }
}

/** Scans from the end: a regular expression would restart at every space of a hostile header. */
function trailingSpaces(text: string): number {
  let spaces = 0;
  while (spaces < text.length && text[text.length - 1 - spaces] === ' ') spaces += 1;
  return spaces;
}

/** A text that begins with "{" and parses is an object. */
function parsedJson(json: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(json) as Record<string, unknown>;
  } catch {
    return refuse('the header is not JSON');
  }
}

/**
 * Rejects duplicate keys, of which JSON.parse silently keeps the last. The input is valid JSON, so a string is a key if
 * a colon follows it. The scan is a plain loop, because a regular expression with an alternation per character
 * overflows the stack on long strings.
 */
function requireUniqueNames(json: string): void {
  const open: Set<string>[] = [];
  for (let at = 0; at < json.length; at += 1) {
    const character = json[at];
    if (character === '{') open.push(new Set());
    else if (character === '}') open.pop();
    if (character !== '"') continue;
    const end = endOfText(json, at);
    if (isFollowedByColon(json, end)) noteName(open.at(-1)!, json.slice(at, end));
    at = end - 1;
  }
}

/** The index after the JSON string whose opening quote is at `begin`. */
function endOfText(json: string, begin: number): number {
  let at = begin + 1;
  while (json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at + 1;
}

function isFollowedByColon(json: string, from: number): boolean {
  let at = from;
  while (' \n\r\t'.includes(json[at]!)) at += 1;
  return json[at] === ':';
}

function noteName(names: Set<string>, name: string): void {
  const plain = JSON.parse(name) as string;
  if (names.has(plain)) refuse(`the header has two entries called ${quotedName(plain)}`);
  names.add(plain);
}

export interface PlacedTensor {
  readonly name: string;
  readonly type: string;
  readonly shape: readonly number[];
  /** Byte range in the data section. */
  readonly begin: number;
  readonly end: number;
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

function placedTensor(name: string, entry: unknown, types: TensorTypes): PlacedTensor {
  const called = `tensor ${quotedName(name)}`;
  if (typeof entry !== 'object' || entry === null) refuse(`${called} is not described by an object`);
  const { dtype, shape, data_offsets: offsets, ...others } = entry as Readonly<Record<string, unknown>>;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) refuse(`${called} has an unknown field ${quotedName(unknown)}`);
  if (typeof dtype !== 'string') refuse(`${called} has no type`);
  const valueBytes = types.bytesOf(dtype, name);
  if (valueBytes === undefined && knownTypes.has(dtype)) refuse(`${called} holds ${dtype}; ${types.advice}`);
  if (valueBytes === undefined) refuse(`${called} has an unknown type ${quotedName(dtype)}`);
  if (!Array.isArray(shape) || !shape.every(isCount)) refuse(`${called} has no shape of whole numbers`);
  if (!Array.isArray(offsets) || offsets.length !== 2 || !offsets.every(isCount)) {
    refuse(`${called} has no pair of offsets`);
  }
  const [begin, end] = offsets as [number, number];
  const bytes = (shape as number[]).reduce((product, side) => product * side, valueBytes);
  if (end - begin !== bytes) {
    refuse(`${called} has the shape [${shape.join(', ')}], which is ${bytes} bytes, and offsets ${begin} to ${end}`);
  }
  return { name, type: dtype, shape: shape as number[], begin, end };
}

function requireNoHoles(tensors: readonly PlacedTensor[], dataBytes: number): void {
  let end = 0;
  for (const tensor of tensors.toSorted((a, b) => a.begin - b.begin || a.end - b.end)) {
    const what = tensor.begin > end ? 'a hole' : 'an overlap';
    if (tensor.begin !== end) refuse(`there is ${what} before tensor ${quotedName(tensor.name)}`);
    end = tensor.end;
  }
  if (end > dataBytes) refuse(`the file is cut short: its tensors have ${end} bytes, and ${dataBytes} are there`);
  if (end < dataBytes) refuse(`there are ${dataBytes - end} bytes after the last tensor`);
}

function metadataOf(entry: unknown): Metadata {
  if (entry === undefined) return {};
  const isText =
    typeof entry === 'object' && entry !== null && Object.values(entry).every((value) => typeof value === 'string');
  return isText ? (entry as Metadata) : refuse(`"${metadataName}" maps names to something other than text`);
}
