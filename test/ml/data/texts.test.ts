import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { flipLabels } from '../../../src/ml/attacks/flipped-labels.ts';
import {
  decodeDataset,
  encodeDataset,
  joinDatasets,
  selectSamples,
  withSalt,
  type Dataset,
} from '../../../src/ml/data/dataset.ts';
import { findDataset } from '../../../src/ml/data/datasets.ts';
import { encodingOf, fitTo, type Encoding } from '../../../src/ml/data/encoding.ts';
import type { OwnOptions } from '../../../src/ml/data/own-options.ts';
import { recoded } from '../../../src/ml/data/recoding.ts';
import { defaultPolicy } from '../../../src/ml/data/sites/site-policy.ts';
import { readSiteTable } from '../../../src/ml/data/sites/site-table.ts';
import { packTexts, textBytesMax, unpackTexts, type TextDataset } from '../../../src/ml/data/texts.ts';
import { file, readEntries, underDpSgd } from './site-files.ts';

const textsOf = (data: Dataset): string[] => unpackTexts(data as TextDataset);

function datasetOf(texts: readonly string[], classes = 2): TextDataset {
  const labels = Uint8Array.from(texts.keys(), (row) => row % classes);
  return { channels: 1, height: 1, width: 1, classes, labels, ...packTexts(texts) };
}

describe('a data set of texts', () => {
  test('keeps each text through encoding, selection and joining', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary' }), { minLength: 1 }), (texts) => {
        const data = { ...datasetOf(texts), owners: Uint32Array.from(texts.keys()) };
        const decoded = decodeDataset(withSalt(encodeDataset(data), new Uint8Array(32)), 'it');
        expect(decoded).toEqual(data);
        const reversed = selectSamples(decoded, [...texts.keys()].toReversed());
        expect(textsOf(joinDatasets([reversed, decoded], 'it'))).toEqual([...texts.toReversed(), ...texts]);
      }),
    );
  });

  test('has a fixed layout, and is refused if its bytes are cut', () => {
    const bytes = encodeDataset(datasetOf(['é', 'ab']));
    const header = '4f524453 02 10 0200 02000000 01000000 01000000 01000000 0000000000000000';
    expect(Buffer.from(bytes).toString('hex')).toBe(
      `${header} 00010000 00000040 00000040 c3a96162`.replaceAll(' ', ''),
    );
    expect(() => decodeDataset(bytes.subarray(0, -1), 'it')).toThrow('do not add up to their 3 bytes');
  });

  test('label-flip changes the labels, or else the order of the words', () => {
    const labelled = flipLabels(datasetOf(['a b', 'c d']));
    expect([textsOf(labelled), [...labelled.labels]]).toEqual([
      ['a b', 'c d'],
      [1, 0],
    ]);
    expect(textsOf(flipLabels(datasetOf(['one  two\nthree'], 1)))).toEqual(['three\ntwo  one']);
  });
});

/** Each of these has been misread as a number, a gap, a comment, a total or a separator. */
const texts = [
  '10',
  '#blessed, "truly"',
  'NA',
  '  two  spaces\tand a tab ',
  'first line\n\nthird line',
  'Total',
  'I agree',
  'a, label, b',
  '007',
  'Grüße; 你好 | 🙂',
];
const labels = [0, 1, 0, 0, 0, 1, 1, 0, 1, 1];
const rows = texts.map((text, row) => ({ text, label: labels[row]! }));

const quote = (text: string): string => `"${text.replaceAll('"', '""')}"`;
const asCsv = (separator: string): string =>
  [`text${separator}label`, ...rows.map(({ text, label }) => `${quote(text)}${separator}${label}`)].join('\n');
const asJsonLines = (objects: readonly object[]): string => objects.map((one) => JSON.stringify(one)).join('\n');

function open(name: string, content: string | Uint8Array, options: OwnOptions = {}) {
  const definition = findDataset(name, { text: ['text'], ...options })!;
  const input = { files: new Map([[definition.files[0]!, Buffer.from(content)]]), gunzip: gunzipSync, seed: 1 };
  return { samples: definition.samples!(input), load: () => definition.load(input) };
}

