/**
 * From a text to its tokens: added tokens, normalizer, pre-tokenizer, model and post-processor.
 *
 * Only the model is that of @huggingface/tokenizers. Its other steps ignore options and characters that the Python
 * package, with which models are trained, does not.
 */
import * as Schema from 'effect/Schema';
import { truncated } from '../../kernel/text/plain-words.ts';
import { decodeJson, maybe, type JsonObject } from './json-files.ts';
import { normalizerOf } from './normalizers.ts';
import { preTokenizerOf, type Piece } from './pre-tokenizers.ts';
import { refuse } from './refused.ts';
import {
  Flag,
  refuseUnsupported,
  regExpOf,
  stepOf,
  stepWith,
  utf8Of,
  withoutLeadingSpace,
  withoutTrailingSpace,
  warnOfIgnored,
  wordCharacters,
  type StepBuilder,
} from './tokenizer-steps.ts';

/** The library's BPE, Unigram, WordPiece or WordLevel model, which divides pieces into the texts of tokens. */
export interface SubwordModel {
  (pieces: readonly string[]): string[];
  readonly tokens_to_ids: ReadonlyMap<string, number>;
  readonly unk_token_id: number | undefined;
}

const AddedToken = Schema.Struct({
  id: Schema.Int,
  content: Schema.String,
  single_word: Flag,
  lstrip: Flag,
  rstrip: Flag,
  normalized: Flag,
  special: Flag,
});
type AddedToken = typeof AddedToken.Type;

const ModelOptions = Schema.Struct({
  type: maybe(Schema.String),
  unk_token: maybe(Schema.String),
  byte_fallback: Flag,
  dropout: maybe(Schema.Finite),
  continuing_subword_prefix: maybe(Schema.String),
  merges: maybe(Schema.Unknown),
});
const Definition = Schema.Struct({ added_tokens: Schema.Array(AddedToken), model: ModelOptions });

type PieceEncoder = (piece: Piece) => number[];

export interface TextEncoding {
  /** The tokens of a text, in which a special token may be spelled out. */
  readonly encode: (text: string, addsSpecialTokens: boolean) => number[];
  /** Hides the special tokens that a message spells out, so that `encodeChat` takes them as ordinary text. */
  readonly escape: (message: string) => string;
  /** The tokens of what a chat template has made of escaped messages. */
  readonly encodeChat: (text: string) => number[];
}

/**
 * An escaped character is its code point in six hexadecimal digits. The digits are noncharacters, which Unicode reserves
 * for a program's internal use, so they match no token. A message's own such noncharacters are escaped too.
 */
const escapeZero = 0xfde0;
const escapeDigit = '[\uFDE0-\uFDEF]';
const escapedCharacters = new RegExp(`${escapeDigit}{6}`, 'gu');

function escapeCharacter(character: string): string {
  const digits = character.codePointAt(0)!.toString(16).padStart(6, '0');
  return digits.replaceAll(/./gu, (digit) => String.fromCodePoint(escapeZero + Number.parseInt(digit, 16)));
}

function unescapeCharacter(escaped: string): string {
  const digits = Array.from(escaped, (digit) => digit.codePointAt(0)! - escapeZero);
  return String.fromCodePoint(digits.reduce((codePoint, digit) => 16 * codePoint + digit));
}

const refuseSpecial = (token: string): never =>
  refuse(
    `this tokenizer can read a part of the chat only as the special token "${truncated(token, 40)}": remove that part`,
  );

