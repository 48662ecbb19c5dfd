/** Reads the body of a request for a completion or a chat completion, as OpenAI's API reference defines them. */
import { randomInt } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { capitalized, counted, printable } from '../../kernel/text/plain-words.ts';
import { LanguageModelRefused } from '../../ml/language/refused.ts';
import type { ChatMessage } from '../../ml/language/tokenizer.ts';
import { ApiError } from './api-error.ts';
import { localNow } from './local-now.ts';
import type { Generation, ServedModel } from './served-model.ts';

export type CompletionKind = 'text' | 'chat';

export interface CompletionRequest extends Generation {
  readonly stops: readonly string[];
  readonly isStreamed: boolean;
  /** Whether a stream ends with a chunk that has the usage. */
  readonly streamsUsage: boolean;
}

type Fields = Readonly<Record<string, unknown>>;

const stopsMax = 4;
const stopLengthMax = 256;
const messagesMax = 1_024;
/**
 * Longer text is refused before the tokenizer spends time on it. A token of ordinary text has about four characters.
 */
const charactersPerTokenMax = 32;
/** OpenAI's default for /v1/completions. */
const textTokensUsual = 16;
const seeds = 0x1_0000_0000;

/** The fields that an object may have. Any field may be null. */
interface Accepted {
  /** Fields with any value. */
  readonly names: readonly string[];
  /** Fields that are not supported, with their values that ask for nothing. Clients send those by default. */
  readonly neutral: Readonly<Record<string, readonly unknown[]>>;
}

/** No value of these fields changes an answer without tools. */
const ignored = [
  'user',
  'metadata',
  'safety_identifier',
  'service_tier',
  'parallel_tool_calls',
  'prediction',
  'prompt_cache_key',
  'prompt_cache_options',
  'prompt_cache_retention',
  'cache_prompt',
];
const common = [
  'model',
  'max_tokens',
  'temperature',
  'top_p',
  'top_k',
  'seed',
  'stop',
  'stream',
  'stream_options',
  ...ignored,
];
const neutralOfRequest = {
  n: [1],
  best_of: [1],
  echo: [false],
  suffix: [''],
  logprobs: [false],
  top_logprobs: [0],
  logit_bias: [{}],
  presence_penalty: [0],
  frequency_penalty: [0],
  response_format: [{ type: 'text' }],
  store: [false],
  tools: [[]],
  tool_choice: ['none', 'auto'],
  functions: [[]],
  function_call: ['none', 'auto'],
  modalities: [['text'], []],
  reasoning_effort: ['none'],
  verbosity: ['medium'],
  // Clients of vLLM and llama.cpp add these.
  repetition_penalty: [1],
  repeat_penalty: [1],
  length_penalty: [1],
  min_p: [0],
  typical_p: [1],
  min_tokens: [0],
  ignore_eos: [false],
  use_beam_search: [false],
  skip_special_tokens: [true],
  stop_token_ids: [[]],
  add_generation_prompt: [true],
  chat_template_kwargs: [{}],
};
const accepted = {
  text: { names: [...common, 'prompt'], neutral: neutralOfRequest },
  chat: { names: [...common, 'messages', 'max_completion_tokens'], neutral: neutralOfRequest },
  streamOptions: { names: ['include_usage', 'include_obfuscation'], neutral: { continuous_usage_stats: [false] } },
  // Clients send an earlier answer back with all fields of their own type for it.
  message: {
    names: ['role', 'content', 'name', 'annotations', 'parsed', 'cache_control', 'provider_specific_fields'],
    neutral: { tool_calls: [[]], tool_call_id: [''], refusal: [''], reasoning: [''], reasoning_content: [''] },
  },
} satisfies Record<string, Accepted>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isGiven = (value: unknown): boolean => value !== undefined && value !== null;
const shown = (text: string): string => printable(text.slice(0, 100).toWellFormed());
const invalid = (param: string, expected: string): ApiError =>
  new ApiError('invalid_value', `${param} must be ${expected}.`, param);
