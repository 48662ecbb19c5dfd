/** The endpoint over the tiny model, as OpenAI's own client library sees it. */
import { once } from 'node:events';
import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { connect } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import OpenAI from 'openai';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ApiError } from '../../../src/apps/inference/api-error.ts';
import { endpointLimits, serveEndpoint } from '../../../src/apps/inference/endpoint.ts';
import { openModel } from '../../../src/apps/inference/language-models/open-model.ts';
import { generateHere } from '../../../src/apps/inference/local-model.ts';
import type { Generate } from '../../../src/apps/inference/served-model.ts';
import { generate } from '../../../src/ml/language/generation.ts';
import { greedy } from '../../../src/ml/transformer/sampling.ts';
import { Transformer } from '../../../src/ml/transformer/transformer.ts';
import { standardLimits } from '../../../src/platform/http/limits.ts';

const { shape, tokenizer, endTokens, weights } = await openModel('tiny', { environment: {} });
const transformer = new Transformer(shape, 'float32', await weights('float32'));
const model = 'own/tiny';

async function served(tokens: Generate = generateHere(transformer, endTokens), key?: string) {
  const bugs: unknown[] = [];
  const { address, close } = await serveEndpoint({
    model: { name: model, shape, tokenizer, generate: tokens },
    port: 0,
    key,
    failed: (error) => bugs.push(error),
    pageFiles: async () => new Map([['/index.html', { type: 'text/html', bytes: 'the page' }]]),
  });
  onTestFinished(close);
  const clientWith = (apiKey: string) => new OpenAI({ baseURL: `${address}/v1`, apiKey, maxRetries: 0 });
  const ask = async (path: string, headers: OutgoingHttpHeaders = {}, body?: string | Uint8Array) => {
    const sent = request(address + path, { method: body === undefined ? 'GET' : 'POST', headers, agent: false }).on(
      'error',
      () => {},
    );
    const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage];
    return { status: response.statusCode, text: await textOf(response) };
  };
  return { client: clientWith('unused'), clientWith, ask, address, bugs };
}

function expected(prompt: readonly number[], tokensMax: number, sampling = greedy): number[] {
  return [...generate(transformer, { prompt, tokensMax, sampling, endTokens })].filter((token) => token !== null);
}

async function allOf<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}

const json = { 'content-type': 'application/json' };
const prompt = 'An orrery is';
const promptTokens = tokenizer.encode(prompt);
const continued = { model, prompt, temperature: 0 };
const messages = [{ role: 'user' as const, content: 'Why is Mars red?' }];
const chat = { model, messages, temperature: 0 };
const answer = expected(tokenizer.encodeChat(messages), 200);

