/**
 * What a client knows of one request: its tokens, and what each span of layers gave at each position.
 *
 * As in Petals (A. Borzunov et al., "Distributed Inference and Fine-tuning of Large Language Models Over The Internet",
 * NeurIPS 2023), the client keeps the inputs of every span, so that it can replay them to a replacement. Results are
 * bit-exact, so two servers that get the same inputs and disagree cannot both be honest. A row is verified when two
 * servers gave it, and a token is released when all rows before it are. By induction over positions and layers, it is
 * then the right token unless two servers gave the same false row.
 *
 * The functions change a draft (`draftOf`) in place, and replace its lists.
 */
import { sha256Pure } from '../../crypto/digest.ts';
import { encode } from '../../kernel/codec.ts';
import { equalBytes, toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Duty } from './observations.ts';

/** The activations of one position, or the token that the head drew there. */
export type Row = Uint8Array | number;

/** Stands for the head's row where the next token is given. */
export const undrawn = -1;

/** A step under way. `drawn` of its `count` positions ask for a token. */
export type Pending = {
  readonly count: number;
  readonly drawn: number;
  readonly sentAt: Micros;
  readonly expectedUs: Micros;
  /** When the server is late, and when the step is sent again if no other can take it. */
  readonly lateAt: Micros;
  readonly repeatAt: Micros;
};

/** A session on a server, which has computed the positions before `position`. */
export type Seat = {
  readonly server: NodeId;
  readonly session: string;
  position: number;
  steps: number;
  pending: Pending | null;
};

/** The layers `[from, to)` of a route. */
export type Stage = Record<Duty, Seat | null> & {
  readonly from: number;
  readonly to: number;
  rows: readonly Row[];
  verified: number;
  /** Who gave the rows from `verified` on. It is one server, because a new worker verifies them before it adds any. */
  author: NodeId | null;
  /** Other opinions on the first of these rows. */
  dissent: readonly { readonly server: NodeId; readonly row: Row }[];
};

export interface Transcript {
  /** The prompt, the released tokens, and then those that may still be rolled back. */
  tokens: readonly number[];
  /** How many are prompt or released. */
  settled: number;
  /** The digests of the first prefixes of `tokens`, from the empty one on. */
  prefixes: readonly string[];
  stages: readonly Stage[];
}

export type Conviction = { readonly server: NodeId; readonly reason: 'outvoted' | 'malformed' | 'inconsistent' };

export const duties: readonly Duty[] = ['worker', 'checker'];

const emptyStage = (from: number, to: number): Stage => ({
  from,
  to,
  rows: [],
  verified: 0,
  author: null,
  dissent: [],
  worker: null,
  checker: null,
});

/** `name` begins the chain of digests, so that two requests with one prompt do not share a cache. */
export const startTranscript = (name: string, prompt: readonly number[], layers: number): Transcript => ({
  tokens: prompt,
  settled: prompt.length,
  prefixes: [name],
  stages: [emptyStage(0, layers)],
});

export function draftOf<Kept extends Transcript>(kept: Kept): Kept {
  const stages = kept.stages.map((stage) => ({
    ...stage,
    worker: stage.worker && { ...stage.worker },
    checker: stage.checker && { ...stage.checker },
  }));
  return { ...kept, stages };
}

/**
 * Drops the rows from `position` on, in `stage` and all after it. Tokens stay as a guess, so that the replay takes few
 * steps.
 */
export function rollBack({ stages }: Transcript, stage: Stage, position: number): void {
  for (const later of stages.slice(stages.indexOf(stage))) {
    later.rows = later.rows.slice(0, position);
    if (position <= later.verified) Object.assign(later, { verified: position, dissent: [] });
    for (const seat of [later.worker, later.checker]) {
      if (seat === null || seat.position + (seat.pending?.count ?? 0) <= position) continue;
      Object.assign(seat, { position: Math.min(seat.position, position), pending: null });
    }
  }
}

/**
 * Divides a stage without seats. No row between the parts is known, so it begins again, as do the stages that depend on
 * it.
 */
export function split(transcript: Transcript, stage: Stage, cuts: readonly number[]): void {
  rollBack(transcript, stage, 0);
  const parts = [stage.from, ...cuts].map((from, index) => emptyStage(from, cuts[index] ?? stage.to));
  transcript.stages = transcript.stages.flatMap((each) => (each === stage ? parts : [each]));
}

/** Forgets what rests on the word of a convicted server alone. */
export function discredit(transcript: Transcript, server: NodeId): void {
  for (const stage of transcript.stages) {
    stage.dissent = stage.dissent.filter((opinion) => opinion.server !== server);
    if (stage.author === server && stage.rows.length > stage.verified) rollBack(transcript, stage, stage.verified);
  }
}

