/** Which lines of a text are rows of data, and what its quotes mean. */
import { describe, expect, it } from 'vitest';
import { asSingleColumn, repeatsHeader, unquoted } from '../../../../src/ml/data/table/prose.ts';
import { refuseSwallowedRows, searchQuotes, withUsualQuoting } from '../../../../src/ml/data/table/quoting.ts';
import { privateRecordsOf, recordsOf, recordsOfProse } from '../../../../src/ml/data/table/records.ts';
import { rowsOf, type Separator } from '../../../../src/ml/data/table/rows.ts';
import { looksLikeTotal } from '../../../../src/ml/data/table/totals.ts';
import { layoutOf, textOf } from './small-tables.ts';

const layout = layoutOf(['a', 'b', 'c']);
const below = (lines: string) => textOf(`a,b,c\n${lines}\n`);
const linesOf = (rows) => Array.from(rows, ({ line }) => line);
const fieldsOf = (rows) => Array.from(rows, ({ fields }) => fields);

describe('the rows of a text', () => {
  it('have the same fields and lines wherever the text is cut into pieces', () => {
    const text = 'a,"b\n\nc"\n"d ""e""",f\ng,h';
    for (let cut = 0; cut <= text.length; cut += 1) {
      expect([...rowsOf('a.csv', [text.slice(0, cut), text.slice(cut)], 'comma')]).toEqual([
        { line: 1, fields: ['a', 'b\n\nc'] },
        { line: 4, fields: ['d "e"', 'f'] },
        { line: 5, fields: ['g', 'h'] },
      ]);
    }
  });

  it('take any run of spaces as one separator, and keep an empty field between two tabs', () => {
    expect(fieldsOf(rowsOf('a', ['  1   2 \n3 ', ' \t4 '], 'spaces')).join('|')).toBe('1,2|3,4');
    expect(fieldsOf(rowsOf('a', ['"x"\t\ty\n'], 'tab'))).toEqual([['x', '', 'y']]);
  });

  it('end with a refusal at the line of a quote that is never closed', () => {
    expect(() => [...rowsOf('a.csv', ['1,2\n3,"4\n5,6\n'], 'comma')]).toThrow('a.csv:2');
  });
});

