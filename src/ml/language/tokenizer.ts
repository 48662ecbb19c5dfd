/** A model's tokenizer and chat template, from its files in the format of Hugging Face. */
import { Tokenizer as LibraryTokenizer } from '@huggingface/tokenizers';
import * as Schema from 'effect/Schema';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import type { TransformerShape } from '../transformer/shape.ts';
import { renderChat, type ChatMessage } from './chat-template.ts';
import { decodeJson, maybe, parseJsonObject, type JsonObject } from './json-files.ts';
import type { LocalTime } from './local-time.ts';
import { refuse, refusingAs } from './refused.ts';
import { textEncodingOf, type SubwordModel, type TextEncoding } from './text-encoder.ts';
import { newTextStream, type TextStream } from './text-stream.ts';

export type { ChatMessage };

/** A plain value, so that it can be a blob or cross to a thread. */
export type TokenizerFiles = {
  /** The text of tokenizer.json. */
  readonly tokenizer: string;
  /** The text of tokenizer_config.json; `{}` if there is none. */
  readonly settings: string;
  /** The text of chat_template.jinja, which wins over a template in the settings. */
  readonly chatTemplate: string | null;
};

/** Converts between texts and tokens. Its functions throw `LanguageModelRefused`. */
export interface Tokenizer {
  /** With the tokens that the model expects around a text, such as Llama's first token. */
  readonly encode: (text: string) => number[];
  readonly hasChatTemplate: boolean;
  /**
   * The prompt after which the assistant answers. A special token that a message spells out stays text, so that no
   * message can end its turn. Without `now`, a template sees a fixed time.
   */
  readonly encodeChat: (messages: readonly ChatMessage[], now?: LocalTime) => number[];
  /** Skips special tokens, and those that the tokenizer does not have. */
  readonly decode: (tokens: readonly number[]) => string;
  /** Decodes the tokens that follow `prompt`, one by one. */
  readonly newStream: (prompt?: readonly number[]) => TextStream;
  /** The settings' `eos_token`, which ends a turn of a chat. */
  readonly endToken: number | undefined;
}

/** Runs work whose duration a model's files decide, such as their regular expressions, and may end it by throwing. */
export type Deadline = <Result>(work: () => Result) => Result;

/** A step of the library's decoder, or a sequence of steps. */
interface DecoderStep {
  readonly config: { readonly type: string };
  readonly decoders?: readonly (DecoderStep | null)[];
  text_decoder?: TextDecoder;
}

/** What is used of the library's class. */
interface Inner {
  readonly model: SubwordModel;
  readonly decoder: DecoderStep | null;
  decode(tokens: readonly number[], options: { clean_up_tokenization_spaces: boolean }): string;
  id_to_token(token: number): string | undefined;
  token_to_id(text: string): number | undefined;
  get_added_tokens_decoder(): ReadonlyMap<number, { special: boolean }>;
}

const textCharactersMax = 1_000_000;

const NamedToken = maybe(Schema.Union([Schema.String, Schema.Struct({ content: Schema.String })]));
const Settings = Schema.Struct({
  bos_token: NamedToken,
  eos_token: NamedToken,
  unk_token: NamedToken,
  pad_token: NamedToken,
  chat_template: maybe(
    Schema.Union([Schema.String, Schema.Array(Schema.Struct({ name: Schema.String, template: Schema.String }))]),
  ),
});

/** What a tokenizer needs to know of its model. Only BitNet has `hasSubNorms`. */
export type TokenizedModel = Pick<TransformerShape, 'vocabulary' | 'hasSubNorms'>;

