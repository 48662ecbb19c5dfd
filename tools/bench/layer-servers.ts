/**
 * A language model on processes of `orrery node`, as a caller of `orrery serve` sees it: its speed, and the pause after
 * a SIGKILL. ORRERY_BENCH_MODEL names the model. Every text must equal that of `orrery infer`.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type OpenAI from 'openai';
import { openModel } from '../../src/apps/inference/language-models/open-model.ts';
import { layerCount, layerFlops, type Precision } from '../../src/ml/transformer/shape.ts';
import { LayerCluster, outputOf, serverAt, type ClusterPlan } from '../../test/support/inference/layer-cluster.ts';
import { inTemporaryFolder } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const named = bySize(process.env['ORRERY_BENCH_MODEL'] ?? 'openai-community/gpt2', 'tiny');
const model = existsSync(named) ? resolve(named) : named;
const tokensMax = bySize(128, 4);
/** Requests before the first measured one, while the engine compiles the nodes' code. */
const warmUps = bySize(3, 0);
/** A tiny run must also end on a busy machine. */
const deadlines = bySize({}, { deadlineMin: '120s', patience: '300s' });

type Span = ClusterPlan['spans'][number];

/** No two requests share a prefix, because servers would answer that from their caches. */
const promptOf = (run: number, sentences = 1): string =>
  `Chapter ${run}.${' The planets move around the Sun, and'.repeat(sentences)}`;

/** Three spans of about the same work. */
async function thirdsOf(): Promise<readonly [Span, Span, Span]> {
  const { shape } = await openModel(model, { environment: process.env });
  let sum = 0;
  const sums = Array.from({ length: layerCount(shape) }, (_, layer) => (sum += layerFlops(shape, layer)));
  const [first, second] = [sums.findIndex((upTo) => upTo > sum / 3), sums.findIndex((upTo) => upTo > (2 * sum) / 3)];
  return [
    [0, first],
    [first, second],
    [second, sums.length],
  ];
}

interface Generated {
  readonly text: string;
  readonly tokensPerSecond: number;
}

async function inferred(prompt: string, precision: Precision): Promise<Generated & { readonly promptTokens: number }> {
  const output = await outputOf(
    '.',
    'infer',
    model,
    prompt,
    '--precision',
    precision,
    '--max-tokens',
    String(tokensMax),
    '--json',
  );
  const { text, tokens, promptTokens, seconds } = JSON.parse(output) as {
    text: string;
    tokens: number[];
    promptTokens: number[];
    seconds: number;
  };
  return { text, tokensPerSecond: (tokens.length - 1) / seconds, promptTokens: promptTokens.length };
}

/** The speed counts from the first token on. `heard` gets the number of chunks so far. */
async function streamed(
  api: OpenAI,
  prompt: string,
  heard?: (chunks: number) => void,
): Promise<Generated & { readonly atMs: number[] }> {
  const asked = { model, prompt, temperature: 0, max_tokens: tokensMax, stream_options: { include_usage: true } };
  const atMs: number[] = [];
  let [text, tokens] = ['', 0];
  for await (const { choices, usage } of await api.completions.create({ ...asked, stream: true })) {
    text += choices[0]?.text ?? '';
    tokens = usage?.completion_tokens ?? tokens;
    atMs.push(performance.now());
    heard?.(atMs.length);
  }
  return { text, atMs, tokensPerSecond: (1_000 * (tokens - 1)) / (atMs.at(-1)! - atMs[0]!) };
}

function requireSame(expected: Generated, ...others: readonly Generated[]): void {
  const other = others.find(({ text }) => text !== expected.text);
  if (other !== undefined) {
    throw new Error(`servers gave ${JSON.stringify(other.text)}, and orrery infer ${JSON.stringify(expected.text)}`);
  }
}

function withCluster<Result>(
  plan: Omit<ClusterPlan, 'model'>,
  work: (api: OpenAI, cluster: LayerCluster) => Promise<Result>,
) {
  return inTemporaryFolder(async (folder) => {
    const cluster = new LayerCluster(folder, { model, ...plan, inference: { ...plan.inference, ...deadlines } });
    try {
      return await work(await cluster.start(), cluster);
    } finally {
      await cluster.close();
    }
  });
}

