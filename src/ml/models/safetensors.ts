/**
 * Writes the safetensors file format (huggingface/safetensors, "Format" in its README).
 *
 * u64 little-endian length of the header; a JSON header that begins with "{" and is padded with
 * spaces, here to a multiple of eight; then the data section. Each entry of the header names dtype,
 * shape and data offsets; tensors leave no holes. This file writes them in name order, so the
 * data section of a model in F32 equals its parameter blob.
 */
import { compareText } from '../../kernel/ids.ts';
import { bytesOfFloats } from '../floats.ts';

export interface NamedTensor {
  readonly name: string;
  readonly shape: readonly number[];
  /** Row-major values. */
  readonly values: Float32Array;
}

export type IntegerTensor = Omit<NamedTensor, 'values'> & { readonly values: Int32Array };

/** A file's metadata as string keys and values. */
export type Metadata = Readonly<Record<string, string>>;

/** Encodes tensors as a file, sorting them by name. */
export function writeSafetensors(
  tensors: readonly (NamedTensor | IntegerTensor)[],
  metadata: Metadata = {},
): Uint8Array {
  const ordered = [...tensors].sort((a, b) => compareText(a.name, b.name));
  const entries: [string, unknown][] = Object.keys(metadata).length > 0 ? [['__metadata__', metadata]] : [];
  let offset = 0;
  for (const { name, shape, values } of ordered) {
    const dtype = values instanceof Int32Array ? 'I32' : 'F32';
    entries.push([name, { dtype, shape, data_offsets: [offset, offset + values.byteLength] }]);
    offset += values.byteLength;
  }
  const header = `{${entries.map(([name, entry]) => `${JSON.stringify(name)}:${JSON.stringify(entry)}`).join(',')}}`;
  const text = new TextEncoder().encode(header);
  const headerBytes = Math.ceil(text.length / 8) * 8;
  const bytes = new Uint8Array(8 + headerBytes + offset).fill(0x20, 8, 8 + headerBytes);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(headerBytes), true);
  bytes.set(text, 8);
  let at = 8 + headerBytes;
  for (const { values } of ordered) {
    bytes.set(bytesOfFloats(new Float32Array(values.buffer, values.byteOffset, values.length)), at);
    at += values.byteLength;
  }
  return bytes;
}