const isSame = (a: Row, b: Row): boolean =>
  typeof a === 'number' || typeof b === 'number' ? a === b : equalBytes(a, b);

const convictAsOutvoted = (servers: readonly { readonly server: NodeId }[]): Conviction[] =>
  servers.map(({ server }) => ({ server, reason: 'outvoted' }));

/**
 * Takes the tokens that the head drew from `position` on. Where one differs from the guess, the rest of the guess is
 * dropped.
 */
function follow(transcript: Transcript, position: number, rows: readonly Row[]): void {
  for (const [offset, token] of rows.entries()) {
    const next = position + offset + 1;
    if (next < transcript.settled || transcript.tokens[next] === token) continue;
    const wasGuessed = next < transcript.tokens.length;
    transcript.tokens = [...transcript.tokens.slice(0, next), token as number];
    if (!wasGuessed) continue;
    transcript.prefixes = transcript.prefixes.slice(0, next + 1);
    return rollBack(transcript, transcript.stages[0]!, next);
  }
}

/**
 * Takes the rows with which a seat answered its step, and returns whom they convict. A server that disagrees with the
 * author alone is added to the stage's `dissent`; the next checker then decides. Without `isVerifying`, every row
 * counts as verified.
 */
export function accept(
  transcript: Transcript,
  stage: Stage,
  seat: Seat,
  rows: readonly Row[],
  isVerifying: boolean,
): Conviction[] {
  const { server, position: first } = seat;
  const isHead = stage === transcript.stages.at(-1);
  const repeated = Math.min(rows.length, stage.rows.length - first);
  const convictions: Conviction[] = [];
  Object.assign(seat, { position: first + rows.length, pending: null });
  if (isVerifying) {
    for (const [offset, row] of rows.slice(0, repeated).entries()) {
      const position = first + offset;
      const agrees = (isHead && position + 1 < transcript.settled) || isSame(row, stage.rows[position]!);
      if (position < stage.verified || server === stage.author) {
        const reason = position < stage.verified ? 'outvoted' : 'inconsistent';
        if (!agrees) return [...convictions, { server, reason }];
      } else if (agrees) {
        convictions.push(...convictAsOutvoted(stage.dissent));
        Object.assign(stage, { verified: position + 1, dissent: [] });
      } else {
        const others = stage.dissent.filter((opinion) => !isSame(opinion.row, row));
        if (others.length < stage.dissent.length) {
          return [...convictions, ...convictAsOutvoted([{ server: stage.author! }, ...others])];
        }
        stage.dissent = [...others, { server, row }];
        return convictions;
      }
    }
  }
  if (repeated === rows.length) return convictions;
  Object.assign(stage, { rows: stage.rows.concat(rows.slice(repeated)), author: server });
  if (!isVerifying) stage.verified = stage.rows.length;
  if (isHead) follow(transcript, first + repeated, rows.slice(repeated));
  return convictions;
}

/** How many tokens are prompt or may be released. */
export function verifiedTokens({ settled, stages }: Transcript): number {
  return Math.max(settled, 1 + Math.min(...stages.map(({ verified }) => verified)));
}

/** The digest of the first `count` tokens. It is a chain, so that a token costs one hash. */
export function prefixOf(transcript: Transcript, count: number): string {
  if (count >= transcript.prefixes.length) {
    const prefixes = [...transcript.prefixes];
    for (const token of transcript.tokens.slice(prefixes.length - 1, count)) {
      prefixes.push(toHex(sha256Pure(encode([prefixes.at(-1)!, token]))));
    }
    transcript.prefixes = prefixes;
  }
  return transcript.prefixes[count]!;
}

/** The inputs of a stage for the positions `[from, to)`. */
export function inputsOf({ tokens, stages }: Transcript, stage: Stage, from: number, to: number): readonly Row[] {
  return (stages[stages.indexOf(stage) - 1]?.rows ?? tokens).slice(from, to);
}

export interface Pace {
  /** The tokens that a checker takes at once; 1 without verification. */
  readonly window: number;
  /** Whether the last token ends the request, so that it is no input. */
  readonly isWhole: boolean;
  /** Whether checkers take less than a window. */
  readonly isHurried: boolean;
}

/** The position up to which a seat may compute now. Workers run less than two windows ahead of the released tokens. */
export function reachOf(
  { tokens, settled, stages }: Transcript,
  stage: Stage,
  duty: Duty,
  { window, isWhole, isHurried }: Pace,
): number {
  if (duty === 'worker') {
    return (
      stages[stages.indexOf(stage) - 1]?.rows.length ??
      Math.min(tokens.length - (isWhole ? 1 : 0), settled + 2 * window - 2)
    );
  }
  const ahead = stage.rows.length - (settled - 1);
  return stage.rows.length - (isHurried || isWhole || ahead <= 0 ? 0 : ahead % window);
}
