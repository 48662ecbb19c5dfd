/** What the markets of stored files keep, and what they lose. */
import { expect, test } from 'vitest';
import type { SectionDefinition } from '../../../src/authoring/protocols/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { requestersSection } from '../../../src/protocols/market/exchange/options.ts';
import { ownerSection, type OwnerOptions } from '../../../src/protocols/market/home/options.ts';
import { sharesScores } from '../../../src/protocols/market/home/policy.ts';
import { decodeStrictly } from '../../../src/scenario/text/schema-problems.ts';

function migrate({ key, schema, migration }: SectionDefinition, written: ValueMap, edition: number) {
  const told: string[] = [];
  const decoded = decodeStrictly(
    schema,
    migration!.rewrite!(written, (sentence) => told.push(sentence)),
    [key],
  );
  if (decoded.kind !== 'decoded') throw new Error(decoded.problems[0]!.message);

  const isWritten = ([, name = '']: readonly string[]): boolean => name in written;
  const input = { isWritten, beside: {}, bandwidthBitsPerSecond: 1 };
  return { section: migration!.withDefaults!(decoded.value as ValueMap, input, edition), told };
}

test.for([
  [{}, 4, 'scaled', 0],
  [{}, 5, 'scaled', 0],
  [{}, 6, 'matched', 0],
  [{ result: 'full', tuning: 'matched' }, 3, 'matched', 0],
  [{ result: 'brief', tuning: 'fixed' }, 7, 'scaled', 1],
] as const)('requesters with %j in edition %i keep their prices under %s', ([written, edition, tuning, sentences]) => {
  const { section, told } = migrate(requestersSection, written, edition);
  expect([section['tuning'], told.length]).toEqual([tuning, sentences]);
});

test.for([
  [{}, 4, false],
  [{ policy: {} }, 4, true],
  [{}, 5, true],
  [{ result: 'full' }, 3, true],
  [{ result: 'brief', counts: 'persons', policy: {} }, 7, false],
] as const)('whether an owner with %j in edition %i scores: %s', ([written, edition, scores]) => {
  const { section, told } = migrate(ownerSection, written, edition);
  expect([sharesScores(section as OwnerOptions), told]).toEqual([scores, []]);
});

test('an owner stops counting rows at once, and is told so', () => {
  const { section, told } = migrate(ownerSection, { counts: 'rows' }, 7);
  expect(section).not.toHaveProperty('counts');
  expect(told).toEqual([expect.stringContaining('Products count persons')]);
});