/** Throws `LanguageModelRefused` for a step that is not implemented. An unknown option only causes a warning. */
export function textEncodingOf(definition: JsonObject, model: SubwordModel): TextEncoding {
  const { added_tokens: added, model: options } = decodeJson('tokenizer.json', Definition, definition);
  const normalize = normalizerOf(definition['normalizer']);
  const preTokenize = preTokenizerOf(definition['pre_tokenizer']);
  const postProcess = postProcessorOf(definition['post_processor']);
  const encodeSubwords = subwordEncoder(options, model);
  const specials = added.filter(({ special }) => special);
  const isNormalized = (token: AddedToken): boolean => token.normalized ?? token.special !== true;
  const normalizedTokens = added.filter(isNormalized).map((token) => ({ ...token, content: normalize(token.content) }));

  function makeEncoder(unescape: (text: string) => string, encodePiece: PieceEncoder): PieceEncoder {
    const encodeNormalized = aroundAddedTokens(normalizedTokens, ({ text, isFirst }) =>
      preTokenize({ text: unescape(text), isFirst }).flatMap(encodePiece),
    );
    return aroundAddedTokens(
      added.filter((token) => !isNormalized(token)),
      ({ text, isFirst }) => {
        const [first] = text;
        const losesStart = normalize(`${first}a`) === normalize('a');
        return encodeNormalized({ text: normalize(text), isFirst: isFirst && !losesStart });
      },
    );
  }

  const encodePlain = makeEncoder((text) => text, encodeSubwords([]));
  const encodeEscaped = makeEncoder(
    (text) => text.replaceAll(escapedCharacters, unescapeCharacter),
    encodeSubwords(specials),
  );
  const startOfSpecial = new RegExp(`(?=${patternOf(specials)}).|${escapeDigit}`, 'gsu');
  const normalizedSpecial = new RegExp(patternOf(normalizedTokens.filter(({ special }) => special)), 'u');
  return {
    encode(text, addsSpecialTokens) {
      const tokens = encodePlain({ text, isFirst: true });
      return addsSpecialTokens ? postProcess(tokens) : tokens;
    },
    escape(message) {
      const escaped = message.replaceAll(startOfSpecial, escapeCharacter);
      // The normalizer can make a special token of another text, for example by lowering it.
      const remaining = normalizedSpecial.exec(normalize(escaped));
      return remaining === null ? escaped : refuseSpecial(remaining[0]);
    },
    encodeChat: (text) => encodeEscaped({ text, isFirst: true }),
  };
}

/** The source of a regular expression that matches the longest of these tokens. */
function patternOf(added: readonly AddedToken[]): string {
  const choices = added
    .map(({ content }) => content)
    .filter((text) => text !== '')
    .sort((a, b) => b.length - a.length)
    .map((text) => regExpOf({ String: text }).source);
  return choices.join('|') || '(?!)';
}

const endsWithWord = new RegExp(`[${wordCharacters}]$`, 'u');
const beginsWithWord = new RegExp(`^[${wordCharacters}]`, 'u');

/** Finds added tokens, the longest at each place, and leaves the text between them to `encodeRest`. */
function aroundAddedTokens(added: readonly AddedToken[], encodeRest: PieceEncoder): PieceEncoder {
  const byText = new Map(added.map((token) => [token.content, token]));
  const pattern = new RegExp(patternOf(added), 'gu');
  return ({ text, isFirst }) => {
    const parts: number[][] = [];
    let done = 0;
    const addRest = (rest: string): void => {
      if (rest !== '') parts.push(encodeRest({ text: rest, isFirst: isFirst && done === 0 }));
    };
    for (const { 0: match, index } of text.matchAll(pattern)) {
      const token = byText.get(match)!;
      const after = text.slice(index + match.length);
      const touchesWord = endsWithWord.test(text.slice(Math.max(0, index - 2), index)) || beginsWithWord.test(after);
      if (token.single_word && touchesWord) continue;
      const before = text.slice(done, index);
      addRest(token.lstrip ? withoutTrailingSpace(before) : before);
      parts.push([token.id]);
      done = text.length - (token.rstrip ? withoutLeadingSpace(after) : after).length;
    }
    addRest(text.slice(done));
    return parts.flat();
  };
}