const missing = (param: string): ApiError =>
  new ApiError('missing_required_parameter', `The request has no ${param}.`, param);

export const modelNotFound = (asked: string, { name }: ServedModel): ApiError =>
  new ApiError('model_not_found', `The model "${shown(asked)}" is not served here. Ask for "${name}".`, 'model');

/** Throws `ApiError`. */
export function readRequest(kind: CompletionKind, body: unknown, model: ServedModel): CompletionRequest {
  if (!isFields(body)) throw new ApiError('invalid_json', 'The body must be a JSON object.');
  refuseOthers(withoutForbiddenTools(body), accepted[kind], '');
  if (!isGiven(body['model'])) throw missing('model');
  if (typeof body['model'] !== 'string') throw invalid('model', 'a string');
  if (body['model'] !== model.name) throw modelNotFound(body['model'], model);
  const seed = wholeIn(body, 'seed', -Infinity) ?? randomInt(seeds);
  const sampling = {
    temperature: numberIn(body, 'temperature', 2) ?? 1,
    topP: numberIn(body, 'top_p', 1) ?? 1,
    topK: Math.min(Math.max(wholeIn(body, 'top_k', -1) ?? 0, 0), model.shape.vocabulary),
    seed: ((seed % seeds) + seeds) % seeds,
  };
  const options = body['stream_options'] ?? {};
  if (!isFields(options)) throw invalid('stream_options', 'an object');
  refuseOthers(options, accepted.streamOptions, 'stream_options.');
  const delivery = {
    stops: stopsIn(body),
    isStreamed: flagIn(body, 'stream'),
    streamsUsage: flagIn(options, 'include_usage'),
  };
  const asked = wholeIn(body, 'max_completion_tokens', 1) ?? wholeIn(body, 'max_tokens', 1);
  const param = kind === 'chat' ? 'messages' : 'prompt';
  const prompt = promptIn(body, param, model);
  if (prompt.length === 0) throw invalid(param, 'at least one token long');
  const room = model.shape.contextTokens - prompt.length;
  const sizes = `${counted(prompt.length, 'token')} in ${param} and ${asked ?? 'at least 1'} to generate`;
  if (room < (asked ?? 1)) throw tooLong(model, param, sizes);
  return {
    prompt,
    sampling,
    ...delivery,
    tokensMax: asked ?? (kind === 'chat' ? room : Math.min(room, textTokensUsual)),
  };
}

function tooLong({ shape: { contextTokens } }: ServedModel, param: string, what: string): ApiError {
  const message = `This model's maximum context length is ${contextTokens} tokens, and the request has ${what}.`;
  return new ApiError('context_length_exceeded', `${message} Shorten it, or ask for fewer tokens.`, param);
}

/** Tools that the model may not call ask for nothing. */
const withoutForbiddenTools = (body: Fields): Fields => ({
  ...body,
  ...(body['tool_choice'] === 'none' && { tools: null }),
  ...(body['function_call'] === 'none' && { functions: null }),
});

function refuseOthers(fields: Fields, { names, neutral }: Accepted, path: string): void {
  for (const [name, value] of Object.entries(fields)) {
    if (names.includes(name) || value === null) continue;
    const allowed = Object.hasOwn(neutral, name) ? neutral[name]! : [];
    if (allowed.some((other) => value === other || isDeepStrictEqual(value, other))) continue;
    const otherwise = allowed.length === 0 ? '' : `, or set it to ${JSON.stringify(allowed[0])}`;
    throw new ApiError(
      'unsupported_parameter',
      `${path}${shown(name)} is not supported: leave it out${otherwise}.`,
      path + shown(name),
    );
  }
}

function numberIn(fields: Fields, name: string, max: number): number | undefined {
  const value = fields[name] ?? undefined;
  if (value === undefined || (typeof value === 'number' && value >= 0 && value <= max)) return value;
  throw invalid(name, `a number from 0 to ${max}`);
}

