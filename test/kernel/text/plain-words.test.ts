/** Text of users and nodes is printable wherever it goes, and where values are kept they read back unchanged. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import {
  isPrintable,
  printable,
  printableJson,
  printableLines,
  truncated,
} from '../../../src/kernel/text/plain-words.ts';
import { csvOf } from '../../../src/report/table.ts';
import { yamlText } from '../../../src/scenario/text/yaml-text.ts';

/**
 * A terminal's escape, a turn to right-to-left, a line separator, a space without width, half of a pair, C1 controls.
 */
const signless = [
  '\u001B',
  '\u0000',
  '\u007F',
  '\u009B',
  '\u202E',
  '\u2066',
  '\u200F',
  '\u2028',
  '\u200B',
  '\uFEFF',
  '\uD800',
];
const piece = fc.oneof(
  fc.constantFrom(...signless, '\n', '\t', ' ', '"', '\\', ':', '#'),
  fc.string({ unit: 'binary' }),
);
const anyText = fc.array(piece).map((pieces) => pieces.join(''));

describe('printable text', () => {
  it('shows each character without a sign as a replacement', () => {
    for (const character of [...signless, '\n', '\t']) expect(printable(`a${character}b`)).toBe('a\uFFFDb');
    expect(printableLines('a\n\tb\r')).toBe('a\n\tb\uFFFD');
  });

  it('leaves every script as it is, joiners of emoji and Persian among it', () => {
    for (const text of ['שלום עולם', 'می‌خواهم', '👩‍🔬 Zoë', 'क्‍ष', 'a = ½ × ∞']) expect(printable(text)).toBe(text);
  });

  it('comes out of values that read back the same, as JSON and as YAML', async () => {
    await fc.assert(
      fc.property(anyText, anyText, (key, text) => {
        const value = { [`k${key}`]: text, list: [text] };
        const [json, yaml] = [printableJson(value), yamlText(value)];
        expect([isPrintable(json), isPrintable(yaml.replaceAll('\n', ''))]).toEqual([true, true]);
        expect([JSON.parse(json), parse(yaml)]).toEqual([value, value]);
      }),
    );
  });

  it('fills tables', () => {
    expect(csvOf({ columns: ['a\u202E'], rows: [['x\u001B[2J']] })).toBe('a\uFFFD\r\nx\uFFFD[2J\r\n');
  });
});

it('truncates a text to the most whole characters that fit', async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom('a', 'ü', '\uFFFF', '\u{10000}', '😀') }),
      fc.nat(20),
      (text, lengthMax) => {
        const characters = [...text];
        while (characters.join('').length > lengthMax) characters.pop();
        expect(truncated(text, lengthMax)).toBe(characters.join(''));
      },
    ),
  );
});
