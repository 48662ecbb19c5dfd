/** What a role may rely on of its records, in every world. */
import { fc } from '@fast-check/vitest';
import { describe, expect, test } from 'vitest';
import { lowerLimit } from '../../support/lower-limit.ts';
import { keptIn } from './keeper.ts';
import { worlds } from './worlds.ts';

const oddKeys = [
  '',
  '/',
  'a/b',
  '__proto__',
  'constructor',
  '$vault',
  'a\0b',
  'a\0c',
  '\uD800',
  '\uFFFFd800',
  '😀',
  'k'.repeat(70_000),
];
const change = fc.tuple(fc.constantFrom(...'abcdefgh'), fc.option(fc.nat(), { freq: 2 }));

describe.each(Object.entries(worlds))('%s', (_, world) => {
  test('saves are answered in order, and leave what they leave in a Map', async () => {
    const saves = await fc.sample(fc.array(change, { maxLength: 4 }), { numRuns: 50 });
    const { data, answers } = await keptIn(world, (node) => {
      for (const changes of saves) node.save(changes.map(([key, value]) => [`data/${key}`, value]));
    });
    expect(data).toEqual([...new Map(saves.flat())].filter(([, value]) => value !== null).sort());
    expect(answers).toEqual(
      saves.flatMap((changes) => [...new Map(changes).keys()].map((key) => [`data/${key}`, 'saved'])),
    );
  });

  test('any text is a key, and numbers come first, in their order', async () => {
    const keys = ['-10', '-2', '0', '9', '10', '18446744073709551616', '18446744073709551617', ...oddKeys.toSorted()];
    const { data, orrery, answers } = await keptIn(world, (node) => {
      node.save('orrery/provenance', 'mine');
      for (const key of keys.toReversed()) node.save(`data/${key}`, keys.indexOf(key));
    });
    expect(data).toEqual(keys.map((key, index) => [key, index]));
    expect(orrery).toEqual([['provenance', 'mine']]);
    expect(answers.map(([key]) => key)).toEqual([
      'orrery/provenance',
      ...keys.toReversed().map((key) => `data/${key}`),
    ]);
  });

  test('values come back as they were, also one that looks like the name of a blob', async () => {
    const values = [
      { blob: 'a'.repeat(64), bytes: 3 },
      new Map([[1n, new Set(['x'])]]),
      Float32Array.of(1.5),
      'é'.repeat(100_000),
      false,
    ];
    const { data, vote } = await keptIn(world, (node) => {
      node.save(new Map(values.map((value, index) => [`data/${index}`, value])));
      node.save({ vote: 3, 'data/gone': 1 });
      node.remove('vote');
      node.remove('data/gone');
    });
    expect(data!.map(([, value]) => value)).toEqual(values);
    expect(vote).toBe(0);
  });

  test('a save past a limit fails as a whole, and the node goes on', async () => {
    lowerLimit('recordBytesMax', 100);
    lowerLimit('saveBytesMax', 150);
    const { data, vote, answers } = await keptIn(world, (node) => {
      node.save('vote', 1);
      node.save({ vote: 2, 'data/a': 'é'.repeat(50) });
      node.save({ 'data/b': new Uint8Array(80), 'data/c': new Uint8Array(80) });
      node.save('data/d', 4);
    });
    expect({ data, vote }).toEqual({ data: [['d', 4]], vote: 1 });
    expect(answers.map(([, outcome]) => outcome).join(' ')).toBe('saved tooLarge tooLarge tooLarge tooLarge saved');
  });
});

test.each(['simulator', 'live node'] as const)('%s: a save of too many records leaves none of them', async (name) => {
  lowerLimit('recordsPerNodeMax', 3);
  const { data, answers } = await keptIn(worlds[name], (node) => {
    node.save('data/a', 1);
    node.save({ 'data/a': 2, 'data/b': 2, 'data/c': 2, 'data/d': 2 });
  });
  expect(data).toEqual([['a', 1]]);
  expect(answers.at(-1)).toEqual(['data/d', 'tooManyRecords']);
});