function wholeIn(fields: Fields, name: string, min: number): number | undefined {
  const value = fields[name] ?? undefined;
  if (value === undefined || (typeof value === 'number' && Number.isInteger(value) && value >= min)) return value;
  throw invalid(name, min === -Infinity ? 'a whole number' : `a whole number of at least ${min}`);
}

function flagIn(fields: Fields, name: string): boolean {
  const value = fields[name] ?? false;
  if (typeof value !== 'boolean') throw invalid(name, 'true or false');
  return value;
}

function stopsIn({ stop }: Fields): string[] {
  const stops: unknown[] = [stop ?? []].flat().filter((text) => text !== '');
  const isStop = (one: unknown): one is string =>
    typeof one === 'string' && one.length <= stopLengthMax && one.isWellFormed();
  if (stops.length <= stopsMax && stops.every(isStop)) return stops;
  throw invalid(
    'stop',
    `a string of at most ${stopLengthMax} characters, or a list of at most ${stopsMax} such strings`,
  );
}

function checkLength(characters: number, param: string, model: ServedModel): void {
  const charactersMax = charactersPerTokenMax * model.shape.contextTokens;
  if (characters > charactersMax) throw tooLong(model, param, `${characters} characters in ${param}`);
}

function promptIn(body: Fields, param: 'messages' | 'prompt', model: ServedModel): readonly number[] {
  if (!isGiven(body[param])) throw missing(param);
  try {
    return (param === 'messages' ? chatPromptOf : textPromptOf)(body[param], model);
  } catch (error) {
    throw error instanceof LanguageModelRefused
      ? new ApiError('invalid_value', `${capitalized(error.message)}.`, param)
      : error;
  }
}

/** Text or tokens, or a list with one of them. */
function textPromptOf(given: unknown, model: ServedModel): readonly number[] {
  const isBatch = Array.isArray(given) && given.length > 0 && typeof given[0] !== 'number';
  if (isBatch && given.length > 1) {
    throw new ApiError('unsupported_parameter', 'A request has one prompt: send one for each.', 'prompt');
  }
  const prompt: unknown = isBatch ? given[0] : given;
  if (typeof prompt === 'string') {
    checkLength(prompt.length, 'prompt', model);
    return model.tokenizer.encode(prompt.toWellFormed());
  }
  const { vocabulary } = model.shape;
  const isToken = (one: unknown): one is number =>
    typeof one === 'number' && Number.isInteger(one) && one >= 0 && one < vocabulary;
  if (Array.isArray(prompt) && prompt.every(isToken)) return prompt;
  throw invalid('prompt', `a string, or a list of tokens from 0 to ${vocabulary - 1}`);
}

function chatPromptOf(given: unknown, model: ServedModel): readonly number[] {
  if (!Array.isArray(given) || given.length === 0 || given.length > messagesMax) {
    throw invalid('messages', `a list of 1 to ${messagesMax} messages`);
  }
  const messages = given.map((message: unknown, index) => messageOf(message, `messages[${index}]`));
  checkLength(
    messages.reduce((sum, { content }) => sum + content.length, 0),
    'messages',
    model,
  );
  return model.tokenizer.encodeChat(messages, localNow());
}

function messageOf(message: unknown, path: string): ChatMessage {
  if (!isFields(message)) throw invalid(path, 'an object with role and content');
  refuseOthers(message, accepted.message, `${path}.`);
  const role = message['role'] === 'developer' ? 'system' : message['role'];
  if (role !== 'system' && role !== 'user' && role !== 'assistant') {
    throw invalid(`${path}.role`, 'system, developer, user or assistant');
  }
  const content = message['content'] ?? (role === 'assistant' ? '' : undefined);
  if (typeof content === 'string') return { role, content: content.toWellFormed() };
  if (!Array.isArray(content)) throw invalid(`${path}.content`, 'a string or a list of text parts');
  const texts = content.map((part: unknown, index) => {
    if (isFields(part) && part['type'] === 'text' && typeof part['text'] === 'string') return part['text'];
    throw invalid(`${path}.content[${index}]`, '{"type": "text", "text": …}, because the model reads only text');
  });
  return { role, content: texts.join('\n').toWellFormed() };
}
