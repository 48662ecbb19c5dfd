/**
 * The arrays of .npy and .npz files (numpy.lib.format, versions 1 to 3) and of safetensors files. Pickles are never
 * read.
 */
import { headerOf, SafetensorsRefused } from '../../models/safetensors-reader.ts';
import { DatasetRefused, type NamedFile } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { quoted } from '../table/values.ts';
import {
  dimensionsMax,
  numberTypes,
  storedNumbers,
  stridesOf,
  valuesIn,
  viewOf,
  type StoredArray,
  type StoredArrays,
  type StoredValues,
} from './stored-array.ts';
import { isZip, zipMembers } from './zip-file.ts';

const npyMagic = [0x93, 0x4e, 0x55, 0x4d, 0x50, 0x59]; // "\x93NUMPY"
/** Maximum header length, the same as in NumPy. */
const npyHeaderMax = 10_000;
/** Maximum length of a string in an array. */
const textMax = 4_096;
const isNpy = (bytes: Uint8Array): boolean => npyMagic.every((byte, index) => bytes[index] === byte);

/**
 * Reads the arrays of a file, detecting the format from its first bytes. A .npy file's array is named `arr_0`. Throws
 * `DatasetRefused`.
 */
export function arraysOf(file: NamedFile, expected: 'numpy' | 'safetensors', gunzip: Gunzip): StoredArrays {
  const { name, bytes } = file;
  if (isNpy(bytes)) return new Map([['arr_0', () => npyArray(file)]]);
  const writer = expected === 'numpy' ? 'numpy.save or numpy.savez' : 'safetensors.torch.save_file';
  const other = (what: string): DatasetRefused => new DatasetRefused(name, `${what}: write the arrays with ${writer}`);
  if (isZip(bytes)) {
    const members = [...zipMembers(file, gunzip)];
    if (members.some(([member]) => member.endsWith('data.pkl'))) {
      throw other('this is a file of torch.save, whose pickles are not read');
    }
    return new Map(
      members
        .filter(([member]) => member.endsWith('.npy'))
        .map(([member, unpack]) => {
          const key = member.slice(0, -'.npy'.length);
          return [key, () => npyArray({ name: `${name}[${quoted(key)}]`, bytes: unpack() })];
        }),
    );
  }
  if (bytes[8] === 0x7b) return tensorsOf(file);
  if (new TextDecoder().decode(bytes.subarray(0, 40)).includes('git-lfs')) {
    throw new DatasetRefused(name, 'this is a Git LFS pointer: `git lfs pull` downloads the file');
  }
  if (bytes[0] === 0x80) throw other('this is a pickle, which is not read');
  throw other(`this is not a ${expected === 'numpy' ? 'NumPy' : expected} file`);
}