describe('the rows of data', () => {
  it.each([
    ['leave out blank lines', '1,2,3\n\n, ,\n,5,6', [2, 5]],
    ['may have empty fields beyond the last column', '1,2,3,,', [2]],
    ['leave out a lone text and a comment of any width', '1,2,3\nSource: us\n# a,b,c,d\n4,5,6', [2, 5]],
    ['leave out a full row with "# " after one number', '1,2,3\n# 4,5,6', [2]],
    ['keep a full row with "# " before any number', '# 4,5,6\n1,2,3', [2, 3]],
    ['keep a code with "#" after one number', '1,2,3\n#ff0000,5,6', [2, 3]],
    ['leave out a full row with "#" after two numbers', '1,2,3\n2,2,3\n#4,5,6', [2, 3]],
    ['keep a code with "#" where texts balance the numbers', 'x,2,3\n1,2,3\n2,2,3\n#4,5,6', [2, 3, 4, 5]],
    ['keep the gap #N/A among numbers', '1,2,3\n2,2,3\n#N/A,5,6', [2, 3, 4]],
    ['leave out the total of two rows', 'x,1,2\ny,3,4\nTotal,4,6', [2, 3]],
    ['keep a "Total" that follows a single row', 'x,1,2\nTotal,1,2', [2, 3]],
    ['leave out a total of which half the numbers are sums', 'x,1,2\ny,3,4\nTotal,4,3', [2, 3]],
    ['keep a "Total" that holds no sum', 'x,1,2\ny,3,4\nTotal,5,7', [2, 3, 4]],
    ['leave out a total that is rounded by under a thousandth', 'x,500,0\ny,500.9,0\nTotal,1000,0', [2, 3]],
    ['keep a "Total" that is off by over a thousandth', 'x,500,0\ny,501.1,0\nTotal,1000,0', [2, 3, 4]],
    ['keep a "Total" once it is a value of its column', 'Total,1,2\ny,3,4\nTotal,4,6', [2, 3, 4]],
    ['leave out a total whose caption is last', '1,2,x\n3,4,y\n4,6,Sum', [2, 3]],
    [
      'leave out subtotals and their total',
      'x,1,2\ny,3,4\nSum,4,6\nx,5,6\ny,7,8\nSum,12,14\nTotal,16,20',
      [2, 3, 5, 6],
    ],
  ])('%s', (_, lines, kept) => {
    expect(linesOf(recordsOf('a.csv', below(lines), layout))).toEqual(kept);
  });

  it.each(['1,2', '7', 'x,y', '1,2,3,4', '1,2,3,,5'])('refuse the line %s in a table of three columns', (line) => {
    expect(() => [...recordsOf('a.csv', below(`1,2,3\n${line}`), layout)]).toThrow(/a\.csv:3.*has 3 columns/u);
  });

  it('refuse a line with too many tabs, although it begins with "#"', () => {
    const text = textOf('a\tb\n#ff0000\t1\t2\n');
    expect(() => [...recordsOf('a.tsv', text, layoutOf(['a', 'b'], 'tab'))]).toThrow('3 fields');
  });

  it('keep every full row of free text but a repeated header', () => {
    const text = below('1,2,3\n2,2,3\n# x,  "y",z\nTotal,4,6\nPart 2\na,b,c\na,b,d\nThe end');
    const rows = [...recordsOfProse('a.csv', text, layout)];
    expect(linesOf(rows)).toEqual([2, 3, 4, 5, 8]);
    expect(rows[2].fields[1]).toBe('  "y"');
  });

  it('refuse a lone text between two rows of free text', () => {
    expect(() => [...recordsOfProse('a.csv', below('1,2,3\ntorn off\n4,5,6'), layout)]).toThrow('a.csv:3');
  });

  it('repeat no header in a table that has none, or has a single column', () => {
    expect(repeatsHeader(['a', ' b', 'c'], layout)).toBe(true);
    expect(repeatsHeader(['a', 'b', 'c'], { ...layout, headerLine: null })).toBe(false);
    expect(repeatsHeader(['a'], layoutOf(['a']))).toBe(false);
  });
});

describe('under differential privacy', () => {
  const read = (lines: string, textColumns: string[] = []) =>
    linesOf(
      privateRecordsOf({ name: 'a.csv', text: below(lines), declaredColumns: layout.columns, textColumns }, layout),
    );

  it('a line is left out by its own form alone', () => {
    expect(read('x,1,2\nTotal,,99\n# note,1,2\n#note,,\na,b,c\n#ff0000,1,2')).toEqual([2, 7]);
    expect(read('x,1,2\nTotal,,99\n# note,1,2\na,b,c', ['a'])).toEqual([2, 3, 4]);
  });

  it('a line that only other rows show to be a total or a comment is refused', () => {
    expect(() => read('x,1,2\ny,3,4\nTotal,4,6')).toThrow('the total of other rows');
    expect(() => read('1,1,2\nx,1,2\n#3,3,4')).toThrow('commented out');
  });

  it.each([
    ['Total,,5', true],
    [',Grand total:,5', true],
    ['Total,4,5', false],
    ['total,,5', false],
    ['Total hip,,5', false],
    ['Total,,5,x', false],
  ])('whether %s has the form of a total is %s', (line, isTotal) => {
    expect(looksLikeTotal(line.split(','))).toBe(isTotal);
  });
});

