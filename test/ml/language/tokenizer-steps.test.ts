/** Each step and option of a tokenizer against the Python package. make-step-references.py writes the references. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { JsonObject } from '../../../src/ml/language/json-files.ts';
import { normalizerOf } from '../../../src/ml/language/normalizers.ts';
import { preTokenizerOf } from '../../../src/ml/language/pre-tokenizers.ts';
import { tokenizerOf, type Tokenizer } from '../../../src/ml/language/tokenizer.ts';
import { capturePrinted } from '../../support/printed.ts';

interface References extends Record<'normalizers' | 'preTokenizers' | 'tokenizers', [JsonObject, string][]> {
  readonly base: { readonly model: JsonObject };
  readonly texts: readonly string[];
}

const references: References = JSON.parse(readFileSync(join(import.meta.dirname, 'step-references.json'), 'utf8'));
const { base, texts } = references;

const changed = (change: JsonObject): Tokenizer =>
  tokenizerOf({ tokenizer: JSON.stringify({ ...base, ...change }), settings: '{}', chatTemplate: null }, 12);

/** The texts, with their results, whose digests are not those of the reference. */
function deviations(digests: string, resultOf: (text: string) => unknown): string[] {
  const expected = digests.split(' ');
  const differs = (text: string, at: number): boolean =>
    hash('sha256', JSON.stringify(resultOf(text))).slice(0, 4) !== expected[at];
  return texts.filter(differs).map((text) => JSON.stringify([text, resultOf(text)]));
}

test.each(references.normalizers)('normalizer %# gives the text of the reference', (change, digests) => {
  expect(deviations(digests, normalizerOf(change['normalizer'])), JSON.stringify(change)).toEqual([]);
});

test.each(references.preTokenizers)('%j gives the pieces of the reference', (change, digests) => {
  const split = preTokenizerOf(change['pre_tokenizer']);
  expect(deviations(digests, (text) => split({ text, isFirst: true }).map((piece) => piece.text))).toEqual([]);
});

test.each(references.tokenizers)('tokenizer %# encodes and decodes as the reference', (change, digests) => {
  const { encode, decode } = changed(change);
  expect(
    deviations(digests, (text) => [encode(text), decode(encode(text))]),
    JSON.stringify(change),
  ).toEqual([]);
});

test.each<[string, JsonObject]>([
  [
    'the pre-tokenizer "UnicodeScripts"',
    { pre_tokenizer: { type: 'Sequence', pretokenizers: [{ type: 'UnicodeScripts' }] } },
  ],
  ['the normalizer "constructor"', { normalizer: { type: 'constructor' } }],
  ['the post-processor "Mirror"', { post_processor: { type: 'Mirror' } }],
  ['the model "Morphemes"', { model: { ...base.model, type: 'Morphemes' } }],
  ['the option "continuing_subword_prefix" of BPE', { model: { ...base.model, continuing_subword_prefix: '##' } }],
])('%s is refused', (what, change) => {
  expect(() => changed(change)).toThrow(`tokenizer.json has ${what}, which is not supported`);
});

test.each<[JsonObject, RegExp]>([
  [{ model: { ...base.model, dropout: 0, continuing_subword_prefix: '' } }, /^$/u],
  [{ normalizer: { type: 'Precompiled', precompiled_charsmap: null, a: null, b: '', c: 0, d: false } }, /^$/u],
  [{ normalizer: { type: 'NFC', groups: 3 } }, /the option "groups" of the normalizer "NFC", which is ignored/u],
  [{ model: { ...base.model, dropout: 0.1 } }, /the option "dropout" of BPE, which is ignored/u],
])('neutral or ignored options %# change no token', (change, warning) => {
  const printed = capturePrinted();
  expect(changed(change).encode('a ab b')).toEqual(changed({}).encode('a ab b'));
  expect(printed()).toMatch(warning);
});
