/** Coverage and mutants as people read them: what was never taken comes first, and all of it is written. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { mutantsOf } from '../../../src/analysis/mutation/mutants.ts';
import type { RoleTally } from '../../../src/host/intent.ts';
import { writeCoverage } from '../../../src/report/hunt/coverage-files.ts';
import { coverageLines, coverageShares, coverageTable, neverTaken } from '../../../src/report/hunt/coverage.ts';
import { enoughKilled, mutantLastLine, mutantLines, type MutantReport } from '../../../src/report/hunt/mutants.ts';
import { lamp } from '../../authoring/actors/chart/charts.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const tally: RoleTally = {
  role: 'lamp',
  runs: 3,
  states: [
    { name: 'off', runs: 3 },
    { name: 'broken', runs: 0 },
  ],
  transitions: [
    { name: 'off → on on press', runs: 3, timer: null, guard: null },
    {
      name: 'off → broken on press if isWorn',
      runs: 0,
      timer: null,
      guard: { name: 'isWorn', seenTrue: 0, seenFalse: 3 },
    },
    {
      name: 'on → off on saved if isSwitch',
      runs: 3,
      timer: null,
      guard: { name: 'isSwitch', seenTrue: 3, seenFalse: 0 },
    },
    {
      name: 'on → off on glare if isBright',
      runs: 0,
      timer: null,
      guard: { name: 'isBright', seenTrue: 0, seenFalse: 0 },
    },
  ],
  points: [
    { name: 'dim', runs: 0, fired: 0 },
    { name: 'flicker', runs: 2, fired: 5 },
  ],
  saves: ['switch'],
};

describe('coverage', () => {
  it('names what was never taken, and guards with one answer', () => {
    expect(neverTaken(tally)).toEqual([
      'state broken',
      'off → broken on press if isWorn',
      'on → off on glare if isBright',
      'guard isSwitch never false: on → off on saved if isSwitch',
      'guard isBright never evaluated: on → off on glare if isBright',
      'buggify point dim',
    ]);
    expect(coverageShares(tally).guards).toEqual({ taken: 0, of: 3 });
  });

  it('sums a role up in a line of the hunt, with the first names', () => {
    const [first, ...names] = coverageLines([tally]);
    expect(first).toBe(
      'coverage of lamp in 3 runs: states 1 of 2, transitions 2 of 4, guards both ways 0 of 3, buggify points 1 of 2; never taken:',
    );
    expect(names[0]).toBe('  state broken');
    const long = { ...tally, states: Array.from({ length: 40 }, (_, index) => ({ name: `state-${index}`, runs: 0 })) };
    expect(coverageLines([long]).at(-1)).toMatch(/^ {2}… and \d+ more, with --coverage FILE$/u);
  });

  it('writes everything as JSON, and a table beside it', () => {
    const path = join(temporaryFolder(), 'deep', 'coverage.json');
    writeCoverage(path, [tally]);
    const json = JSON.parse(readFileSync(path, 'utf8')) as { lamp: { tally: RoleTally } };
    expect(json.lamp.tally).toEqual(tally);
    const table = readFileSync(path.replace('.json', '.txt'), 'utf8');
    expect(table).toBe(coverageTable([tally]));
    expect(table).toContain('          3/0  on → off on saved if isSwitch\n');
  });
});

describe('a hunt of mutants', () => {
  const [first, second, third] = mutantsOf(lamp, []);
  const killing = {
    scenario: 'dusk',
    seed: 4,
    verdict: 'fail',
    by: 'fail "the lamp is lit" at lamp',
    property: 'the lamp is lit',
  };
  const report: MutantReport = {
    all: mutantsOf(lamp, []),
    role: 'planted',
    scenarios: ['dusk'],
    coverage: [],
    runs: 12,
    interrupted: false,
    declared: new Map([['planted: x', 'nobody sees it']]),
    killShareMin: 0.9,
    wallSeconds: 1.5,
    hunted: [
      { mutant: first!, killing, reached: true },
      { mutant: second!, killing: null, reached: true },
      { mutant: third!, killing: null, reached: false },
    ],
  };

  it('says what killed each, and who survived and why', () => {
    const lines = mutantLines(report);
    expect(lines[0]).toBe(`killed   ${first!.name} — fail "the lamp is lit" at lamp (dusk, seed 4)`);
    expect(lines).toContain(
      'planted: 9 mutants, 3 hunted, 1 killed, 2 survived, 1 of them in code that no run reaches',
    );
    expect(lines).toContain('       1  fail: the lamp is lit');
    expect(lines.slice(-6)).toEqual([
      '  survived:',
      `    ${second!.name}`,
      '  survived, since no run reaches the code:',
      `    ${third!.name}`,
      '  declared equivalent:',
      '    planted: x: nobody sees it',
    ]);
  });

  it('ends with its counts, and is right where enough were killed', () => {
    expect(mutantLastLine(report)).toBe(
      'mutation=survived scenario=dusk role=planted mutants=9 equivalent=1 hunted=3 killed=1 share=33.3% runs=12 wall=1.500',
    );
    expect(enoughKilled({ ...report, killShareMin: 0.3 })).toBe(true);
  });
});
