/**
 * The shaping `mimic`: a pipe sends messages of the sizes and at the times of recorded ordinary sessions, and fills
 * them with the data that waits. Sizes and times therefore do not depend on the data.
 *
 * A classifier would learn sessions that were replayed whole. So the shaper joins short runs from many sessions
 * (Politis, Romano: "The Stationary Bootstrap", JASA 89, 1994) and varies sizes and delays a little. Both ends draw the
 * same steps from the ticket. Each sends its own by its own clock, but the server's answers wait for their requests.
 */
import { createHash } from 'node:crypto';
import type { CarrierName } from '../../../protocols/tunnels/tunnel/addresses.ts';
import type { Shaper } from '../carriers/carrier.ts';
import { recordHeaderBytes } from '../carriers/pipe.ts';
import { recordedScripts } from './recorded-scripts.ts';

export type Side = 'client' | 'server';

/** A message: its size, negative if the server sends it, and the time since the message before. */
type Step = readonly [bytes: number, delayMs: number];

/** One recorded session, and the size of the request that opened it. */
interface Script {
  readonly openingBytes: number;
  /** Each is a step after a pause, and the steps that follow it at once. */
  readonly exchanges: readonly (readonly Step[])[];
  /** Similar sessions have similar traits. */
  readonly traits: readonly number[];
}

/** The scripts that each carrier follows, and the share of a message that its encoding leaves. */
const followed = {
  http1: ['pages', 1],
  h2: ['pages', 1],
  h3: ['pages', 1],
  websocket: ['editor', 1],
  sse: ['feed', 3 / 4],
  dns: ['look-ups', 5 / 8],
} as const;

/** A step after a shorter delay is an answer, and stays with the step before it. */
const pauseMs = 3;
/** The share of exchanges after which a run ends. */
const jumpShare = 0.5;
const spread = { opening: 0.02, bytes: 0.1, delay: 0.2 };
/** Smaller messages have a fixed form, such as an acknowledgement, so a varied size would stand out. */
const variedBytesMin = 128;
/** Runs come from this many similar scripts, because a real session keeps its pace and the form of its messages. */
const neighbours = 10;

function parseScript(text: string): Script {
  const [openingBytes = 0, ...numbers] = text.trim().split(/\s+/u).map(Number);
  const steps = Array.from({ length: numbers.length / 2 }, (_, at): Step => [numbers[2 * at]!, numbers[2 * at + 1]!]);
  const exchanges: Step[][] = [];
  for (const [at, step] of steps.entries()) {
    // The answer to a session's first message belongs to it, however late it comes.
    if (at === 0 || (at > 1 && step[1] >= pauseMs)) exchanges.push([]);
    exchanges.at(-1)!.push(step);
  }
  const sizes = steps.map(([bytes]) => bytes);
  const counts = [1, -1].map((direction) => exchanges.filter(([first]) => Math.sign(first![0]) === direction).length);
  // One byte in the smallest message, whose form is fixed, weighs as much as ten exchanges.
  return { openingBytes, exchanges, traits: [...counts, 10 * Math.min(...sizes.map(Math.abs))] };
}

const parsed = new Map<string, Script[]>();

const vary = (value: number, share: number, uniform: number): number =>
  Math.round(value * (1 + share * (2 * uniform - 1)));

/**
 * Numbers in [0, 1) that only the holders of the ticket can predict. They are made in batches, so that no answer waits
 * for a hash.
 */
function* drawsOf(ticket: Uint8Array): Generator<number, never> {
  for (let batch = 0; ; batch++) {
    const bytes = createHash('shake256', { outputLength: 1_024 })
      .update(ticket)
      .update(`orrery mimic ${batch}`)
      .digest();
    for (let at = 0; at < bytes.length; at += 4) yield bytes.readUInt32BE(at) / 2 ** 32;
  }
}

/** Endless steps: the first exchange of any script, then runs from the scripts that are most like one. */
function* stepsOf(scripts: readonly Script[], random: () => number): Generator<Step, never> {
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  const { traits } = pick(scripts);
  const distance = (other: Script): number =>
    other.traits.reduce((sum, value, at) => sum + Math.abs(value - traits[at]!), 0);
  const exchanges = scripts
    .toSorted((a, b) => distance(a) - distance(b))
    .slice(0, neighbours)
    .flatMap((near) => near.exchanges.slice(1));
  let exchange = pick(scripts).exchanges[0]!;
  for (let at = 0, isJump = true; ; isJump = random() < jumpShare) {
    for (const [bytes, delayMs] of exchange) {
      yield [
        Math.abs(bytes) < variedBytesMin ? bytes : vary(bytes, spread.bytes, random()),
        vary(delayMs, spread.delay, random()),
      ];
    }
    at = isJump ? Math.floor(random() * exchanges.length) : (at + 1) % exchanges.length;
    exchange = exchanges[at]!;
  }
}

/**
 * A step of one end. `atMs` counts from the first step. The server answers `afterMs` after the client's message number
 * `count`.
 */
interface Turn {
  readonly bytes: number;
  readonly atMs: number;
  readonly answers?: { readonly count: number; readonly afterMs: number };
}

function* turnsOf(steps: Generator<Step, never>, side: Side): Generator<Turn, never> {
  for (let [index, atMs, count, followsClient] = [0, 0, 0, false]; ; index++) {
    const [bytes, delayMs] = steps.next().value;
    const isAnswer = followsClient && (delayMs < pauseMs || index === 1);
    atMs += delayMs;
    followsClient = bytes > 0;
    if (bytes > 0) count += 1;
    if (bytes > 0 && side === 'client') yield { bytes, atMs };
    if (bytes < 0 && side === 'server') {
      yield { bytes: -bytes, atMs, ...(isAnswer && { answers: { count, afterMs: delayMs } }) };
    }
  }
}

export function mimicShaper(carrier: CarrierName, side: Side, ticket: Uint8Array): Shaper {
  const [name, share] = followed[carrier];
  const scripts = parsed.get(name) ?? recordedScripts[name].split(';').map(parseScript);
  parsed.set(name, scripts);
  const draws = drawsOf(ticket);
  const random = (): number => draws.next().value;
  const openingBytes = vary(scripts[Math.floor(random() * scripts.length)]!.openingBytes, spread.opening, random());
  const turns = turnsOf(stepsOf(scripts, random), side);
  let turn = turns.next().value;
  const received = { count: 0, lastMs: 0 };
  /** When the steps began, by this end's clock. Each answer sets the server's by the client's. */
  let startMs: number | undefined;
  let previousAtMs = 0;
  return {
    openingBytes,
    next(_, nowMs) {
      const { bytes, atMs, answers } = turn;
      if (received.count < (answers?.count ?? 0)) return undefined;
      startMs = answers === undefined ? (startMs ?? nowMs) : received.lastMs + answers.afterMs - atMs;
      // An overdue step waits as long as it is late, at most its recorded time. Sent at once, it would make a telling
      // burst.
      const earlyMs = Math.round(startMs + atMs - nowMs);
      const delayMs = Math.min(Math.abs(earlyMs), earlyMs < 0 ? atMs - previousAtMs : Infinity);
      [turn, previousAtMs] = [turns.next().value, atMs];
      return { delayMs, bytes: Math.max(0, Math.round(bytes * share) - recordHeaderBytes) };
    },
    received(_, nowMs) {
      received.count += 1;
      received.lastMs = nowMs;
    },
  };
}
