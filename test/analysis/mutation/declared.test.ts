/** Files of mutants that are declared equivalent, and the mutants that there are. */
import { describe, expect, it } from 'vitest';
import { readDeclared } from '../../../src/analysis/mutation/declared.ts';
import { killShare } from '../../../src/analysis/mutation/hunt-mutants.ts';
import { mutantsOf } from '../../../src/analysis/mutation/mutants.ts';
import { lamp } from '../../authoring/actors/chart/charts.ts';

const mutants = mutantsOf(lamp, ['switch']);
const names = new Set(mutants.map(({ name }) => name));
const [first, second, third] = [...names] as [string, string, string];

describe('the mutants of a role', () => {
  it('force each guard both ways where it is used, drop each timer, and do not wait for each kind of record', () => {
    expect([...names]).toEqual([
      'planted: guard forced true: light.off → light.broken on press if isWorn',
      'planted: guard forced false: light.off → light.broken on press if isWorn',
      'planted: guard forced true: light.waiting → light.on on saved if isSwitch',
      'planted: guard forced false: light.waiting → light.on on saved if isSwitch',
      'planted: guard forced true: light.on → light.off on glare if not(isWorn)',
      'planted: guard forced false: light.on → light.off on glare if not(isWorn)',
      'planted: guard forced true: wear.new → wear.old on always if isWorn',
      'planted: guard forced false: wear.new → wear.old on always if isWorn',
      'planted: timer dropped: after soon at light.on',
      'planted: no wait for saved: switch',
    ]);
  });

  it('are killed by their share', () => {
    const killing = { scenario: 's', seed: 1, verdict: 'fail', by: 'x', property: 'x' };
    expect(
      killShare([
        { mutant: mutants[0]!, killing, reached: true },
        { mutant: mutants[1]!, killing: null, reached: false },
      ]),
    ).toBe(0.5);
    expect(killShare([])).toBe(1);
  });
});

describe('a file of equivalent mutants', () => {
  it('gives each the reason above it', () => {
    const read = readDeclared(`# one\n# and the same\n${first}\n${second}\n\n# another\n${third}\n`, 'file.txt', names);
    const reasons = new Map([
      [first, 'one and the same'],
      [second, 'one and the same'],
      [third, 'another'],
    ]);
    expect(read).toEqual({ kind: 'read', reasons });
  });

  const lacks = 'a mutant is declared equivalent without a reason: expected a line with # above it';
  it.each([
    ['a mutant without a reason', `${first}\n`, `file.txt:1: ${lacks}`],
    ['a reason that has ended', `# one\n\n${first}\n`, `file.txt:3: ${lacks}`],
    ['a mutant that is none', '# one\nplanted: nothing\n', 'file.txt:2: there is no mutant "planted: nothing"'],
    [
      'a mutant that is listed twice',
      `# one\n${first}\n# two\n${first}\n`,
      `file.txt:4: the mutant "${first}" is declared twice`,
    ],
  ])('is refused with %s', (_, text, message) => {
    expect(readDeclared(text, 'file.txt', names)).toEqual({ kind: 'refused', message });
  });
});
