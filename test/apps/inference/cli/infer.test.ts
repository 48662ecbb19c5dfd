import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { main } from '../../../../src/cli/main.ts';
import type { Terminal } from '../../../../src/terminal/terminal.ts';
import { referenceOf } from '../../../support/inference/reference-logits.ts';
import { modelFolder, tinyFolder } from '../language-models/model-folders.ts';

async function infer(parameters: readonly string[], changes: Partial<Terminal> = {}) {
  const [pieces, words]: [string[], string[]] = [[], []];
  const exitCode = await main(['infer', ...parameters], {
    result: (line) => void pieces.push(line),
    bytes: async (some) => void pieces.push(Buffer.concat([...some]).toString()),
    words: (line) => void words.push(line),
    nowMs: () => performance.now(),
    environment: { HF_HUB_OFFLINE: '1' },
    interrupted: new AbortController().signal,
    ...changes,
  });
  return { exitCode, pieces, stdout: pieces.join(''), stderr: words.join('\n') };
}

const jsonOf = async (...parameters: string[]) => JSON.parse((await infer([...parameters, '--json'])).stdout);

it.each(['float32', 'int8'])('streams a continuation in %s, and tells its speed', async (precision) => {
  const { exitCode, pieces, stdout, stderr } = await infer([
    'tiny',
    'An orrery is',
    '--max-tokens',
    '12',
    '--precision',
    precision,
  ]);
  expect([exitCode, pieces.length]).toEqual([0, 13]);
  expect(stdout).toMatch(/^ a clockwork model of the solar system\./u);
  expect(stderr).toMatch(
    /^prompt: 3 tokens, [\d.]+ a second; generated: 12 tokens, [\d.]+ a second; stopped at --max-tokens\n.*--chat/u,
  );
});

it('answers a question from standard input, and stops at the end of its turn', async () => {
  const { stdout, stderr } = await infer(['tiny', '-', '--chat'], {
    input: () => Readable.from([Buffer.from('Why is Mars red?\r\n')]),
  });
  expect(stdout).toBe('Mars is the fourth planet. Rust makes its dust red.\n');
  expect(stderr).toMatch(/the model ended its text$/u);
});

it('puts a system message before the question', async () => {
  const [plain, instructed] = [
    await jsonOf('tiny', 'Hi', '--chat'),
    await jsonOf('tiny', 'Hi', '--system', 'Be brief.'),
  ];
  expect(instructed.promptTokens.length).toBeGreaterThan(plain.promptTokens.length);
  expect(instructed.promptTokens.slice(-plain.promptTokens.length)).toEqual(plain.promptTokens);
});

it('samples the same tokens for the same seed only', async () => {
  const sampled = async (...flags: string[]): Promise<number[]> =>
    (await jsonOf('tiny', 'The', '--temperature', '2', '--max-tokens', '16', ...flags)).tokens;
  const first = await sampled('--seed', '1');
  expect(await sampled('--seed', '1')).toEqual(first);
  expect(await sampled('--seed', '2')).not.toEqual(first);
  const likeliest = await sampled('--temperature', '0');
  expect([await sampled('--top-k', '1'), await sampled('--top-p', '.001')]).toEqual([likeliest, likeliest]);
});

it('continues a prompt of several chunks until the context is full', async () => {
  const { tokens } = referenceOf('tiny');
  const prompt = readFileSync(join(tinyFolder, 'facts.txt'), 'utf8').split(' The inner')[0]!;
  const result = await jsonOf(modelFolder('tiny', { 'config.json': { max_position_embeddings: 180 } }), prompt);
  expect(result.promptTokens.length).toBeGreaterThan(128);
  expect([result.end, [...result.promptTokens, ...result.tokens]]).toEqual(['context', tokens.slice(0, 180)]);
});

it('warns of ternary rounding', async () => {
  expect((await infer(['tiny', 'The', '--precision', 'ternary', '--max-tokens', '1'])).stderr).toContain(
    'Ternary rounding ruins a model',
  );
});

it('does not warn of ternary rounding for a BitNet checkpoint', async () => {
  const model = modelFolder('bitnet/autobitlinear');
  const { exitCode, stderr } = await infer([model, 'The', '--precision', 'ternary', '--max-tokens', '1']);
  expect([exitCode, stderr]).toEqual([0, expect.not.stringContaining('Ternary rounding')]);
});

it('stops when the reader closes the output, and with 130 when the user interrupts', async () => {
  const closed = await infer(['tiny', 'The'], { bytes: async ([_first]) => {} });
  expect([closed.exitCode, closed.stderr]).toEqual([0, expect.stringContaining('generated: 1 token; interrupted')]);
  const interruption = new AbortController();
  const bytes: Terminal['bytes'] = async (pieces) => interruption.abort([...pieces]);
  const stopped = await infer(['tiny', 'The'], { interrupted: interruption.signal, bytes });
  expect([stopped.exitCode, stopped.stderr]).toEqual([130, expect.stringContaining('generated: 1 token; interrupted')]);
});

it('stops with 130 when the user interrupts while it waits for standard input', async () => {
  const interruption = new AbortController();
  const input = (): Readable => new Readable({ read: () => interruption.abort() });
  expect(await infer(['tiny', '-'], { interrupted: interruption.signal, input })).toMatchObject({
    exitCode: 130,
    stdout: '',
  });
});

const huge = {
  hidden_size: 8_192,
  intermediate_size: 28_672,
  num_hidden_layers: 256,
  head_dim: 512,
  num_attention_heads: 16,
};

it.each([
  ['the architecture "bert" is not supported', { 'config.json': { model_type: 'bert' } }, ['a']],
  [
    'the file is cut short',
    { 'model.safetensors': readFileSync(join(tinyFolder, 'model.safetensors')).subarray(0, 300_000) },
    ['a'],
  ],
  ["the prompt has 600 tokens, and the model's context holds 512", {}, [' planet'.repeat(600)]],
  ['the text is empty', {}, ['']],
  ['has no chat template', { 'tokenizer_config.json': null }, ['a', '--chat']],
  ['use --precision int8, or spread its layers', { 'config.json': huge }, ['a']],
  ['a number above 0 and at most 1', {}, ['a', '--top-p', '0']],
  ['a whole number from 1', {}, ['a', '--max-tokens', '1.5']],
])('exits with 2: %s', async (words, changes, parameters) => {
  expect(await infer([modelFolder('tiny', changes), ...parameters])).toMatchObject({
    exitCode: 2,
    stdout: '',
    stderr: expect.stringContaining(words),
  });
});
