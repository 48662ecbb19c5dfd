import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { chainView } from '../../../src/actors/chain/explorer.ts';
import type { ViewReader } from '../../../src/authoring/actors/system-view.ts';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { fromBigInt } from '../../../src/kernel/numbers/integers.ts';

type Seen = readonly [kind: string, data: ValueMap, node?: string];

function readerOf(seen: readonly Seen[]): ViewReader {
  const reader = chainView.read(new Set(['validator-03']));
  for (const [at, [kind, data, node = 'validator-00']] of seen.entries()) {
    reader.observation({ at, sequence: at, node, kind, data });
  }
  return reader;
}

const certified = (vote: string, view: number, parent = 0, digest = '', epoch = 0): Seen => [
  'certificate-accepted',
  { vote, epoch, view, parent, digest, signers: Uint8Array.of(7) },
];
const finalized = (height: number, view: number, digest: string, epoch = 0): Seen => [
  'block-finalized',
  { height, epoch, view, digest },
];

/** For each view its boxes: words, row, and the column and row of the parent. */
const treeOf = (...seen: Seen[]): string[][] =>
  readerOf(seen)
    .page('blocks')!
    .graph!.columns.map(({ boxes }) =>
      boxes.map(
        ({ lines, row, parent }) => `${lines.join(' ')} @${row}${parent === undefined ? '' : ` <${parent.join()}`}`,
      ),
    );

test('a notarized block is abandoned only once a later one is final without it', () => {
  const fork = [
    certified('notarize', 1, 0, 'a'),
    finalized(1, 1, 'a'),
    certified('notarize', 2, 1, 'b'),
    certified('nullify', 2),
    certified('notarize', 3, 1, 'c'),
  ];
  expect(treeOf(...fork)).toEqual([
    ['block 1 final @0'],
    ['nullified @1', 'b notarized @0 <0,0'],
    ['c notarized @2 <0,0'],
  ]);
  expect(treeOf(...fork, finalized(2, 3, 'c')).slice(1)).toEqual([
    ['nullified @1', 'b abandoned @2 <0,0'],
    ['block 2 final @0 <0,0'],
  ]);
});

test('the chain stays in one row where an epoch repeats its last block', () => {
  const seen = [certified('notarize', 1, 0, 'a'), certified('notarize', 2, 1, 'a'), finalized(1, 1, 'a')];
  expect(treeOf(...seen, certified('notarize', 1, 0, 'b', 1))).toEqual([
    ['block 1 final @0'],
    ['block 1 repeated @0 <0,0'],
    ['b notarized @0 <1,0'],
  ]);
});

test('two final blocks of one height are a conflict, unless a Byzantine node claims the second', () => {
  const [kind, data] = finalized(1, 1, 'b');
  expect(treeOf(finalized(1, 1, 'a'), [kind, data])).toEqual([['block 1 conflict @0', 'block 1 conflict @2']]);
  expect(treeOf(finalized(1, 1, 'a'), [kind, data, 'validator-03'])).toEqual([['block 1 final @0']]);
});

test('an event counts once, in the order of blocks, and a wide amount keeps its digits', () => {
  const balance = (height: number, value: Value): Seen => [
    'balance-changed',
    { height, index: 0, account: 'a', balance: value },
  ];
  const page = readerOf([balance(2, fromBigInt(1n << 64n)!), balance(1, 5), balance(1, 5)]).page('account/a')!;
  expect([page.facts[0], page.tables[1]!.rows.length]).toEqual([['balance', '18,446,744,073,709,551,616'], 2]);
});

test('every page is made from observations with any fields, and has a cell for each column', async () => {
  const kinds = [
    'epoch-entered',
    'view-entered',
    'block-proposed',
    'proposal-refused',
    'vote-cast',
    'certificate-accepted',
    'block-finalized',
    'double-vote-found',
    'genesis-account',
    'transaction-finalized',
    'validator-slashed',
    'proof-verified',
    'proof-refused',
    'constructor',
  ];
  const fields = 'epoch view height index parent digest vote members signers account amount key value'.split(' ');
  const value = fc.constantFrom<Value>(
    0,
    1,
    -1,
    0.5,
    'a',
    'nullify',
    null,
    [null, 1, { node: 'a' }],
    { a: [] },
    Uint8Array.of(255),
  );
  const seen = fc.tuple(
    fc.constantFrom(...kinds),
    fc.dictionary(fc.constantFrom(...fields), value, { size: 'max', maxKeys: 13 }),
  );
  await fc.assert(
    fc.property(fc.array(seen, { maxLength: 40, size: 'max' }), (all) => {
      const reader = readerOf(all);
      const paths = [...chainView.menu.map(({ page }) => page), 'view/0/0', 'epoch/0', 'account/a'];
      const pages = paths.flatMap((path) => reader.page(path) ?? []);
      expect(pages.length).toBeGreaterThanOrEqual(chainView.menu.length);
      const tables = pages.flatMap((page) => page.tables);
      expect(tables.every(({ columns, rows }) => rows.every((row) => row.length === columns.length))).toBe(true);
    }),
    { numRuns: 100 },
  );
});
