/**
 * `orrery infer MODEL TEXT`: the generated text goes to standard output as it comes, and the speed to standard error.
 */
import { addAbortSignal, Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { counted, groupDigits, printableJson, printableLines } from '../../../../kernel/text/plain-words.ts';
import { decodeText } from '../../../../kernel/text/text-encoding.ts';
import { generate } from '../../../../ml/language/generation.ts';
import type { Sampling } from '../../../../ml/transformer/sampling.ts';
import type { Precision } from '../../../../ml/transformer/shape.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import type { LanguageModel } from '../../language-models/open-model.ts';
import { localNow } from '../../local-now.ts';
import { loadModel, openNamedModel, withModelErrors } from './local-model.ts';

export interface InferFlags extends Sampling {
  readonly chat?: boolean;
  readonly system?: string;
  readonly precision: Precision;
  readonly maxTokens: number;
  readonly json?: boolean;
}

const inputBytesMax = 4_000_000;

export function infer(name: string, text: string, flags: InferFlags, terminal: Terminal): Promise<number> {
  return withModelErrors(terminal, async () => {
    const { precision, maxTokens, temperature, topK, topP, seed } = flags;
    const model = await openNamedModel(name, terminal);
    const given = text === '-' ? await readInput(terminal) : text;
    if (given === undefined) return exitCodes.interrupted;
    const prompt = promptOf(model, given, flags);
    const transformer = await loadModel(model, precision, terminal);
    const tokensMax = Math.min(maxTokens, model.shape.contextTokens - prompt.length);
    const steps = generate(transformer, {
      prompt,
      tokensMax,
      sampling: { temperature, topK, topP, seed },
      endTokens: model.endTokens,
    });
    const stream = model.tokenizer.newStream(isChat(flags) ? [] : prompt);
    let generated = '';
    const show = (piece: string): Promise<boolean> => {
      generated += piece;
      return flags.json === true || piece === '' ? Promise.resolve(true) : write(piece, terminal);
    };
    const { tokens, promptSeconds, seconds, wasStopped } = await follow(
      steps,
      (token) => show(stream.push(token)),
      terminal,
    );
    await show(stream.end());
    const limit = tokensMax === maxTokens ? 'length' : 'context';
    const end = wasStopped ? 'interrupted' : tokens.length < tokensMax ? 'end' : limit;
    if (flags.json === true) {
      const result = {
        model: name,
        precision,
        text: generated,
        tokens,
        promptTokens: prompt,
        end,
        promptSeconds,
        seconds,
      };
      terminal.result(printableJson(result));
    } else if (!generated.endsWith('\n')) await write('\n', terminal);
    // The first token follows from the prompt's logits, and an end token takes a step although it is not shown.
    const stepCount = tokens.length - (end === 'end' ? 0 : 1);
    const speeds = `prompt: ${speed(prompt.length, prompt.length, promptSeconds)}; generated: ${speed(tokens.length, stepCount, seconds)}`;
    terminal.words(`${speeds}; ${endWords[end]}`);
    if (model.tokenizer.hasChatTemplate && !isChat(flags)) {
      terminal.words('The text was continued; with --chat this model answers it.');
    }
    return terminal.interrupted.aborted ? exitCodes.interrupted : exitCodes.pass;
  });
}

const endWords = {
  end: 'the model ended its text',
  length: 'stopped at --max-tokens',
  context: 'the context is full',
  interrupted: 'interrupted',
} as const;

function speed(tokens: number, steps: number, seconds: number): string {
  return counted(tokens, 'token') + (steps > 0 && seconds > 0 ? `, ${(steps / seconds).toFixed(1)} a second` : '');
}

const isChat = ({ chat, system }: InferFlags): boolean => chat === true || system !== undefined;

function promptOf({ tokenizer, shape }: LanguageModel, text: string, flags: InferFlags): number[] {
  const system = flags.system === undefined ? [] : [{ role: 'system', content: flags.system }];
  const prompt = isChat(flags)
    ? tokenizer.encodeChat([...system, { role: 'user', content: text }], localNow())
    : tokenizer.encode(text);
  if (prompt.length === 0) {
    throw new CommandRefused('the text is empty, and the model needs at least one token to continue');
  }
  if (prompt.length < shape.contextTokens) return prompt;
  const sizes = `the prompt has ${groupDigits(prompt.length)} tokens, and the model's context holds ${groupDigits(shape.contextTokens)}`;
  throw new CommandRefused(`${sizes}, including the answer: shorten the text`);
}

/** Drops the line break that `echo` and editors put at the end. Undefined if the user interrupts. */
async function readInput({ input, interrupted }: Terminal): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  const stream = input?.() ?? [];
  try {
    for await (const chunk of stream instanceof Readable ? addAbortSignal(interrupted, stream) : stream) {
      chunks.push(Buffer.from(chunk));
      bytes += chunk.length;
      if (bytes > inputBytesMax) {
        throw new CommandRefused(`standard input has more than ${groupDigits(inputBytesMax)} bytes`);
      }
    }
  } catch (error) {
    if (interrupted.aborted) return undefined;
    throw error;
  }
  const { text, problem } = decodeText(Buffer.concat(chunks));
  if (problem !== undefined) throw new CommandRefused('standard input is not UTF-8 text');
  return text.replace(/\r?\n$/u, '');
}

/** False if the reader has closed the output: `bytes` then asks for no further piece. */
async function write(text: string, terminal: Terminal): Promise<boolean> {
  let isTaken = false;
  function* pieces(): Generator<Uint8Array> {
    yield new TextEncoder().encode(printableLines(text.replaceAll('\r', '')));
    isTaken = true;
  }
  await terminal.bytes(pieces());
  return isTaken;
}

interface Followed {
  readonly tokens: readonly number[];
  readonly promptSeconds: number;
  /** After the prompt. */
  readonly seconds: number;
  readonly wasStopped: boolean;
}

/** Takes the steps of a generation until it ends, the user interrupts, or `show` gives false. */
async function follow(
  steps: Iterable<number | null>,
  show: (token: number) => Promise<boolean>,
  terminal: Terminal,
): Promise<Followed> {
  const tokens: number[] = [];
  const beganMs = terminal.nowMs();
  let promptEndedMs = beganMs;
  let wasStopped = false;
  for (const token of steps) {
    if (token === null) promptEndedMs = terminal.nowMs();
    else tokens.push(token);
    const isRead = token === null || (await show(token));
    // Signals arrive only between turns of the event loop.
    await nextTurn();
    wasStopped = !isRead || terminal.interrupted.aborted;
    if (wasStopped) break;
  }
  const secondsOf = (durationMs: number): number => Math.round(durationMs * 1_000) / 1_000_000;
  return {
    tokens,
    promptSeconds: secondsOf(promptEndedMs - beganMs),
    seconds: secondsOf(terminal.nowMs() - promptEndedMs),
    wasStopped,
  };
}
