/** The values that enter and leave the machine. */
import { dimensionMax, elementsMax, rankMax } from './limits.ts';

export type Values = Uint8Array | Int8Array | Int16Array | Int32Array;

/** Values stand row by row. The class of their array is the type of the tensor, and fixes its size in bytes. */
export interface Tensor {
  readonly shape: readonly number[];
  readonly values: Values;
}

export interface ElementType {
  readonly name: string;
  readonly low: number;
  readonly high: number;
  readonly array: {
    readonly BYTES_PER_ELEMENT: number;
    new (length: number): Values;
    new (buffer: ArrayBufferLike, offset: number, length: number): Values;
  };
}

/** Bytecode and stored tensors name a type by its index. */
export const elementTypes: readonly ElementType[] = [
  { name: 'u8', low: 0, high: 255, array: Uint8Array },
  { name: 'i8', low: -128, high: 127, array: Int8Array },
  { name: 'i16', low: -32_768, high: 32_767, array: Int16Array },
  { name: 'i32', low: -2_147_483_648, high: 2_147_483_647, array: Int32Array },
];

/** The index of i32, the type of all computed tensors. */
export const wideType = 3;

/** The index of an array's type, or −1. */
export function typeOf(values: unknown): number {
  if (values instanceof Int32Array) return wideType;
  if (values instanceof Int16Array) return 2;
  if (values instanceof Int8Array) return 1;
  return values instanceof Uint8Array ? 0 : -1;
}

export const scalar = (value: number): Tensor => ({ shape: [], values: Int32Array.of(value) });

export const isDimension = (length: number): boolean =>
  Number.isInteger(length) && length >= 1 && length <= dimensionMax;

/** The number of elements of a shape, or undefined if the shape exceeds a limit. */
export function elementsOf(shape: readonly number[]): number | undefined {
  if (shape.length > rankMax) return undefined;
  let elements = 1;
  for (const length of shape) {
    if (!isDimension(length)) return undefined;
    elements *= length;
  }
  return elements <= elementsMax ? elements : undefined;
}

export function isTensor(value: unknown): value is Tensor {
  if (typeof value !== 'object' || value === null) return false;
  const { shape, values } = value as Tensor;
  return Array.isArray(shape) && typeOf(values) >= 0 && elementsOf(shape) === values.length;
}
