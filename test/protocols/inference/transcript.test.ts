/** The rules of verification against a toy model, in any order of steps, replacements, splits and forgeries. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Duty } from '../../../src/protocols/inference/observations.ts';
import {
  accept,
  discredit,
  duties,
  inputsOf,
  prefixOf,
  reachOf,
  split,
  startTranscript,
  undrawn,
  verifiedTokens,
  type Row,
  type Stage,
} from '../../../src/protocols/inference/transcript.ts';

const [layers, length] = [4, 14];
const prompt = [3, 1, 4];
const servers = ['byzantine-1', 'byzantine-2', 'honest-1', 'honest-2', 'honest-3'];

/**
 * Each layer's output depends on all its earlier inputs. The head has few tokens, so that a forgery often changes none.
 */
function forward(from: number, to: number, inputs: readonly Row[]): Row[] {
  let values = inputs.map((row) => (typeof row === 'number' ? row : row[0]!));
  for (let layer = from; layer < to; layer += 1) {
    let sum = layer;
    values = values.map((value) => (sum = (31 * sum + value + 7) % 251));
  }
  return values.map((value) => (to === layers ? value % 3 : Uint8Array.of(value)));
}

const truth = [...prompt];
while (truth.length < length) truth.push(forward(0, layers, truth).at(-1) as number);

class Rig {
  readonly transcript = startTranscript('request', prompt, layers);
  readonly convicted = new Set<string>();
  readonly #window: number;
  readonly #offsetOf: (server: string) => number;

  constructor(window: number, offsetOf = (server: string) => Number(server.at(-1))) {
    this.#window = window;
    this.#offsetOf = offsetOf;
  }

  seat(stage: Stage, duty: Duty, server: string): void {
    const involved = [stage.worker, stage.checker, ...stage.dissent].map((each) => each?.server);
    if (involved.includes(server) || this.convicted.has(server)) return;
    stage[duty] = { server, session: '0.0', position: 0, steps: 0, pending: null };
  }

  step(stage: Stage, duty: Duty, most: number, forges: boolean): void {
    const { transcript } = this;
    const seat = stage[duty];
    const pace = { window: this.#window, isWhole: transcript.tokens.length === length, isHurried: false };
    const end = Math.min(reachOf(transcript, stage, duty, pace), (seat?.position ?? 0) + most);
    if (seat === null || end <= seat.position) return;
    const offset = forges && seat.server.startsWith('byzantine') ? this.#offsetOf(seat.server) : 0;
    const rows = forward(stage.from, stage.to, inputsOf(transcript, stage, 0, end)).map((row, position) => {
      if (typeof row !== 'number') return Uint8Array.of(row[0]! + offset);
      return position + 1 < transcript.settled ? undrawn : (row + offset) % 3;
    });
    for (const { server } of accept(transcript, stage, seat, rows.slice(seat.position), true)) {
      this.convicted.add(server);
      for (const each of transcript.stages) {
        for (const other of duties) if (each[other]?.server === server) each[other] = null;
      }
      discredit(transcript, server);
    }
    if (stage.dissent.some(({ server }) => server === seat.server)) stage[duty] = null;
    transcript.settled = verifiedTokens(transcript);
    prefixOf(transcript, transcript.tokens.length);
  }

  /** Fills empty seats with the first server that may have them, and lets all take turns. */
  finish(candidates: readonly string[]): void {
    for (let round = 0; round < 10 * length; round += 1) {
      for (const stage of this.transcript.stages) {
        for (const duty of duties) {
          for (const server of candidates) if (stage[duty] === null) this.seat(stage, duty, server);
          this.step(stage, duty, length, true);
        }
      }
    }
  }

  get released(): readonly number[] {
    return this.transcript.tokens.slice(0, this.transcript.settled);
  }
}

const moves = fc.array(
  fc.record({
    what: fc.constantFrom(...Array<string>(24).fill('step'), 'replace', 'replace', 'promote', 'split'),
    stage: fc.nat(),
    duty: fc.constantFrom(...duties),
    server: fc.constantFrom(...servers),
    most: fc.integer({ min: 1, max: 5 }),
    forges: fc.boolean(),
  }),
  { minLength: 60, maxLength: 250, size: 'max' },
);

describe('a transcript', () => {
  it('releases only the right tokens, convicts no honest server, and comes to its end', async () => {
    let convictions = 0;
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 4 }), moves, (window, all) => {
        const rig = new Rig(window);
        const { transcript } = rig;
        for (const { what, stage: index, duty, server, most, forges } of all) {
          const stage = transcript.stages[index % transcript.stages.length]!;
          if (what === 'replace' || stage[duty] === null) rig.seat(stage, duty, server);
          else if (what === 'promote') Object.assign(stage, { worker: stage.checker, checker: null });
          else if (what === 'split' && stage.to - stage.from > 1) split(transcript, stage, [stage.from + 1]);
          else rig.step(stage, duty, most, forges);
        }
        rig.finish(servers);
        expect(rig.released).toEqual(truth);
        expect([...rig.convicted].filter((server) => server.startsWith('honest'))).toEqual([]);
        expect(prefixOf(transcript, length)).toBe(prefixOf(startTranscript('request', truth, layers), length));
        convictions += rig.convicted.size;
      }),
      { numRuns: 100 },
    );
    expect(convictions).toBeGreaterThan(50);
  });

  it('releases nothing while two servers disagree and no third decides', () => {
    const rig = new Rig(2);
    rig.finish(['honest-1', 'byzantine-1']);
    expect([rig.released, rig.convicted.size]).toEqual([prompt, 0]);
    rig.finish(['honest-2']);
    expect([rig.released, [...rig.convicted]]).toEqual([truth, ['byzantine-1']]);
  });

  it('is broken by two servers that give the same false result: they outvote an honest one', () => {
    const rig = new Rig(2, () => 1);
    rig.finish(['honest-1', 'byzantine-1', 'byzantine-2']);
    expect([...rig.convicted]).toEqual(['honest-1']);
    expect(rig.released).toHaveLength(length);
    expect(rig.released).not.toEqual(truth);
  });

  it.each([
    [1, 1],
    [3, 5],
  ])('lets a worker with a window of %i run %i tokens ahead', (window, ahead) => {
    const rig = new Rig(window);
    rig.finish(['honest-1']);
    expect(rig.transcript.tokens.length - rig.transcript.settled).toBe(ahead);
  });
});
