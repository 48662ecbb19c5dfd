/** How the header and the rows of a file are found under differential privacy. */
import { expect, it } from 'vitest';
import { privateLayoutOf, privateRowsOf, refuseUnclearRows } from '../../../../src/ml/data/table/private-rows.ts';

function read(text: string, { name = 'a.csv', declaredColumns = ['x', 'y'], textColumns = [] } = {}) {
  const file = { name, declaredColumns, textColumns, text: { encoding: 'utf-8', packed: false, pieces: () => [text] } };
  const layout = privateLayoutOf(file);
  const rows = [...privateRowsOf(file, layout)].filter(
    ({ line, fields }) => line >= layout.firstLine && fields.join('') !== '',
  );
  refuseUnclearRows(file, layout);
  return rows.map(({ fields }) => fields);
}

const prose = { textColumns: ['y'] };
const onlyProse = { declaredColumns: ['y'], textColumns: ['y'] };

it.each([
  [
    'x,y\n1;2,3\n4;5,6\n',
    {},
    [
      ['1;2', '3'],
      ['4;5', '6'],
    ],
  ],
  ['x;y;weight, kg\n1;2;3,5\n', { declaredColumns: ['x'] }, [['1', '2', '3,5']]],
  ['x,y,a;b\n1,2,3\n', {}, [['1', '2', '3']]],
  ['x y\n1 2\n', {}, [['1', '2']]],
  [
    'Export\nx,y\n1,2\n3,4\n',
    {},
    [
      ['1', '2'],
      ['3', '4'],
    ],
  ],
  [
    'x,y\n1,"a\nb\nc"\n2,"5"""\n',
    {},
    [
      ['1', 'a\nb\nc'],
      ['2', '5"'],
    ],
  ],
  [
    'x\ty\n1\t5" long\n2\tshort\n',
    prose,
    [
      ['1', '5" long'],
      ['2', 'short'],
    ],
  ],
  ['y\n"one, two\nthree"\nfour\n', onlyProse, [['one, two\nthree'], ['four']]],
  ['y\n5" long\nshort\n', { ...onlyProse, name: 'a.txt' }, [['5" long'], ['short']]],
])('the header alone decides how %j is cut (%j)', (text, file, rows) => expect(read(text, file)).toEqual(rows));

it.each([
  ['x,y\n1,"a\n2,b\n', {}, 'has no partner'],
  ['x,y\n1,5"\n2,6"\n', {}, 'has no partner'],
  ['y\n5" long\n6" long\n', onlyProse, 'has no partner'],
  ['x,y\n1,"a\n2,b"\n3,c\n', {}, 'a.csv:2'],
  ['x\ty\n1\t"a\n2\tb"\n3\tc\n', prose, 'a.csv:'],
  ['1,2\n3,4\n', {}, 'add a header line'],
])('%j is refused, because one row could change how another is read (%j)', (text, file, reason) => {
  expect(() => read(text, file)).toThrow(reason);
});