describe('completions', () => {
  it('lists its model', async () => {
    const { client } = await served();
    const card = { id: model, object: 'model', context_length: shape.contextTokens, chat: true };
    expect((await client.models.list()).data).toMatchObject([card]);
    expect(await client.models.retrieve(model)).toMatchObject(card);
    await expect(client.models.retrieve('other')).rejects.toMatchObject({ status: 404, code: 'model_not_found' });
  });

  it.each([[prompt], [[prompt]], [promptTokens], [[promptTokens]]])(
    'continues the prompt %j by 16 tokens',
    async (given) => {
      const { client } = await served();
      expect(await client.completions.create({ ...continued, prompt: given })).toMatchObject({
        object: 'text_completion',
        model,
        choices: [{ index: 0, text: tokenizer.decode(expected(promptTokens, 16)), finish_reason: 'length' }],
        usage: { prompt_tokens: promptTokens.length, completion_tokens: 16, total_tokens: promptTokens.length + 16 },
      });
    },
  );

  it('answers a chat until the end token, also with content in parts and the defaults that clients send', async () => {
    const { client } = await served();
    const parts = [{ role: 'user' as const, content: [{ type: 'text' as const, text: messages[0]!.content }] }];
    for (const more of [
      {},
      { messages: parts, n: 1, presence_penalty: 0, logit_bias: {}, tools: [], stop: null, user: 'a' },
    ]) {
      expect(await client.chat.completions.create({ ...chat, ...more })).toMatchObject({
        object: 'chat.completion',
        usage: { completion_tokens: answer.length },
        choices: [{ message: { role: 'assistant', content: tokenizer.decode(answer) }, finish_reason: 'stop' }],
      });
    }
  });

  it("accepts each parameter of the library's type with a value that asks for nothing, and with null", async () => {
    const { client } = await served();
    const neutral: Record<Exclude<keyof OpenAI.ChatCompletionCreateParams, keyof typeof chat>, unknown> = {
      audio: null,
      frequency_penalty: 0,
      function_call: 'auto',
      functions: [],
      logit_bias: {},
      logprobs: false,
      max_completion_tokens: 200,
      max_tokens: 200,
      metadata: {},
      modalities: ['text'],
      moderation: null,
      n: 1,
      parallel_tool_calls: true,
      prediction: { type: 'content', content: 'a' },
      presence_penalty: 0,
      prompt_cache_key: 'a',
      prompt_cache_options: {},
      prompt_cache_retention: '24h',
      reasoning_effort: 'none',
      response_format: { type: 'text' },
      safety_identifier: 'a',
      seed: 1,
      service_tier: 'auto',
      stop: '',
      store: false,
      stream: false,
      stream_options: { include_obfuscation: false },
      tool_choice: 'auto',
      tools: [],
      top_logprobs: 0,
      top_p: 1,
      user: 'a',
      verbosity: 'medium',
      web_search_options: null,
    };
    const nulls = Object.fromEntries(Object.keys(neutral).map((name) => [name, null]));
    const others = { tools: [{ type: 'function' }], tool_choice: 'none', top_k: -1, min_p: 0, repetition_penalty: 1 };
    for (const more of [neutral, nulls, others]) {
      expect(await client.post('/chat/completions', { body: { ...chat, ...more } })).toMatchObject({
        choices: [{ message: { content: tokenizer.decode(answer) } }],
      });
    }
  });

  it.each(['b', null])('reads an earlier answer with the content %j and empty fields', async (content) => {
    const { client } = await served();
    const earlier = { role: 'assistant' as const, content, tool_calls: [], annotations: [], refusal: '', audio: null };
    const { usage } = await client.chat.completions.create({ model, max_tokens: 1, messages: [earlier, ...messages] });
    const plain = [{ role: 'assistant', content: content ?? '' }, ...messages];
    expect(usage?.prompt_tokens).toBe(tokenizer.encodeChat(plain).length);
  });

  it('streams chunks that the library joins to the same answer', async () => {
    const { client } = await served();
    const stream = client.chat.completions.stream({
      ...chat,
      max_completion_tokens: 5,
      stream_options: { include_usage: true },
    });
    const chunks = await allOf(stream);
    expect(chunks.map(({ choices }) => choices[0]?.finish_reason)).toEqual([
      null,
      null,
      null,
      null,
      null,
      'length',
      undefined,
    ]);
    expect(await stream.finalChatCompletion()).toMatchObject({
      choices: [{ message: { role: 'assistant', content: tokenizer.decode(answer.slice(0, 5)) } }],
      usage: { completion_tokens: 5 },
    });
  });

  it('ends before a stop string that spans tokens', async () => {
    const { client } = await served();
    const whole = tokenizer.decode(expected(promptTokens, 16));
    const chunks = await allOf(
      await client.completions.create({ ...continued, stop: ['?!', whole.slice(9, 22)], stream: true }),
    );
    expect(chunks.map(({ choices }) => choices[0]!.text).join('')).toBe(whole.slice(0, 9));
    expect(chunks.at(-1)!.choices[0]!.finish_reason).toBe('stop');
  });

  it('samples by temperature, top_p and seed, also for requests at the same time', async () => {
    const { client } = await served();
    const seeds = [1, 2, 3];
    const answers = await Promise.all(
      seeds.map((seed) => client.completions.create({ model, prompt, temperature: 2, top_p: 0.99, seed })),
    );
    const texts = answers.map(({ choices }) => choices[0]!.text);
    expect(texts).toEqual(
      seeds.map((seed) => tokenizer.decode(expected(promptTokens, 16, { temperature: 2, topK: 0, topP: 0.99, seed }))),
    );
    expect(new Set(texts).size).toBeGreaterThan(1);
  });
});