function readRows(...given: Parameters<typeof open>): { text: string; label: number }[] {
  const { samples } = open(...given);
  return Array.from(samples.labels, (label, row) => ({ text: samples.readTexts!(row).join(' → '), label }));
}

const readAtSite = (content: string, name: string, as: 'text' | 'category' = 'text') =>
  readSiteTable([{ ...file(content, name), isTest: false }], [{ name: 'text', as }], {}, gunzipSync);

describe('the texts of a table stay as they are written', () => {
  test.for<[string, string, string | Uint8Array]>([
    ['commas', 'csv:a.csv', asCsv(',')],
    ['semicolons, from Windows', 'csv:a.csv', `\uFEFF${asCsv(';').replaceAll('\n', '\r\n')}`],
    ['tabs in UTF-16', 'csv:a.tsv', Buffer.from(`\uFEFF${asCsv('\t')}`, 'utf16le')],
    ['a title like the name of the column', 'csv:a.csv', `Text\n${asCsv(',')}`],
    ['a title', 'csv:a.csv', `Reviews\n\n${asCsv(',')}`],
    ['the header again', 'csv:a.csv', `${asCsv(',')}\ntext,label\n`],
    ['JSON Lines', 'jsonl:a.jsonl', `\uFEFF${asJsonLines(rows).replaceAll('}\n', '}\r\n\r\n')}\n`],
    ['packed JSON Lines under any name', 'jsonl:a.dat', gzipSync(asJsonLines(rows))],
    ['a JSON array', 'jsonl:a.json', JSON.stringify(rows, undefined, 2)],
  ])('%s', ([, name, content]) => expect(readRows(name, content)).toEqual(rows));

  test('in a TSV file without quoting: quotes that would join the fields of a row', () => {
    const lines = ['text\tnote\tlabel', '"He said\tit is so"\t1', 'no\tnone\t0', 'so\tnone\t1', 'on\tnone\t0'];
    expect(readRows('csv:a.tsv', lines.join('\n')).map(({ text }) => text)).toEqual(['"He said', 'no', 'so', 'on']);
  });

  const awkward = fc.string({ unit: fc.constantFrom('"', '"', 'a', ' ', ',', ';', '\t', '\n'), maxLength: 6 });
  const awkwardTexts = fc.array(
    awkward.filter((text) => /[a,;]/u.test(text)),
    { minLength: 1, maxLength: 5 },
  );
  const forms = [
    ['text', (text: string) => text],
    ['text\ty', (text: string) => `${text}\tz`],
    ['y\ttext', (text: string) => `z\t${text}`],
  ] as const;

  /** The texts as a site reads them; undefined if the file is refused as ambiguous. */
  function readUnlessAmbiguous(lines: readonly string[], name = 'a.tsv'): string[] | undefined {
    try {
      const { categories, values } = readAtSite(lines.join('\n'), name).columns[0]!;
      return Array.from(values, (at) => categories[at]!);
    } catch (error) {
      if (String(error).includes('or each line may be a row: save the table as JSON Lines')) return undefined;
      throw error;
    }
  }

  test.for(forms)('without quoting, each line below %j is read as it is alone', async ([header, write]) => {
    await fc.assert(
      fc.property(awkwardTexts, (own) => {
        const lines = own.map((text) => write(text.replaceAll(header === 'text' ? /\n/gu : /[\t\n]/gu, ' ')));
        const alone = lines.flatMap((line) => readUnlessAmbiguous([header, line])!);
        expect([alone, undefined]).toContainEqual(readUnlessAmbiguous([header, ...lines]));
      }),
      { numRuns: 500 },
    );
  });

  test.for(forms)('with quoting, no text below %j is torn apart', async ([header, write]) => {
    await fc.assert(
      fc.property(awkwardTexts, fc.boolean(), (own, quotesAll) => {
        const lines = own.map((text) => write(quotesAll || /["\t\n]/u.test(text) ? quote(text) : text));
        expect([own, undefined]).toContainEqual(readUnlessAmbiguous([header, ...lines]));
        const inCsv = [
          header.replace('\t', ','),
          ...own.map((text) => write('@').replace('\t', ',').replace('@', quote(text))),
        ];
        expect(readUnlessAmbiguous(header === 'text' ? [header, ...lines] : inCsv, 'a.csv')).toEqual(own);
      }),
      { numRuns: 500 },
    );
  });

  test.for<[string, string[] | undefined]>([
    ['text\ty\n"Great"\tx\nb\ty', ['Great', 'b']],
    ['text\ty\n"Great"\tx\nb\ty\n"Oh" no\ty', ['Great', 'b', '"Oh" no']],
    ['text\ty\n"one\tx\ntwo"\ty\n"Oh" no\ty', ['"one', 'two"', '"Oh" no']],
    ['text\n"Hi" he said\nsecond line\n', ['"Hi" he said', 'second line']],
    ['text\n"Hello he said\nsecond line\nthird is 12"\nfourth\n', undefined],
    ['text\ty\n"one\tx\ntwo\ty\nthree"\tx', undefined],
    ['y\ttext\na\t"line one\nline\ttwo"\nb\t"say ""hi"""\n', undefined],
  ])('the quotes of %j', ([content, expected]) => expect(readUnlessAmbiguous([content])).toEqual(expected));

  test.for([
    ['with quotes', texts, quote],
    ['without', ['one, two', 'three four', 'five; six', 'a, b, c'], String],
    ['with a comma each', ['Hello, world', 'Yes, sir', 'No, madam', 'Well, fine'], String],
    ['with a tab each', ['a\t1.234', 'b\tc', 'd\te', 'f\t"g" h'], String],
  ] as const)('in a single column %s', ([, own, write]) => {
    for (const header of ['text', '"text"', 'Text']) {
      const found = readRows('csv:a.csv', [header, ...own.map(write)].join('\n'), { predict: 'text' });
      expect(found.map(({ text }) => text)).toEqual(own);
    }
  });

  test('a row that is not UTF-8 among others that are is refused with its line', () => {
    const bytes = Buffer.concat([Buffer.from('text,label\r\nGrüße,0\r\n'), Buffer.from('café \x80,1\r\n', 'latin1')]);
    expect(() => readRows('csv:a.csv', bytes)).toThrow('a.csv:3: is not UTF-8 text');
  });

  test.for(['text', 'category'] as const)(
    'a row of JSON Lines, read as %s, moves no other into the test rows',
    (as) => {
      const other = { more: 1, label: 'unknown', text: 'a' };
      const hashRows = (all: object[]) => readAtSite(asJsonLines(all), 'a.jsonl', as).hashRows();
      const [before, after] = [hashRows(rows), hashRows([other, ...rows])];
      expect(after!.slice(1)).toEqual(before);
    },
  );

  test('JSON Lines may have inner objects, lists, long ids and the NaN of Python', () => {
    const lines = [
      '{"text": "NaN 12345678901234567", "label": true, "meta": {"user": 9007199254740993}}',
      '{"label": false, "text": [{"role": "user"}], "meta": {"user": 9007199254740992}, "score": NaN}',
      '{"text": NaN, "label": true, "meta": {"user": 1}}',
    ].join('\n');
    const options = { partitionBy: 'meta.user', given: 'column' } as const;
    expect(readRows('jsonl:a.jsonl', lines, options)).toEqual([
      { text: 'NaN 12345678901234567', label: 1 },
      { text: '[{"role":"user"}]', label: 0 },
    ]);
    const { clients, notes } = open('jsonl:a.jsonl', lines, options).samples;
    expect(clients).toEqual(['9007199254740993', '9007199254740992']);
    expect(notes.join()).toContain('1 of 3 rows are left out, because values are missing in "text"');
  });

  test('JSON Lines are also a table of numbers', () => {
    const lines = asJsonLines(labels.map((label, age) => ({ age: age * age, label })));
    const row = new Float64Array(1);
    open('jsonl:a.jsonl', lines, { text: undefined }).samples.readRow(4, row);
    expect([...row]).toEqual([16]);
  });

  test('an earlier model gets its columns in its own order', () => {
    const pairs = asJsonLines(rows.map((row) => ({ ...row, question: 'why?' })));
    const [now, earlier] = [
      ['text', 'question'],
      ['question', 'text'],
    ].map((text) => {
      const { samples, load } = open('jsonl:a.jsonl', pairs, { text });
      return { data: load().train, encoding: encodingOf(samples, load(), { text }) };
    });
    const { encoding } = fitTo(now!.encoding, earlier!.encoding) as { encoding: Encoding };
    expect(recoded(now!.data, now!.encoding, encoding)).toEqual(earlier!.data);
  });

  test('a column of consent chooses the rows', () => {
    const asked = rows.map((row, at) => ({ ...row, consent: at === 1 ? 'no' : 'yes' }));
    expect(readRows('jsonl:a.jsonl', asJsonLines(asked))).toEqual(rows.toSpliced(1, 1));
  });

  test.for<[string, string, OwnOptions, string]>([
    ['jsonl:a.jsonl', '{"text": "a"}\n{"text": "b', {}, 'a.jsonl:2: this is no valid JSON'],
    ['jsonl:a.json', '[\n{"text": "a"},\n{"text": b}]', {}, 'a.json:3: this is no valid JSON'],
    ['jsonl:a.jsonl', '"a"', {}, 'a.jsonl:1: this value is no object'],
    ['jsonl:a.jsonl', '\n', {}, 'is empty'],
    ['jsonl:a.jsonl', '{"text": "a"}', {}, 'or write training.predict: text'],
    ['csv:a.csv', asCsv(','), { text: ['body'] }, 'there is no column "body" for the text; there are "text", "label"'],
    ['csv:a.csv', asCsv(','), { label: 'text' }, 'is both text and label'],
    ['jsonl:a.jsonl', asJsonLines(rows), { text: undefined }, 'training.text (--text) gives a column of free text'],
    ['csv:a.csv', `${asCsv(',')}\n${'é'.repeat(textBytesMax / 2 + 1)},1`, {}, 'a.csv:14: a text has more than'],
  ])('refusal %#', ([name, content, options, reason]) => {
    expect(() => open(name, content, options)).toThrow(reason);
  });
});

describe('a blank text', () => {
  const columns = ['instruction', 'input', 'output'] as const;
  type Task = Partial<Record<(typeof columns)[number] | 'y', string | null>>;
  const blanks = ['', ' ', null, undefined];
  // The first row already lacks a part, and each column is blank in each form.
  const tasks: Task[] = Array.from({ length: 80 }, (_, row) => ({
    instruction: row % 5 === 0 ? blanks[row % 4] : `Do ${row}.`,
    input: row % 3 === 1 ? `with ${row}` : blanks[row % 4],
    output: `Done ${row}`,
    y: 'ab'[row % 2],
  }));
  const cellsOf = (task: Task): string[] => columns.map((column) => task[column] ?? '');
  const asLines = (separator: string) => (all: readonly Task[]) =>
    [[...columns, 'y'], ...all.map((task) => [...cellsOf(task), task.y])]
      .map((cells) => cells.join(separator))
      .join('\n');
  const formats = [
    ['jsonl:a.jsonl', asJsonLines],
    ['csv:a.csv', asLines(',')],
    ['csv:a.tsv', asLines('\t')],
  ] as const;
  const listRows = (parts: readonly Dataset[]): string[] =>
    parts
      .flatMap((part) => {
        const all = textsOf(part);
        return Array.from(part.labels, (_, row) => all.slice(row * part.width, (row + 1) * part.width).join('|'));
      })
      .toSorted();

  const readers = {
    'from one file': (name: string, content: string, text: readonly string[], label?: string) => {
      const { train, test: heldOut } = open(name, content, {
        text,
        ...(label ? { label } : { predict: 'text' }),
      }).load();
      return listRows([train, heldOut]);
    },
    'at a site': readSiteRows({}),
    'at a site under privacy': readSiteRows(underDpSgd),
  };

  function readSiteRows(reading: object) {
    return (name: string, content: string, text: readonly string[], label?: string): string[] => {
      const sites = {
        columns: Object.fromEntries(text.map((column) => [column, 'text'] as const)),
        ...(label && { classes: ['a', 'b'] }),
      };
      const policy = { ...defaultPolicy, groupMin: 1 };
      const { train, test: heldOut } = readEntries(sites, [file(content, name.split(':')[1])], { policy, ...reading });
      return listRows([train, heldOut]);
    };
  }

  describe.for(Object.entries(readers))('%s', ([, read]) => {
    test.for(formats)('is no gap in a prompt, and is one as the answer: %s', ([name, write]) => {
      const unanswered = blanks.map((output) => ({ instruction: 'Do nothing.', input: 'at all', output, y: 'a' }));
      const expected = tasks.map((task) => cellsOf(task).join('|'));
      expect(read(name, write([...tasks, ...unanswered]), columns)).toEqual(expected.toSorted());
    });

    test.for(formats)('is a gap beside a label only if all texts of its row are blank: %s', ([name, write]) => {
      const pairs = tasks.map((task) => cellsOf(task).slice(0, 2));
      const expected = pairs.filter((pair) => pair.join('').trim() !== '').map((pair) => pair.join('|'));
      expect(expected).toHaveLength(69);
      expect(read(name, write(tasks), columns.slice(0, 2), 'y')).toEqual(expected.toSorted());
    });
  });
});

describe('the texts of a site', () => {
  const sites = { columns: { note: 'text' }, classes: ['a', 'b'] } as const;
  const visits = Array.from({ length: 60 }, (_, row) => ({
    patient: `p${row % 30}`,
    note: `${texts[row % 10]} of p${row % 30}.`,
    y: 'ab'[row % 2],
    consent: row === 3 ? 'no' : 'yes',
  }));
  const inJson = (objects: readonly object[]) => [file(asJsonLines(objects), 'notes.jsonl')];
  const policy = { ...defaultPolicy, person: 'patient' };

  test('are the same in CSV and JSON Lines, without persons who refuse or are erased', () => {
    const lines = visits.map((visit) => Object.values(visit).map((cell) => quote(cell!)));
    const inCsv = [file([Object.keys(visits[0]!), ...lines].join('\n'))];
    const { train, test: heldOut } = readEntries(sites, inJson(visits), { policy, erased: ['p7'] });
    expect(readEntries(sites, inCsv, { policy, erased: ['p7'] })).toMatchObject({ train, test: heldOut });
    const allowed = visits.filter(({ patient }) => !['p3', 'p7'].includes(patient)).map(({ note }) => note);
    expect([...textsOf(train), ...textsOf(heldOut)].toSorted()).toEqual(allowed.toSorted());
    expect(textsOf(heldOut).filter((text) => textsOf(train).includes(text))).toEqual([]);
  });

  test('lose a single blank one, and no row stands in for it', () => {
    const { train, test: heldOut } = readEntries(sites, inJson(visits.with(0, { ...visits[0]!, note: ' ' })));
    const found = [train, heldOut].flatMap((part) => textsOf(part).map((note, row) => [note, 'ab'[part.labels[row]!]]));
    // Three to five further rows hide how many are blank.
    expect([visits.length - 6, visits.length - 5, visits.length - 4]).toContain(found.length);
    expect(visits.map(({ note, y }) => [note, y])).toEqual(expect.arrayContaining(found));
  });

  test('are refused by a policy that does not allow their column', () => {
    const strict = { policy: { ...defaultPolicy, columns: ['y'] } };
    expect(() => readEntries(sites, inJson(visits), strict)).toThrow('its policy does not allow the columns "note"');
  });
});