describe('quotes', () => {
  function read(written: string, separator: Separator = 'comma', name = 'a.csv') {
    const own = layoutOf(['a', 'b'], separator);
    const readRecords = (text, found, asProse) => (asProse ? recordsOfProse : recordsOf)(name, text, found);
    const text = withUsualQuoting({ name, text: textOf(written), hasProse: false, findLayout: () => own, readRecords });
    return fieldsOf(recordsOf(name, text, own)).map((fields) => fields.join('|'));
  }

  it.each<[string, string, string[], Separator?, string?]>([
    ['are doubled by spreadsheets', 'a,b\n"x ""y""\nz",1\n', ['x "y"\nz|1']],
    ['are escaped by Spark', 'a,b\n"x \\"y\\", z",1\n', ['x "y", z|1']],
    ['are escaped in a field of two lines', 'a,b\n"x \\"y\\"\nz \\\\",1\n', ['x "y"\nz \\|1']],
    ['may follow the backslash that ends a path', 'a,b\n"C:\\",1\n"x ""y""",2\n', ['C:\\|1', 'x "y"|2']],
    ['enclose two backslashes in an ordinary file', 'a,b\n"x\\\\y",1\n', ['x\\\\y|1']],
    ['enclose an escaped backslash in a file of Spark', 'a,b\n"x\\\\y",1\n', ['x\\y|1'], 'comma', 'part-00000.csv'],
    ['are ordinary characters between tabs', 'a\tb\n"x" y\t1\n"z\t2\n', ['"x" y|1', '"z|2'], 'tab'],
    ['enclose a line end between tabs', 'a\tb\n"x\ny"\t1\n', ['x\ny|1'], 'tab'],
  ])('%s', (_, written, rows, separator = 'comma', name = 'a.csv') => {
    expect(read(written, separator, name)).toEqual(rows);
  });

  it('that may have joined two rows between tabs are refused', () => {
    expect(() => read('a\tb\n"x\t1\ny"\t2\n', 'tab')).toThrow(/a\.csv:2.*each line may be a row/u);
  });

  it('between commas have joined rows only if those look usual, and no other field needs quotes', () => {
    const check = (...rows: string[][]) =>
      refuseSwallowedRows(
        'a.csv',
        rows.map((fields, at) => ({ line: at + 2, fields })),
        layoutOf(['a', 'b']),
      );
    expect(() => check(['w', '5'], ['x,1\ny', '2'])).toThrow('a.csv:3');
    expect(check(['w', '5'], ['x,then\ny', '2'])).toBe(true);
    expect(check(['w,v', '5'], ['x,1\ny', '2'])).toBe(true);
    expect(check(['w', '5'], ['x,1\nu\nv\ny', '2'])).toBe(true);
    expect(check(['w', '5'], ['x', '2'])).toBe(false);
  });

  it.each([
    ['"x",1\n"y",2', false, false],
    ['"x",1\n"y\nz",2', true, false],
    ['1,2\n3,"x \\"y\\" z"', true, true],
    ['"x ""y"" z",1\n3,"x \\"y\\" z"', true, false],
  ])('in %j are found alike wherever the text is cut', (text, hasOpenField, hasEscapes) => {
    for (let cut = 0; cut <= text.length; cut += 1) {
      expect(searchQuotes('a.csv', textOf(text.slice(0, cut), text.slice(cut)))).toEqual({ hasOpenField, hasEscapes });
    }
  });

  it('are taken from a field only if they enclose it', () => {
    const fields = ['"a ""b"""', '"a \\"b\\""', '"a" and "b"', '"a'];
    expect(fields.map(unquoted)).toEqual(['a "b"', 'a "b"', '"a" and "b"', '"a']);
  });
});

describe('a file of one text column', () => {
  const read = (name: string, written: string) => {
    const text = asSingleColumn(name, textOf(written), ['text']);
    return text && fieldsOf(rowsOf(name, text.pieces(), 'comma')).map((fields) => fields.join('|'));
  };

  it('keeps its commas, and joins quoted lines only if it is named as CSV', () => {
    expect(read('a.csv', 'text\nx, y\n"u\nv"\nw, z')).toEqual(['text', 'x, y', 'u\nv', 'w, z']);
    expect(read('a.txt', 'Text\nx, y\n"u')).toEqual(['Text', 'x, y', '"u']);
    expect(() => read('a.txt', 'text\nx\n"u\nv"')).toThrow('a.txt:3');
  });

  it('is not a table whose title is the name of its text column', () => {
    expect(read('a.csv', 'Text\nid,text\n1,x')).toBeUndefined();
    expect(read('a.csv', 'text,label\nx,1')).toBeUndefined();
  });
});
