/** The normalizers of a tokenizer.json, with the results of the Python package `tokenizers`. */
import * as Schema from 'effect/Schema';
import { maybe } from './json-files.ts';
import {
  asByteCharacters,
  Flag,
  Pattern,
  plainStep,
  regExpOf,
  stepOf,
  stepWith,
  utf8Of,
  withoutLeadingSpace,
  withoutTrailingSpace,
  type StepBuilder,
} from './tokenizer-steps.ts';

export type Normalizer = (text: string) => string;

/** Each character is lowered by itself, so a final Σ becomes σ too. */
const lowercase: Normalizer = (text) => text.replaceAll('Σ', 'σ').toLowerCase();

const ideographs =
  /[\u3400-\u4DBF\u4E00-\u9FFF\uF900-\uFAFF\u{20000}-\u{2A6DF}\u{2A700}-\u{2B81F}\u{2B920}-\u{2CEAF}\u{2F800}-\u{2FA1F}]/gu;
const BertOptions = Schema.Struct({
  clean_text: Flag,
  handle_chinese_chars: Flag,
  strip_accents: Flag,
  lowercase: Flag,
});

function bert(options: typeof BertOptions.Type): Normalizer {
  return (given) => {
    let text = given;
    if (options.clean_text) {
      text = text.replaceAll(/(?![\t\n\r])[\p{Cc}\p{Cf}\p{Co}\uFFFD]/gu, '').replaceAll(/\p{White_Space}/gu, ' ');
    }
    if (options.handle_chinese_chars) text = text.replaceAll(ideographs, ' $& ');
    if (options.strip_accents ?? options.lowercase) text = text.normalize('NFD').replaceAll(/\p{Mn}/gu, '');
    return options.lowercase ? lowercase(text) : text;
  };
}

function nmt(text: string): string {
  const spaced = text.replaceAll(/[\t\n\f\r\u1680\u200B-\u200F\u2028\u2029\u2581\uFEFF\uFFFD]/gu, ' ');
  return spaced.replaceAll(/(?![\u0080-\u008E\u0090-\u009E])\p{Cc}/gu, (control) => (control === '\0' ? control : ''));
}

/** A character with its marks. Longer graphemes are divided, which changes nothing in `readPrecompiledTable`. */
const graphemes = /\r\n|[^\p{Cc}\p{Cf}\p{Zl}\p{Zp}][\p{Mc}\p{Grapheme_Extend}\p{Join_Control}\p{Emoji_Modifier}]*|./gsu;

/** SentencePiece's table: a 32-bit length, a double-array trie (darts-clone) over UTF-8, and texts that end in 0. */
function readPrecompiledTable(base64: string): Normalizer {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  const view = new DataView(bytes.buffer);
  const texts = bytes.subarray(4 + view.getUint32(0, true));
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const unitAt = (node: number): number => view.getUint32(4 + 4 * node, true);
  const offsetOf = (unit: number): number => (unit >>> 10) << ((unit & 0x200) >> 6);
  const replacementOf = (text: string): string | undefined => {
    let node = offsetOf(unitAt(0));
    for (const byte of utf8Of(text)) {
      const unit = unitAt(node ^ byte);
      if (byte === 0 || (unit & 0x8000_00ff) !== byte) return undefined;
      node ^= byte ^ offsetOf(unit);
      const hasLeaf = (unit & 0x100) !== 0;
      if (!hasLeaf) continue;
      const begin = unitAt(node) & 0x7fff_ffff;
      return decoder.decode(texts.subarray(begin, texts.indexOf(0, begin)));
    }
    return undefined;
  };
  // The package looks up a grapheme of fewer than 6 bytes as a whole, and any other by its characters.
  const normalize = (segment: string): string =>
    (utf8Of(segment).length < 6 ? replacementOf(segment) : undefined) ??
    Array.from(segment, (character) => replacementOf(character) ?? character).join('');
  return (text) => text.replaceAll(graphemes, normalize);
}

const kinds: Readonly<Record<string, StepBuilder<Normalizer>>> = {
  NFC: plainStep((text) => text.normalize('NFC')),
  NFD: plainStep((text) => text.normalize('NFD')),
  NFKC: plainStep((text) => text.normalize('NFKC')),
  NFKD: plainStep((text) => text.normalize('NFKD')),
  Lowercase: plainStep(lowercase),
  StripAccents: plainStep((text) => text.replaceAll(/\p{M}/gu, '')),
  Nmt: plainStep(nmt),
  ByteLevel: plainStep(asByteCharacters),
  BertNormalizer: stepWith(BertOptions, bert),
  Precompiled: stepWith(
    Schema.Struct({ precompiled_charsmap: maybe(Schema.String) }),
    ({ precompiled_charsmap: table }): Normalizer => (table ? readPrecompiledTable(table) : (text) => text),
  ),
  Prepend: stepWith(
    Schema.Struct({ prepend: Schema.String }),
    ({ prepend }) =>
      (text) =>
        text && prepend + text,
  ),
  Strip: stepWith(Schema.Struct({ strip_left: Flag, strip_right: Flag }), (options) => (text) => {
    const rest = options.strip_left ? withoutLeadingSpace(text) : text;
    return options.strip_right ? withoutTrailingSpace(rest) : rest;
  }),
  Replace: stepWith(Schema.Struct({ pattern: Pattern, content: Schema.String }), ({ pattern, content }) => {
    const expression = regExpOf(pattern);
    return (text) => text && text.replaceAll(expression, () => content);
  }),
  Sequence: stepWith(Schema.Struct({ normalizers: Schema.Array(Schema.Unknown) }), ({ normalizers }) => {
    const steps = normalizers.map(normalizerOf);
    return (text) => steps.reduce((before, step) => step(before), text);
  }),
};

/** Throws `LanguageModelRefused` for a step that is not implemented. An unknown option only causes a warning. */
export function normalizerOf(entry: unknown): Normalizer {
  return entry === null ? (text) => text : stepOf('normalizer', kinds, entry);
}
