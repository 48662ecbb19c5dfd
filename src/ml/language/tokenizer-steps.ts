/** What the steps of a tokenizer.json share: their options and their patterns. */
import { ReplaceNormalizer as LibraryReplace } from '@huggingface/tokenizers';
import * as Schema from 'effect/Schema';
import { printable, truncated } from '../../kernel/text/plain-words.ts';
import { warnOnce } from '../../kernel/user-code/user-calls.ts';
import { decodeJson, maybe } from './json-files.ts';
import { refuse } from './refused.ts';

export const Flag = maybe(Schema.Boolean);
export const Pattern = Schema.Union([
  Schema.Struct({ String: Schema.String }),
  Schema.Struct({ Regex: Schema.String }),
]);

/** The characters of `\w` in Rust, for use inside brackets. */
export const wordCharacters = String.raw`\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}`;

/** The library translates a pattern from the syntax of Oniguruma. */
export const regExpOf = (pattern: typeof Pattern.Type): RegExp =>
  new LibraryReplace({ type: 'Replace', pattern, content: '' }).pattern!;

export function refuseUnsupported(what: string): never {
  const remedy = 'remove it if the model does not need it, or use another model';
  return refuse(`tokenizer.json has ${printable(truncated(what, 100))}, which is not supported: ${remedy}`);
}

export function warnOfIgnored(what: string): void {
  warnOnce(`tokenizer.json has ${truncated(what, 100)}, which is ignored`);
}

/** Builds a step from its entry in the file. Throws `LanguageModelRefused`. */
export type StepBuilder<Step> = (options: object, name: string) => Step;

/** A kind of step with its options. Any other is ignored, as in the Python package, with a warning if it is set. */
export function stepWith<Options, Step>(
  schema: Schema.Decoder<Options> & { readonly fields: object },
  build: (options: Options) => Step,
): StepBuilder<Step> {
  return (options, name) => {
    const [unknown] = Object.entries(options).find(([key, value]) => value && !Object.hasOwn(schema.fields, key)) ?? [];
    if (unknown !== undefined) warnOfIgnored(`the option "${unknown}" of ${name}`);
    return build(decodeJson(`tokenizer.json, ${name}`, schema, options));
  };
}

/** The builder of a step that has no options. */
export const plainStep = <Step>(step: Step): StepBuilder<Step> => stepWith(Schema.Struct({}), () => step);

/** The step that an entry of the file describes. Throws `LanguageModelRefused`. */
export function stepOf<Step>(noun: string, kinds: Readonly<Record<string, StepBuilder<Step>>>, entry: unknown): Step {
  const { type, ...options } = decodeJson(
    `tokenizer.json, ${noun}`,
    Schema.Record(Schema.String, Schema.Unknown),
    entry,
  );
  const name = `the ${noun} ${JSON.stringify(type) ?? 'without a type'}`;
  const build = typeof type === 'string' && Object.hasOwn(kinds, type) ? kinds[type] : undefined;
  return build === undefined ? refuseUnsupported(name) : build(options, name);
}

/** GPT-2's printable character for each byte: the byte's own, or else the next one from U+0100. */
const byteCharacters = Array.from({ length: 256 }, (_, byte) => {
  if (byte <= 0x20) return String.fromCodePoint(0x100 + byte);
  if (byte >= 0x7f && byte <= 0xa0) return String.fromCodePoint(0x121 + byte - 0x7f);
  return String.fromCodePoint(byte === 0xad ? 0x143 : byte);
});
const encoder = new TextEncoder();

export const utf8Of = (text: string): Uint8Array => encoder.encode(text);
/** Replaces each UTF-8 byte of a text by the character that stands for it in byte-level BPE. */
export const asByteCharacters = (text: string): string =>
  Array.from(utf8Of(text), (byte) => byteCharacters[byte]).join('');

/** Unlike `trimStart` and `trimEnd`, these take Unicode's white space: U+0085, and not U+FEFF. */
export const withoutLeadingSpace = (text: string): string => text.replace(/^\p{White_Space}+/u, '');
export const withoutTrailingSpace = (text: string): string =>
  text.replace(/(?<!\p{White_Space})\p{White_Space}+$/u, '');