/**
 * Three servers, one server with all layers, and `orrery infer` take turns. Verification is off, because it needs a
 * second holder.
 */
export async function layerServerFigures(repeat: number): Promise<readonly Figure[]> {
  const thirds = await thirdsOf();
  const figures: Figure[] = [];
  for (const precision of firstIfTiny(['float32', 'int8'] as const)) {
    const inference = { precision, verifyEvery: 'off' };
    const runs: { readonly three: number; readonly one: number; readonly alone: number }[] = [];
    const takeTurns = async (ofThree: OpenAI, ofOne: OpenAI): Promise<void> => {
      for (let run = 0; run < warmUps + repeat; run += 1) {
        const [three, one] = [await streamed(ofThree, promptOf(run)), await streamed(ofOne, promptOf(run))];
        if (run < warmUps) continue;
        const alone = await inferred(promptOf(run), precision);
        requireSame(alone, three, one);
        runs.push({ three: three.tokensPerSecond, one: one.tokensPerSecond, alone: alone.tokensPerSecond });
      }
    };
    // A tiny run asks the three servers twice, and leaves a server with all layers to `layerFailOverFigures`.
    await withCluster({ spans: thirds, inference }, (ofThree) =>
      isTiny
        ? takeTurns(ofThree, ofThree)
        : withCluster({ spans: [[0, thirds[2][1]]], inference }, (ofOne) => takeTurns(ofThree, ofOne)),
    );
    const add = (what: string, unit: string, digits: number, valueOf: (run: (typeof runs)[number]) => number): void =>
      void figures.push({
        name: 'layer-servers',
        what: `${precision}, ${what}`,
        unit,
        digits,
        spread: spreadOf(runs.map(valueOf)),
      });
    add('orrery infer', 'tokens/s', 1, ({ alone }) => alone);
    add('one server', 'tokens/s', 1, ({ one }) => one);
    add('three servers', 'tokens/s', 1, ({ three }) => three);
    add('three servers over one', '×', 2, ({ three, one }) => three / one);
    add('three servers over orrery infer', '×', 2, ({ three, alone }) => three / alone);
  }
  return figures;
}

/**
 * The server of the middle third dies halfway through a stream. Without verification, its replacement computes the
 * whole prefix again. A tiny run has only that server and its replacement, each with all layers.
 */
export async function layerFailOverFigures(repeat: number): Promise<readonly Figure[]> {
  const thirds = await thirdsOf();
  const doomed = bySize<Span>(thirds[1], [0, thirds[2][1]]);
  const chain = bySize<readonly Span[]>(thirds, [doomed]);
  const figures: Figure[] = [];
  for (const verifyEvery of firstIfTiny(['off', 4] as const)) {
    const spans = [...chain, ...(verifyEvery === 'off' ? [] : chain), doomed];
    const middle = spans.flatMap((span, index) => (span === doomed ? [serverAt(index)] : []));
    await withCluster({ spans, inference: { verifyEvery } }, async (api, cluster) => {
      for (const sentences of firstIfTiny([1, 56])) {
        const pauses: number[] = [];
        let tokens = 0;
        for (let run = 0; run < repeat; run += 1) {
          const prompt = promptOf(100 * sentences + run, sentences);
          const [expected, killBusiest] = [await inferred(prompt, 'float32'), await cluster.aimAtBusiest(middle)];
          let killed: Promise<string> | undefined;
          const stream = await streamed(
            api,
            prompt,
            (chunks) => void (chunks === tokensMax / 2 && (killed = killBusiest())),
          );
          if (killed === undefined) throw new Error(`${model} ended its text before the kill: name another model`);
          requireSame(expected, stream);
          pauses.push(
            Math.max(
              ...stream.atMs.slice(tokensMax / 2).map((atMs, at) => atMs - stream.atMs[tokensMax / 2 + at - 1]!),
            ),
          );
          tokens = expected.promptTokens + tokensMax / 2;
          const dead = await killed;
          if (!isTiny || run + 1 < repeat) await cluster.startServer(dead);
        }
        const what = `verifyEvery ${verifyEvery}, longest pause after a kill at ${tokens} tokens`;
        figures.push({ name: 'layer-fail-over', what, unit: 'ms', digits: 0, spread: spreadOf(pauses) });
      }
    });
  }
  return figures;
}
