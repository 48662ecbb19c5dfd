/** Turns generated tokens into the text and the objects of a completion. */
import { randomUUID } from 'node:crypto';
import type { CompletionKind, CompletionRequest } from './requests.ts';
import type { ServedModel } from './served-model.ts';
import { StopStrings } from './stop-strings.ts';

type FinishReason = 'stop' | 'length';

export class Completion {
  readonly #kind: CompletionKind;
  readonly #request: CompletionRequest;
  readonly #model: ServedModel;
  readonly #id: string;
  readonly #created = Math.floor(Date.now() / 1_000);
  #reason: FinishReason = 'stop';
  #tokens = 0;

  constructor(kind: CompletionKind, request: CompletionRequest, model: ServedModel) {
    this.#kind = kind;
    this.#request = request;
    this.#model = model;
    this.#id = `${kind === 'chat' ? 'chatcmpl' : 'cmpl'}-${randomUUID()}`;
  }

  /** The number of tokens generated so far, without an end token. */
  get tokens(): number {
    return this.#tokens;
  }

  /** The whole completion as one object. */
  async whole(signal: AbortSignal): Promise<object> {
    let text = '';
    for await (const piece of this.#pieces(signal)) text += piece;
    const content = this.#kind === 'chat' ? { message: { role: 'assistant', content: text, refusal: null } } : { text };
    return { ...this.#object('chat.completion', content, this.#reason), usage: this.#usage() };
  }

  /** The chunks of a stream. The first one waits for text, so that a refusal can still have its own status. */
  async *chunks(signal: AbortSignal): AsyncGenerator<object, void> {
    const { streamsUsage } = this.#request;
    let isFirst = true;
    const chunk = (text: string, reason: FinishReason | null): object => {
      const delta = isFirst ? { role: 'assistant', content: text } : text === '' ? {} : { content: text };
      isFirst = false;
      const object = this.#object('chat.completion.chunk', this.#kind === 'chat' ? { delta } : { text }, reason);
      return streamsUsage ? { ...object, usage: null } : object;
    };
    for await (const piece of this.#pieces(signal)) if (piece !== '') yield chunk(piece, null);
    yield chunk('', this.#reason);
    if (streamsUsage) yield { ...chunk('', null), choices: [], usage: this.#usage() };
  }

  async *#pieces(signal: AbortSignal): AsyncGenerator<string, void> {
    const { prompt, tokensMax, sampling } = this.#request;
    const decoder = this.#model.tokenizer.newStream(this.#kind === 'chat' ? [] : prompt);
    const stops = new StopStrings(this.#request.stops);
    for await (const token of this.#model.generate({ prompt, tokensMax, sampling }, signal)) {
      this.#tokens += 1;
      yield stops.push(decoder.push(token));
      if (stops.hasStopped) return;
    }
    yield stops.push(decoder.end()) + stops.end();
    if (this.#tokens === tokensMax && !stops.hasStopped) this.#reason = 'length';
  }

  #object(ofChat: string, content: object, reason: FinishReason | null): object {
    return {
      id: this.#id,
      object: this.#kind === 'chat' ? ofChat : 'text_completion',
      created: this.#created,
      model: this.#model.name,
      choices: [{ index: 0, ...content, logprobs: null, finish_reason: reason }],
    };
  }

  #usage(): object {
    const { length } = this.#request.prompt;
    return { prompt_tokens: length, completion_tokens: this.#tokens, total_tokens: length + this.#tokens };
  }
}