describe('refusals', () => {
  const image = [{ role: 'user', content: [{ type: 'image_url', image_url: { url: 'data:,' } }] }];

  it.each([
    [{ ...continued, model: 'gpt-4' }, 404, 'model_not_found', 'model'],
    [{ prompt }, 400, 'missing_required_parameter', 'model'],
    [{ model }, 400, 'missing_required_parameter', 'prompt'],
    [{ ...continued, max_tokens: shape.contextTokens }, 400, 'context_length_exceeded', 'prompt'],
    [{ model, prompt: Array.from({ length: shape.contextTokens }, () => 5) }, 400, 'context_length_exceeded', 'prompt'],
    [{ model, messages: [{ role: 'user', content: 'a'.repeat(500_000) }] }, 400, 'context_length_exceeded', 'messages'],
    [{ ...continued, n: 2 }, 400, 'unsupported_parameter', 'n'],
    [{ ...continued, constructor: 1 }, 400, 'unsupported_parameter', 'constructor'],
    [{ ...chat, tools: [{ type: 'function' }] }, 400, 'unsupported_parameter', 'tools'],
    [{ model, prompt: ['a', 'b'] }, 400, 'unsupported_parameter', 'prompt'],
    [{ model, prompt: '' }, 400, 'invalid_value', 'prompt'],
    [{ model, prompt: [shape.vocabulary] }, 400, 'invalid_value', 'prompt'],
    [{ ...continued, temperature: 3 }, 400, 'invalid_value', 'temperature'],
    [{ ...continued, max_tokens: 0 }, 400, 'invalid_value', 'max_tokens'],
    [{ ...continued, stop: [1] }, 400, 'invalid_value', 'stop'],
    [{ ...chat, tool_choice: 'required' }, 400, 'unsupported_parameter', 'tool_choice'],
    [{ ...chat, tool_choice: 'auto', tools: [{ type: 'function' }] }, 400, 'unsupported_parameter', 'tools'],
    [{ ...chat, modalities: ['text', 'audio'] }, 400, 'unsupported_parameter', 'modalities'],
    [{ ...chat, repetition_penalty: 1.1 }, 400, 'unsupported_parameter', 'repetition_penalty'],
    [
      { model, messages: [{ role: 'assistant', tool_calls: [{}] }] },
      400,
      'unsupported_parameter',
      'messages[0].tool_calls',
    ],
    [{ model, messages: [{ role: 'tool', content: '' }] }, 400, 'invalid_value', 'messages[0].role'],
    [{ model, messages: image }, 400, 'invalid_value', 'messages[0].content[0]'],
  ])('request %# is refused by the name of its parameter', async (body, status, code, param) => {
    const { client } = await served();
    const refused = client.post('messages' in body ? '/chat/completions' : '/completions', { body });
    await expect(refused).rejects.toMatchObject({ status, code, param, type: 'invalid_request_error' });
  });

  it('refuses foreign hosts, foreign pages and bad bodies, counts them, and goes on', async () => {
    const { ask, address, bugs } = await served();
    const [path, body] = ['/v1/completions', JSON.stringify(continued)];
    const answers = await Promise.all([
      ask(path, { ...json, host: 'rebound.example' }, body),
      ask('/', { host: 'rebound.example' }),
      ask(path, { ...json, origin: 'http://127.0.0.1:1' }, body),
      ask(path, { 'content-type': 'text/plain' }, body),
      ask(path, json, '{'),
      ask(path, json, '[]'),
      ask(path, json, new Uint8Array([34, 255, 34])),
      ask(path, { ...json, 'content-length': endpointLimits.bodyBytes + 1 }, ''),
      ask(path),
      ask('/v1/embeddings', json, body),
      ask('/v1/models/%'),
      ask(path, { ...json, origin: address }, body),
    ]);
    expect(answers.map(({ status }) => status)).toEqual([421, 421, 403, 415, 400, 400, 400, 413, 405, 404, 404, 200]);
    expect((await ask('/metrics')).text).toContain('orrery_endpoint_refused_total{reason="foreign_host"} 2\n');
    expect(bugs).toEqual([]);
  });

  it('asks for its key, except for the page', async () => {
    const { client, clientWith, ask } = await served(undefined, 'the-key');
    await expect(client.completions.create(continued)).rejects.toMatchObject({ status: 401, code: 'invalid_api_key' });
    expect((await clientWith('the-key').models.list()).data).toHaveLength(1);
    expect([(await ask('/metrics')).status, (await ask('/')).text]).toEqual([401, 'the page']);
  });

  it('answers 429 past its limit, and has room again when a caller leaves', async () => {
    const cancelled = Promise.withResolvers<void>();
    const { client } = await served(async function* stalling(_, signal) {
      yield answer[0]!;
      await once(signal, 'abort');
      cancelled.resolve();
      signal.throwIfAborted();
    });
    const begin = () => client.chat.completions.create({ ...chat, stream: true });
    const streams = await Promise.all(Array.from({ length: endpointLimits.completionsAtOnce }, begin));
    await expect(begin()).rejects.toMatchObject({ status: 429, code: 'rate_limit_exceeded' });
    streams[0]!.controller.abort();
    await cancelled.promise;
    await expect(begin()).resolves.toBeDefined();
  });

  it('closes the oldest idle connection past its limit, counts it, and serves the new one', async () => {
    const { address } = await served();
    const open = () => connect(Number(new URL(address).port), '127.0.0.1').on('error', () => {});
    const [first] = Array.from({ length: standardLimits.connections }, open);
    const last = open();
    await once(first!.resume(), 'close');
    last.write('GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    expect(await textOf(last)).toContain('orrery_endpoint_refused_total{reason="too_many_connections"} 1\n');
  });

  it('stops a model in this process when the caller leaves', async () => {
    const leaving = new AbortController();
    const tokens = generateHere(transformer, [])(
      { prompt: promptTokens, tokensMax: 9, sampling: greedy },
      leaving.signal,
    );
    leaving.abort();
    await expect(allOf(tokens)).rejects.toMatchObject({ name: 'AbortError' });
  });

  it('reports a failure by its status before the first token, and as an event after it', async () => {
    const { client, bugs } = await served(async function* failing({ tokensMax }) {
      if (tokensMax === 3) throw new TypeError('a secret');
      if (tokensMax === 2) yield answer[0]!;
      throw new ApiError('model_unavailable', 'No server is left.');
    });
    const begin = (tokensMax: number) =>
      client.chat.completions.create({ ...chat, max_tokens: tokensMax, stream: true });
    await expect(begin(1)).rejects.toMatchObject({ status: 503, type: 'server_error' });
    await expect(allOf(await begin(2))).rejects.toThrow('No server is left.');
    await expect(begin(3)).rejects.toThrow('500 The server failed. Its log says why.');
    expect(bugs).toEqual([new TypeError('a secret')]);
  });

  it('ends the stream of a caller that does not read', async () => {
    const ended = Promise.withResolvers<void>();
    const { client } = await served(async function* endless() {
      try {
        for (;;) yield answer[0]!;
      } finally {
        ended.resolve();
      }
    });
    await expect(client.chat.completions.create({ ...chat, stream: true }).then(allOf)).rejects.toThrow(
      /Connection|terminated/u,
    );
    await ended.promise;
  });
});
