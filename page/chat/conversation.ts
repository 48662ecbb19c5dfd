/** The state of the chat page. It stays in memory, the key included. */
import { signal } from '@preact/signals';
import { counted } from '../../src/kernel/text/plain-words.ts';
import { EndpointError, modelCard, streamed, type ModelCard } from './client.ts';

export interface Exchange {
  readonly prompt: string;
  readonly answer: string;
  /** How the answer ended; undefined while it grows. */
  readonly note?: string;
}

export interface Settings {
  readonly temperature: number;
  /** Undefined lets the answer fill the context. */
  readonly tokensMax: number | undefined;
}

export const model = signal<ModelCard | undefined>();
export const exchanges = signal<readonly Exchange[]>([]);
export const problem = signal('');
export const needsKey = signal(false);
/** Stops the answer that is under way. */
export const running = signal<AbortController | undefined>();

let key = '';

function show(error: unknown): void {
  const code = error instanceof EndpointError ? error.code : '';
  const words = error instanceof Error ? error.message : String(error);
  needsKey.value = code === 'invalid_api_key';
  if (needsKey.value) problem.value = key === '' ? '' : 'The server refused this key.';
  else {
    problem.value =
      code === 'context_length_exceeded' && exchanges.value.length > 0 ? `${words} "New chat" starts over.` : words;
  }
}

export async function connect(typedKey = key): Promise<void> {
  key = typedKey;
  problem.value = '';
  try {
    model.value = await modelCard(key);
    needsKey.value = false;
  } catch (error) {
    show(error);
  }
}

export function clear(): void {
  exchanges.value = [];
  problem.value = '';
}

const messagesOf = (earlier: readonly Exchange[], prompt: string): object[] => [
  ...earlier.flatMap((one) => [
    { role: 'user', content: one.prompt },
    { role: 'assistant', content: one.answer },
  ]),
  { role: 'user', content: prompt },
];

/**
 * Streams the answer to a prompt. Returns false if it failed or was stopped before any text, so that the prompt can be
 * sent again.
 */
export async function send(prompt: string, { temperature, tokensMax }: Settings): Promise<boolean> {
  const { id, chat } = model.value!;
  const earlier = exchanges.value;
  const stop = (running.value = new AbortController());
  const body = {
    model: id,
    temperature,
    max_tokens: tokensMax,
    ...(chat ? { messages: messagesOf(earlier, prompt) } : { prompt }),
  };
  const beganMs = performance.now();
  let [answer, note, tokens, firstMs, isCut] = ['', '', 0, 0, false];
  problem.value = '';
  exchanges.value = [...earlier, { prompt, answer }];
  try {
    for await (const {
      choices: [choice],
      usage,
    } of streamed(chat ? 'v1/chat/completions' : 'v1/completions', key, body, stop.signal)) {
      firstMs ||= performance.now() - beganMs;
      answer += choice?.delta?.content ?? choice?.text ?? '';
      isCut ||= choice?.finish_reason === 'length';
      tokens = usage?.completion_tokens ?? tokens;
      exchanges.value = [...earlier, { prompt, answer }];
    }
    const pace = (1_000 * tokens) / (performance.now() - beganMs);
    note =
      `${counted(tokens, 'token')}${isCut ? ', which is the limit' : ''} · the first after ${(firstMs / 1_000).toFixed(2)} s` +
      ` · ${pace.toFixed(1)} a second`;
  } catch (error) {
    if (answer === '') exchanges.value = earlier;
    if (!stop.signal.aborted) show(error);
    if (answer === '') return false;
    note = stop.signal.aborted ? 'Stopped' : 'Cut off';
  } finally {
    running.value = undefined;
  }
  exchanges.value = [...earlier, { prompt, answer, note }];
  return true;
}