/** A model's vocabulary may hold special tokens too. Where a text spells out one of `keptAsText`, it is divided. */
function subwordEncoder(
  options: typeof ModelOptions.Type,
  model: SubwordModel,
): (keptAsText: readonly AddedToken[]) => PieceEncoder {
  const { type, unk_token: unknownText } = options;
  if (type && !['BPE', 'Unigram', 'WordPiece', 'WordLevel'].includes(type)) refuseUnsupported(`the model "${type}"`);
  // Dropout skips merges at random, which only training wants.
  if (options.dropout) warnOfIgnored('the option "dropout" of BPE');
  if (options.merges && options.continuing_subword_prefix) {
    refuseUnsupported('the option "continuing_subword_prefix" of BPE');
  }
  const ids = model.tokens_to_ids;
  const unknown = (unknownText ? ids.get(unknownText) : model.unk_token_id) ?? Number.NaN;
  const idOfByte = (byte: number): number | undefined =>
    ids.get(`<0x${byte.toString(16).toUpperCase().padStart(2, '0')}>`);
  const fallBack = (text: string): number[] => {
    const bytes = Array.from(utf8Of(text), idOfByte);
    return options.byte_fallback && bytes.every((id) => id !== undefined) ? bytes : [unknown];
  };
  return (keptAsText) => {
    const dividedTexts = new Set(keptAsText.map(({ content }) => content));
    const divide = (token: string): number[] => {
      const [first = '', ...rest] = token;
      if (rest.length > 0) return [...encodeText(first), ...encodeText(rest.join(''))];
      const substitutes = fallBack(token);
      return substitutes.some(Number.isNaN) ? refuseSpecial(token) : substitutes;
    };
    function encodeText(text: string): number[] {
      return model([text]).flatMap((token) => {
        // Some models give the unknown token for characters that they lack, and then it stays.
        const isSpelledOut = dividedTexts.has(token) && text.includes(token);
        return isSpelledOut ? divide(token) : (ids.get(token) ?? fallBack(token));
      });
    }
    return ({ text }) => encodeText(text);
  };
}

type PostProcessor = (tokens: number[]) => number[];

const unchanged: PostProcessor = (tokens) => tokens;
const offsetOptions = { add_prefix_space: Flag, trim_offsets: Flag, use_regex: Flag };
const TextAndId = Schema.Tuple([Schema.String, Schema.Int]);
const enclosing = stepWith(
  Schema.Struct({ cls: TextAndId, sep: TextAndId, ...offsetOptions }),
  ({ cls, sep }): PostProcessor =>
    (tokens) => [cls[1], ...tokens, sep[1]],
);
const Template = Schema.Struct({
  single: Schema.Array(Schema.Struct({ SpecialToken: maybe(Schema.Struct({ id: Schema.String })) })),
  pair: maybe(Schema.Unknown),
  special_tokens: Schema.Record(Schema.String, Schema.Struct({ ids: Schema.Array(Schema.Int) })),
});

const postProcessors: Readonly<Record<string, StepBuilder<PostProcessor>>> = {
  ByteLevel: stepWith(Schema.Struct(offsetOptions), () => unchanged),
  BertProcessing: enclosing,
  RobertaProcessing: enclosing,
  TemplateProcessing: stepWith(Template, ({ single, special_tokens: special }) => {
    const idsOf = (name: string): readonly number[] =>
      special[name]?.ids ?? refuseUnsupported(`a template with the undefined token "${name}"`);
    const parts = single.map(({ SpecialToken: token }) => token && idsOf(token.id));
    return (tokens) => parts.flatMap((ids) => ids ?? tokens);
  }),
  Sequence: stepWith(Schema.Struct({ processors: Schema.Array(Schema.Unknown) }), ({ processors }) => {
    const steps = processors.map(postProcessorOf);
    return (tokens) => steps.reduce((before, step) => step(before), tokens);
  }),
};

function postProcessorOf(entry: unknown): PostProcessor {
  return entry === null ? unchanged : stepOf('post-processor', postProcessors, entry);
}