/** `model` may be just the number of tokens that the model has. Throws `LanguageModelRefused`. */
export function tokenizerOf(
  files: TokenizerFiles,
  model: TokenizedModel | number,
  within: Deadline = (work) => work(),
): Tokenizer {
  const { vocabulary, hasSubNorms: isBitNet = false } = typeof model === 'number' ? { vocabulary: model } : model;
  const settings = decodeJson(
    'tokenizer_config.json',
    Settings,
    parseJsonObject('tokenizer_config.json', files.settings),
  );
  const { chat_template: templates, ...named } = settings;
  const specialTokens = Object.fromEntries(
    Object.entries(named).flatMap(([name, token]) =>
      token === null ? [] : [[name, typeof token === 'string' ? token : token.content]],
    ),
  );
  const template =
    files.chatTemplate ??
    (typeof templates === 'string' ? templates : templates?.find(({ name }) => name === 'default')?.template);
  const definition = parseJsonObject('tokenizer.json', files.tokenizer);
  const { inner, encoding } = refusingAs('tokenizer.json cannot be used', () =>
    partsOf(definition, specialTokens, within),
  );
  const added = inner.get_added_tokens_decoder();
  const hasText = (token: number): boolean =>
    inner.id_to_token(token) !== undefined && added.get(token)?.special !== true;

  const encodeWithinLimits = (text: string, idsOf: (text: string) => number[]): number[] => {
    if (text.length > textCharactersMax) refuse(`the text has more than ${groupDigits(textCharactersMax)} characters`);
    const ids = refusingAs('the tokenizer fails', () => within(() => idsOf(text)));
    if (ids.every((token) => Number.isInteger(token) && token >= 0 && token < vocabulary)) return ids;
    return refuse(
      `tokenizer.json gives a token that is not among the model's ${groupDigits(vocabulary)}: is it from another model?`,
    );
  };
  const encode = (text: string, addsSpecialTokens: boolean): number[] =>
    encodeWithinLimits(text, () => encoding.encode(text, addsSpecialTokens));
  const decode = (tokens: readonly number[]): string => {
    const shown = tokens.filter(hasText);
    return shown.length === 0
      ? ''
      : refusingAs('the tokenizer fails', () => inner.decode(shown, { clean_up_tokenization_spaces: false }));
  };
  return {
    encode: (text) => encode(text, true),
    hasChatTemplate: template !== undefined,
    encodeChat: (messages, now) => {
      if (template === undefined) refuse('this model has no chat template: it only continues a text');
      const escapeMessage = ({ role, content }: ChatMessage): ChatMessage => ({
        role: encoding.escape(role),
        content: encoding.escape(content),
      });
      const render = (): string => renderChat(template, messages.map(escapeMessage), specialTokens, now);
      const chat = encodeWithinLimits(
        refusingAs('the chat template fails', () => within(render)),
        encoding.encodeChat,
      );
      return isBitNet ? withFirstToken(chat, encode) : chat;
    },
    decode,
    newStream: (prompt = []) => newTextStream(decode, hasText, prompt),
    endToken: specialTokens['eos_token'] === undefined ? undefined : inner.token_to_id(specialTokens['eos_token']),
  };
}

/**
 * Begins a chat with the token that the tokenizer puts before every text, if it has one. BitNet's template leaves that
 * token out, and Microsoft's code adds it (microsoft/BitNet, gpu/tokenizer.py, `encode_dialog_prompt`).
 */
function withFirstToken(chat: number[], encode: (text: string, addsSpecialTokens: boolean) => number[]): number[] {
  const first = encode('a', true)[0]!;
  return first === encode('a', false)[0] || first === chat[0] ? chat : [first, ...chat];
}

/** The library's Metaspace decoder always drops a leading space, also where the pre-tokenizer has added none. */
function mendedDecoder(_key: string, step: JsonObject | null): unknown {
  const addsNoSpace = step?.['prepend_scheme'] === 'never' || step?.['add_prefix_space'] === false;
  if (step?.['type'] !== 'Metaspace' || !addsNoSpace) return step;
  return { type: 'Replace', pattern: { String: step['replacement'] }, content: ' ' };
}

/**
 * The library replaces a whole run of byte tokens by U+FFFD if one of them is out of place. A stream cannot take back the
 * characters that it has sent, so only the faulty bytes are replaced.
 */
function keepWholeCharacters(step: DecoderStep | null): void {
  if (step?.config.type === 'ByteFallback') step.text_decoder = new TextDecoder();
  step?.decoders?.forEach(keepWholeCharacters);
}

function partsOf(
  definition: JsonObject,
  specialTokens: JsonObject,
  within: Deadline,
): { inner: Inner; encoding: TextEncoding } {
  const decoder = JSON.stringify(definition['decoder'] ?? null, mendedDecoder);
  // Decoding runs for every token, without a deadline. The decoders of real models replace fixed texts only.
  if (decoder.includes('"Regex":')) throw new Error('its decoder has a regular expression');
  const steps = { normalizer: null, pre_tokenizer: null, post_processor: null, decoder: JSON.parse(decoder) };
  // Building the tables has no deadline, because it runs none of the file's regular expressions. A vocabulary as large
  // as that of Llama 3 would miss the deadline on a busy machine.
  const inner = new LibraryTokenizer({ ...definition, ...steps }, specialTokens) as unknown as Inner;
  keepWholeCharacters(inner.decoder);
  const encoding = within(() => textEncodingOf(definition, inner.model));
  // The library drops what a vocabulary lacks, such as the mark for a space after an editor has re-encoded the file.
  const text = inner.decode(
    within(() => encoding.encode('a b', false)),
    { clean_up_tokenization_spaces: false },
  );
  if (text.trim() !== 'a b') {
    throw new Error('it does not give back the text "a b" that it encoded, so it is probably damaged');
  }
  return { inner, encoding };
}
