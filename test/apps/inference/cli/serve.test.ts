/** `orrery serve`, alone and before a stand-in for the control server of a client node. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import OpenAI from 'openai';
import { expect, it, onTestFinished } from 'vitest';
import { openModel } from '../../../../src/apps/inference/language-models/open-model.ts';
import { main } from '../../../../src/cli/main.ts';
import { listening } from '../../../../src/explorer/loopback.ts';
import { closeServer } from '../../../../src/platform/http/serving.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { platformHas } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const { shape, tokenizer, endTokens } = await openModel('tiny', { environment: {} });
const secret = 'a-secret-of-enough-characters';
const asked = { model: 'tiny', prompt: 'Mars is', temperature: 0, max_tokens: 4 };
const route = [{ server: 'layer-server-00', from: 0, to: 8 }];
const described = { name: 'tiny', digest: 'a'.repeat(64), shape, endTokens, contextTokens: 64, ready: true, route };

function secretFile(mode = 0o600): string {
  const file = join(temporaryFolder(), 'secret');
  writeFileSync(file, secret, { mode });
  return file;
}

/** Resolves when the verb has printed its address, and said `awaited`. */
async function serving(words: readonly string[], awaited: string): Promise<OpenAI> {
  const [stop, printed, said] = [new AbortController(), Promise.withResolvers<string>(), Promise.withResolvers<void>()];
  const exitCode = main(['serve', 'tiny', '--port', '0', ...words], {
    result: printed.resolve,
    words: (line) => void (line.startsWith(awaited) && said.resolve()),
    bytes: async () => {},
    nowMs: () => 0,
    environment: {},
    interrupted: stop.signal,
  });
  onTestFinished(async () => {
    stop.abort();
    expect(await exitCode).toBe(0);
  });
  await Promise.race([
    said.promise,
    exitCode.then((code) => Promise.reject(new Error(`orrery serve ended with code ${code}`))),
  ]);
  return new OpenAI({ baseURL: (await printed.promise).replace('endpoint=', ''), apiKey: secret, maxRetries: 0 });
}

type Answer = readonly [status: number, body: object];

/** Gives `answers` in turn to all operations but `inference.model`. */
async function clientNode(answers: Answer[], model: Answer = [200, { result: described }]) {
  const heard: unknown[] = [];
  const server = createServer(async (request, response) => {
    const [name, input] = [request.url!.split('.').at(-1)!, await json(request)];
    if (name !== 'model') heard.push([name, input]);
    const [status, body] = name === 'model' ? model : (answers.shift() ?? [200, { result: {} }]);
    response.writeHead(request.headers.authorization === `Bearer ${secret}` ? status : 401).end(JSON.stringify(body));
    server.emit(name);
  });
  onTestFinished(() => closeServer(server));
  return { heard, server, words: ['--node', `127.0.0.1:${await listening(server, 0)}`, '--token-file', secretFile()] };
}

const begun: Answer = [200, { result: { request: 'r' } }];
const read = (tokens: number[], end: string | null, words = ''): Answer => [200, { result: { tokens, end, words } }];

it('serves what orrery infer gives, under another name and with a key', async () => {
  const api = await serving(['--name', 'mine', '--key-file', secretFile()], 'Serving mine');
  const { stdout } = await orreryHere(['infer', 'tiny', asked.prompt, '--max-tokens', '4'], {
    folder: temporaryFolder(),
  });
  expect(`${(await api.completions.create({ ...asked, model: 'mine' })).choices[0]!.text}\n`).toBe(stdout);
  await expect(api.withOptions({ apiKey: 'other' }).models.list()).rejects.toMatchObject({ status: 401 });
});

it('repeats a read that timed out, and tells the node to forget the request', async () => {
  const node = await clientNode([begun, read([40], null), [504, { message: 'late' }], read([41, 42], 'end')]);
  const api = await serving(node.words, 'Ready. Layers: 0-7 on layer-server-00.');
  const [{ choices }] = await Promise.all([api.completions.create(asked), once(node.server, 'cancel')]);
  expect(choices).toMatchObject([{ text: tokenizer.decode([40, 41, 42]), finish_reason: 'stop' }]);
  expect(node.heard).toMatchObject([
    ['begin', { prompt: tokenizer.encode(asked.prompt), tokensMax: 4 }],
    ...[0, 1, 1].map((from) => ['read', { from }]),
    ['cancel', { request: 'r' }],
  ]);
  await expect(api.completions.create({ ...asked, max_tokens: 64 })).rejects.toThrow(
    'maximum context length is 64 tokens',
  );
});

it.each<[Answer[], RegExp]>([
  [[[409, { declined: 'busy', message: '' }]], /^429 /u],
  [[begun, read([40], 'length')], /^400 .*no request of this length/u],
  [[begun, read([], 'noRoute', 'no server computes layer 3')], /^503 .*no server computes layer 3/u],
  [[begun, [200, { result: { tokens: 'none' } }]], /^503 .*does not answer as an inference-client/u],
])('passes on the failure %# of the node', async (answers, message) => {
  const api = await serving((await clientNode(answers)).words, 'Ready.');
  await expect(api.completions.create(asked)).rejects.toThrow(message);
});

it('accepts the tokenizer that a real client of the same model describes', async () => {
  const file = join(temporaryFolder(), 'cluster.yaml');
  const scenario = {
    name: 'cluster',
    nodes: { 'layer-server': 1, 'inference-client': 1 },
    inference: { model: 'tiny', verifyEvery: 'off' },
    operate: [{ at: '1s', node: 'inference-client-00', name: 'inference.model' }],
    limits: { virtualTime: '2s' },
  };
  writeFileSync(file, JSON.stringify(scenario));
  const { calls } = await runScenario(file);
  const { tokenizer: digest } = calls[0]!.result as { tokenizer: string };
  expect(digest).toMatch(/^[\da-f]{64}$/u);

  const node = await clientNode([], [200, { result: { ...described, tokenizer: digest } }]);
  await serving(node.words, 'Ready');
});

it('refuses what cannot work, and says why', async () => {
  const other = await clientNode(
    [],
    [200, { result: { ...described, name: 'large', shape: { ...shape, blocks: 9 } } }],
  );
  const base = await clientNode([], [200, { result: { ...described, name: 'base', endTokens: [99] } }]);
  const retokenized = await clientNode([], [200, { result: { ...described, tokenizer: 'b'.repeat(64) } }]);
  const locked = await clientNode([], [401, { message: "send this node's token" }]);
  for (const [words, message] of [
    [other.words, 'the network serves large, which has another shape than tiny'],
    [base.words, 'the network serves base, which has other end tokens than tiny'],
    [retokenized.words, 'the network serves tiny, which has another tokenizer or chat template than tiny'],
    [locked.words, "send this node's token"],
    [other.words.slice(0, 2), 'needs its token'],
    ...(platformHas('fileModes') ? [[['--key-file', secretFile(0o644)], 'chmod 600'] as const] : []),
    [['--port', other.words[1]!.split(':')[1]!], 'already in use'],
  ] as const) {
    const refused = await orreryHere(['serve', 'tiny', '--port', '0', ...words], { folder: temporaryFolder() });
    expect(refused).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
    expect(refused.stdout + refused.stderr).not.toMatch(/(?:Serving|endpoint=).*the network serves/su);
  }
});