/** Throws `DatasetRefused`. */
export function npyArray({ name, bytes }: NamedFile): StoredArray {
  if (!isNpy(bytes) || bytes.length < 12) {
    throw new DatasetRefused(name, 'this is not a .npy file: write it with numpy.save');
  }
  const version = bytes[6]!;
  if (version < 1 || version > 3) {
    throw new DatasetRefused(name, `version ${version} of the .npy format is unknown; 1 to 3 are read`);
  }
  const [headerAt, length] =
    version === 1 ? [10, viewOf(bytes).getUint16(8, true)] : [12, viewOf(bytes).getUint32(8, true)];
  const header = new TextDecoder()
    .decode(bytes.subarray(headerAt, headerAt + Math.min(length, npyHeaderMax)))
    .replaceAll(/['"\s]/gu, '');
  if (header.includes('descr:[')) {
    throw new DatasetRefused(
      name,
      'the array has named fields: save each as an array of its own with numpy.savez, or all as CSV',
    );
  }
  const [, endian, code] = /descr:([<>|=]?)([^,}]+)/u.exec(header) ?? [];
  const order = /fortran_order:(True|False)/u.exec(header)?.[1];
  const sides = /shape:\(([\d,L]*)\)/u.exec(header)?.[1];
  const shape = (sides?.match(/\d+/gu) ?? []).map(Number);
  if (code === undefined || order === undefined || sides === undefined || shape.length > dimensionsMax) {
    throw new DatasetRefused(name, 'the header is cut short or damaged: save or copy the file again');
  }
  const data = bytes.subarray(headerAt + length);
  const { each, ...values } = npyValues(name, code, data, endian !== '>');
  const needed = valuesIn(shape) * each;
  if (data.length !== needed) {
    const cause = data.length < needed ? 'the file is cut short' : 'use numpy.savez to save several arrays in one file';
    throw new DatasetRefused(
      name,
      `${values.type} [${shape.join(', ')}] has ${needed} bytes, and ${data.length} are there: ${cause}`,
    );
  }
  return { place: name, shape, strides: stridesOf(shape, order === 'True' ? 'Fortran' : 'C'), ...values };
}

/** Readers for the values of a dtype, and the size of one value in bytes. */
function npyValues(
  name: string,
  code: string,
  data: Uint8Array,
  littleEndian: boolean,
): StoredValues & { readonly each: number } {
  const type = numberTypes.find(({ numpy }) => numpy === code);
  if (type !== undefined) return { ...storedNumbers(data, type, { littleEndian }), each: type.bytes };
  const length = Number(code.slice(1));
  if (!/^[US][1-9]\d*$/u.test(code) || length > textMax) {
    const what = code.startsWith('O')
      ? 'pickled Python objects, which are not read'
      : `values of the dtype ${quoted(code)}`;
    throw new DatasetRefused(
      name,
      `the array holds ${what}: convert it with astype("float32"), or astype(str) for names`,
    );
  }
  const view = viewOf(data);
  const isWide = code.startsWith('U');
  const letter = (at: number): string => String.fromCodePoint(Math.min(0x10ffff, view.getUint32(4 * at, littleEndian)));
  const textAt = (position: number): string => {
    const begin = position * length;
    const text = isWide
      ? Array.from({ length }, (_, at) => letter(begin + at)).join('')
      : new TextDecoder().decode(data.subarray(begin, begin + length));
    return text.replaceAll('\0', '').normalize('NFC');
  };
  return { type: 'text', each: isWide ? 4 * length : length, numberAt: () => Number.NaN, textAt };
}

function tensorsOf({ name, bytes }: NamedFile): StoredArrays {
  try {
    const header = headerOf(bytes);
    const data = bytes.subarray(8 + header.bytes);
    const entries = Object.entries(header.entries).filter(([key]) => key !== '__metadata__');
    return new Map(entries.map(([key, entry]) => [key, () => tensorOf(`${name}[${quoted(key)}]`, entry, data)]));
  } catch (error) {
    if (error instanceof SafetensorsRefused) throw new DatasetRefused(name, error.message);
    throw error;
  }
}

const areCounts = (value: unknown): value is readonly number[] =>
  Array.isArray(value) && value.length <= dimensionsMax && value.every((one) => Number.isSafeInteger(one) && one >= 0);

function tensorOf(place: string, entry: unknown, data: Uint8Array): StoredArray {
  const { dtype, shape, data_offsets: offsets } = (entry ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof dtype !== 'string' || !areCounts(shape) || !areCounts(offsets) || offsets.length !== 2) {
    throw new DatasetRefused(place, 'the header is damaged: a type, a shape and two offsets were expected');
  }
  const type = numberTypes.find(({ safetensors }) => safetensors === dtype);
  if (type === undefined) {
    throw new DatasetRefused(place, `values of the type ${quoted(dtype)} are not read: convert them to float32`);
  }
  const own = data.subarray(offsets[0], offsets[1]);
  const needed = valuesIn(shape) * type.bytes;
  if (own.length !== needed) {
    const found = `${type.name} [${shape.join(', ')}] has ${needed} bytes, and ${own.length} are there`;
    throw new DatasetRefused(place, `${found}: the file is cut short or damaged`);
  }
  return { place, shape, strides: stridesOf(shape, 'C'), ...storedNumbers(own, type, { littleEndian: true }) };
}
