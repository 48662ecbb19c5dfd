import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { readingLines } from '../../src/cli/paced-lines.ts';
import { pasteLine } from '../../src/cli/paste-line.ts';
import { learningParts } from '../../src/cli/progress-words.ts';
import { progressLine, ProgressWriter } from '../../src/cli/progress.ts';
import type { Observation } from '../../src/kernel/properties.ts';
import { posixShellWord } from '../../src/kernel/text/plain-words.ts';
import { OutcomeWatch } from '../../src/run/outcome.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import type { Terminal } from '../../src/terminal/terminal.ts';
import { skipWithout } from '../support/platform.ts';

const progress = {
  virtualUs: 31_250_000,
  events: 1_041_250,
  wallSeconds: 2.04,
  round: 5,
  rounds: 20,
  measures: { loss: 0.25, accuracy: 0.873 },
  standing: () => ({ nodesUp: 45, activeFaults: ['cut'] }),
};

describe('progress', () => {
  it('is a plain line', () => {
    expect(progressLine(progress)).toBe(
      'round 5 of 20 · accuracy 0.873 · loss 0.250 · virtual 31.3 s · 1,041,250 events · 2.0 s',
    );
    expect(progressLine({ ...progress, round: null, rounds: null, events: 7, measures: {} })).toBe(
      'virtual 31.3 s · 7 events · 2.0 s',
    );
  });

  it('names the round of each figure that is not of the open round', async () => {
    const loaded = await loadScenario({
      file: 'scenarios/tiny-uplinks.yaml',
      overrides: ['training.rounds=9'],
      systems,
    });
    if (loaded.kind === 'refused') throw new Error('the scenario is refused');
    const watch = new OutcomeWatch(loaded.scenario, loaded.registry, { training: { test: null } });
    const lineAfter = (kind: string, data: Observation['data']): string => {
      watch.observe({ kind, data, node: 'aggregator-00', role: 'aggregator', honest: true } as Observation);
      return learningParts(watch.progress()).join(' · ');
    };

    lineAfter('round-opened', { round: 1 });
    expect(lineAfter('round-evaluated', { round: 1, accuracy: 0.5 })).toBe('round 1 of 9 · accuracy 0.500');
    expect(lineAfter('round-opened', { round: 2 })).toBe('round 2 of 9 · round 1: accuracy 0.500');
    expect(lineAfter('round-closed', { round: 2, attendance: 4 })).toBe(
      'round 2 of 9 · attendance 4 · round 1: accuracy 0.500',
    );
  });

  it('of a trace that is read twice shows after a second how far each reading is', () => {
    let now = 0;
    const lines: string[] = [];
    const terminal = { nowMs: () => now, words: (line: string) => void lines.push(line) } as unknown as Terminal;
    const show = readingLines(terminal, ['checked', 'exported']);
    for (const [at, share] of [
      [10, 0],
      [600, 0.4],
      [1_200, 0.99],
      [1_900, 0.01],
      [2_300, 0.256],
    ] as const) {
      now = at;
      show(share);
    }
    expect(lines).toEqual(['checked 99 % of the run · 1.2 s', 'exported 25 % of the run · 2.3 s']);
  });

  it('ends with the last round and its measures, however soon they came', () => {
    const lines: string[] = [];
    const terminal = { nowMs: () => 0, words: (line: string) => void lines.push(line) } as unknown as Terminal;
    const writer = new ProgressWriter(terminal, false, 'Running.');
    const measures = { ...progress.measures };
    writer.show({ ...progress, measures });
    measures['accuracy'] = 0.9;
    writer.show({ ...progress, measures });
    writer.end();
    writer.end();
    expect(lines).toEqual(['Running.', progressLine(progress), progressLine({ ...progress, measures })]);
  });

  it('comes at once and then at most once a second, and never when quiet', () => {
    let now = 5_000;
    const lines: string[] = [];
    const terminal = { nowMs: () => now, words: (line: string) => void lines.push(line) } as unknown as Terminal;
    const writer = new ProgressWriter(terminal, false, 'Running.');
    for (const at of [5_000, 5_400, 5_999, 6_000, 6_001, 7_500]) {
      now = at;
      writer.show({ ...progress, events: at });
    }
    expect(lines.shift()).toBe('Running.');
    expect(lines.map((line) => /(\S+) events/u.exec(line)![1])).toEqual(['5,000', '6,000', '7,500']);
    const quiet = new ProgressWriter(terminal, true, 'Running.');
    quiet.show(progress);
    expect(lines).toHaveLength(3);
  });
});

describe('the line to paste', () => {
  it('carries everything', () => {
    const overrides = ['network.loss=1%', "about=it's"];
    const run = { verb: 'run', scenario: 'my scenarios/a.yaml', seed: 7, overrides, world: 'tcp' } as const;
    expect(pasteLine(run)).toBe(
      String.raw`npx orrery run 'my scenarios/a.yaml' --seed 7 --world tcp --set network.loss=1% --set 'about=it'\''s'`,
    );
  });

  it('is read back by a shell as it was meant', async () => {
    skipWithout('shell');
    const word = fc
      .string({ unit: 'binary-ascii', maxLength: 30 })
      .filter((text) => !text.includes('\0') && text !== '');
    await fc.assert(
      fc.property(fc.array(word, { minLength: 1, maxLength: 20 }), (words) => {
        const read = execFileSync('/bin/sh', ['-c', `printf '%s\\0' ${words.map(posixShellWord).join(' ')}`], {
          encoding: 'utf8',
        });
        expect(read.split('\0').slice(0, -1)).toEqual(words);
      }),
      { numRuns: 20 },
    );
  });
});

it('every end has its exit code', () => {
  expect(exitCodes).toEqual({
    pass: 0,
    broken: 1,
    invalid: 2,
    fail: 20,
    crash: 21,
    stalled: 22,
    vacuous: 23,
    nondeterministic: 24,
    bounded: 25,
    aborted: 26,
    interrupted: 130,
  });
});
