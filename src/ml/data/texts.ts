/**
 * The texts of a data set. A sample has one text for each of its values, and that value is the text's length in bytes.
 * The UTF-8 bytes of all texts follow each other in the data set's `text`.
 */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import type { Dataset, NumberDataset } from './dataset.ts';

/** A data set of texts. */
export type TextDataset = NumberDataset & { readonly text: Uint8Array };

/** The longest text, in UTF-8 bytes. */
export const textBytesMax = 1024 * 1024;

/** No character takes more than three bytes for each of its UTF-16 units, so only long texts need encoding. */
export const fitsTextLimit = (text: string): boolean =>
  3 * text.length <= textBytesMax || new TextEncoder().encode(text).length <= textBytesMax;

/** All texts of one data set must fit into a blob, beside their lengths, labels and owners. */
export const allTextBytesMax = limits.blobBytesMax / 2;

/** Whether the samples are texts. */
export const hasText = (data: Dataset): data is TextDataset => 'text' in data && data.text !== undefined;

/** Whether the texts themselves are learned, as by a language model. Such a data set has a single class. */
export const predictsText = (data: Dataset): boolean =>
  hasText(data) && data.classes === 1 && data.targets === undefined;

/**
 * Of the columns of text, a row needs at least one of these not to be blank. A language model needs its answer, which is
 * the last column, and any part of its prompt may be blank. A row with a label needs any of its texts.
 */
export const listNeededTexts = <Column>(columns: readonly Column[], predicts: string | undefined): readonly Column[] =>
  predicts === 'text' ? columns.slice(-1) : columns;

function joinParts(parts: readonly Uint8Array[]): Pick<TextDataset, 'values' | 'text'> {
  const text = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let end = 0;
  for (const part of parts) {
    text.set(part, end);
    end += part.length;
  }
  return { values: Float32Array.from(parts, ({ length }) => length), text };
}

/** Encodes the texts of all samples, which are given sample after sample. */
export function packTexts(texts: readonly string[]): Pick<TextDataset, 'values' | 'text'> {
  const encoder = new TextEncoder();
  return joinParts(texts.map((text) => encoder.encode(text)));
}

/** The reverse of `packTexts`. */
export function unpackTexts({ values, text }: TextDataset): string[] {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let end = 0;
  return Array.from(values, (length) => decoder.decode(text.subarray(end, (end += length))));
}

/** The `text` of these samples, in the given order. */
export function selectText({ values, text, width }: TextDataset, samples: ArrayLike<number>): Uint8Array {
  const starts = new Uint32Array(values.length + 1);
  for (let at = 0; at < values.length; at += 1) starts[at + 1] = starts[at]! + values[at]!;
  const textsOf = (sample: number): Uint8Array => text.subarray(starts[sample * width], starts[(sample + 1) * width]);
  return joinParts(Array.from(samples, textsOf)).text;
}

/** The `text` of the samples of several data sets, one set after another. */
export const joinText = (parts: readonly TextDataset[]): Uint8Array => concatBytes(...parts.map(({ text }) => text));

const madeUpTexts = ['This is a made-up text.', 'It stands for the texts of a site.', 'Nothing is learned from it.'];

/** Makes up `count` texts, on which a trainer can be tried without seeing the texts of a site. */
export const makeUpTexts = (count: number): Pick<TextDataset, 'values' | 'text'> =>
  packTexts(Array.from({ length: count }, (_, at) => madeUpTexts[at % madeUpTexts.length]!));
