/** Tables in the encodings in which Excel saves them, written by Python's codecs. */
import { gunzipSync } from 'node:zlib';
import { describe, expect, it, type TestContext } from 'vitest';
import { parseCsv, parseCsvFiles } from '../../../src/ml/data/csv-file.ts';
import type { CodePageClues } from '../../../src/ml/data/table/code-page.ts';
import { readModelInputs } from '../../../src/ml/data/table/model-inputs.ts';
import { openText } from '../../../src/ml/data/table/text.ts';
import { declaredEncoding } from '../../../src/protocols/learning/training/site-shape.ts';
import { outputOf } from '../../support/outside-programs.ts';
import { needs, python } from '../../support/python.ts';
import { readEntries, underDpSgd } from './site-files.ts';

const tableOf = (classes: readonly string[], rows = 60): string =>
  `x,label\n${Array.from({ length: rows }, (_, row) => `${(row * 7) % 31}.5,${classes[row % classes.length]}\n`).join('')}`;

/** Each text in its codec. */
function encodeAll(context: TestContext, texts: readonly (readonly [codec: string, text: string])[]): Buffer[] {
  needs(context, 'json');
  const script = 'import json, sys\nfor codec, text in json.load(sys.stdin.buffer): print(text.encode(codec).hex())';
  const lines = outputOf(python, ['-c', script], { input: JSON.stringify(texts) }).trim();
  return lines.split(/\s+/u).map((line) => Buffer.from(line, 'hex'));
}

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const read = (bytes: Uint8Array, clues: CodePageClues = {}): string =>
  [...openText({ name: 'a.csv', bytes, ...clues }, gunzipSync).pieces()].join('');

const classesByCodec = [
  ['cp1252', ['bénin', 'sévère']],
  ['cp1252', ['18 à 25', '26 à 35']],
  ['cp1252', ['niño', 'niña']],
  ['cp1252', ['£10–20k', '5 €']],
  ['cp1252', ['°C', 'µmol']],
  ['cp1250', ['Łódź', 'Kraków', 'Gdańsk']],
  ['cp1250', ['zdravý', 'těžký', 'střední']],
  ['cp1251', ['здоров', 'болен']],
  ['cp1251', ['Так', 'Ні']],
  ['cp1253', ['υγιής', 'ασθενής']],
  ['cp1254', ['İstanbul', 'İzmir', 'Muğla']],
  ['cp1255', ['בריא', 'חולה']],
  ['cp1256', ['سليم', 'مريض']],
  ['cp874', ['กรุงเทพ', 'เชียงใหม่', 'ภูเก็ต']],
  ['cp932', ['東京', '大阪', '名古屋']],
  ['gbk', ['男', '女']],
  ['cp950', ['台北', '高雄', '台中']],
  ['cp949', ['양성', '악성']],
  ['mac_roman', ['bénin', 'sévère']],
] as const;

it('a table keeps its classes in each code page, and in each form of Unicode', (context) => {
  const tables = classesByCodec.flatMap(([page, classes]) =>
    [page, 'utf-8', 'utf-8-sig', 'utf-16', 'utf-16-be'].map((codec) => ({ codec, classes })),
  );
  const files = encodeAll(
    context,
    tables.map(({ codec, classes }) => [codec, tableOf(classes)]),
  );
  const found = files.map((bytes) => parseCsv({ name: 'a.csv', bytes }, {}, gunzipSync).outputs);
  expect(found).toEqual(tables.map(({ classes }) => classes.toSorted()));
});

it('a single letter is read rightly, also after megabytes', (context) => {
  const texts = ['café', 'Müller', '5 €', 'it’s', '“x”', '…'].flatMap((cell) =>
    ['cp1252', 'utf-8'].map((codec) => [codec, `1,${cell}\n`] as const),
  );
  const all = [...texts, ['utf-8', '1,😀\n'] as const];
  for (const above of [tableOf(['yes', 'no'], 2), 'x,label\n'.padEnd(1_200_000, '1,a\n')]) {
    const found = encodeAll(context, all).map((row) => read(Buffer.concat([Buffer.from(above), row])));
    expect(found.map((text) => text.slice(above.length))).toEqual(all.map(([, text]) => text));
  }
});

describe('one odd byte', () => {
  it('is refused with its line in UTF-8', () => {
    for (const classes of [
      ['bénin', 'sévère'],
      ['М', 'Ж'],
      ['良性', '恶性'],
      ['😀', 'b'],
    ]) {
      const bytes = Buffer.concat([Buffer.from(tableOf(classes)), latin1('1,b\xe9nin\n')]);
      expect(() => read(bytes)).toThrow(/^a\.csv:62: is not UTF-8 text: found the byte 0xE9/u);
    }
    expect(() => read(latin1('\xef\xbb\xbfx,label\n1,\xe9\n'))).toThrow('a.csv:2');
  });

  it('is refused with its line if the code page leaves it undefined, or if it is a NUL', () => {
    const table = tableOf(['bénin', 'sévère']);
    expect(() => read(latin1(`${table}1,b\x81nin\n`))).toThrow(
      /^a\.csv:62: is not Windows-1252 text: found the byte 0x81/u,
    );
    expect(() => read(latin1(table.replace('\n', '\n\0')))).toThrow('a.csv:2: is not text');
  });

  it('changes no other row of a code page, or is refused with its line', (context) => {
    const tables = [classesByCodec[0], classesByCodec[7], classesByCodec[14]].map(
      ([codec, classes]) => [codec, tableOf(classes)] as const,
    );
    for (const [at, bytes] of encodeAll(context, tables).entries()) {
      const others = tables[at]![1];
      for (let odd = 0x80; odd < 0x100; odd += 1) {
        let outcome: string;
        try {
          outcome = read(Buffer.concat([bytes, Uint8Array.of(0x31, 0x2c, odd, 0x0a)])).slice(0, others.length);
        } catch (error) {
          outcome = (error as Error).message.slice(0, 'a.csv:62'.length);
        }
        expect([others, 'a.csv:62']).toContain(outcome);
      }
    }
  });
});

it('a row in UTF-8 among those of a code page is refused with its line', () => {
  const bytes = Buffer.concat([latin1(tableOf(['bénin', 'sévère'])), Buffer.from('1,bénin\r\n')]);
  expect(() => read(bytes)).toThrow('but line 62 is UTF-8');
});

/** М and Ж in Windows-1251, which are too short to tell it. */
const sexes = latin1(tableOf(['\xcc', '\xc6']));

it('words that tell no encoding are refused', () => {
  expect(() => read(sexes)).toThrow(/^a\.csv:2: .* do not tell its encoding; save the file as UTF-8$/u);
});

it('a further file is read as the first one spells its words', () => {
  const files = [
    { name: 'train.csv', bytes: Buffer.from(tableOf(['М', 'Ж'])), isTest: false },
    { name: 'test.csv', bytes: sexes, isTest: true },
  ];
  expect(parseCsvFiles('a', files, {}, gunzipSync).outputs).toEqual(['Ж', 'М']);
});

// 0.5.0 read every code page as Windows-1252, so its models have the second pair.
it.each([[['Ж', 'М']], [['Æ', 'Ì']]])('a model with the categories %j reads them in a single row', (texts) => {
  const sites = { columns: { sex: texts }, classes: 2 };
  const encoding = declaredEncoding({ dataset: 'sites', model: 'mlp', label: 'label', sites })!;
  const file = { name: 'a.csv', bytes: latin1('x,sex\n1,\xcc\n'), isTest: false };
  const options = { missing: 'refuse', sameUnit: [], keep: [], hasVersion: true } as const;
  const inputs = new Float64Array(1);
  expect(readModelInputs([file], encoding, options, gunzipSync).readRow(0, inputs)).toBe(true);
  expect([...inputs]).toEqual([1]);
});

describe('a site', () => {
  it.each([{}, underDpSgd])('has the same classes in a code page as in UTF-8, with %j', (reading) => {
    const shape = { columns: { x: { mean: 15, deviation: 9 } }, classes: ['М', 'Ж'] };
    const labelsIn = (bytes: Uint8Array): number[] => {
      const { train, test } = readEntries(shape, [{ name: 'a.csv', bytes }], { label: 'label', ...reading });
      return [...train.labels, ...test.labels].toSorted();
    };
    expect(labelsIn(sexes)).toEqual(labelsIn(Buffer.from(tableOf(['М', 'Ж']))));
    expect(new Set(labelsIn(sexes))).toEqual(new Set([0, 1]));
  });

  it('under privacy is refused where only its rows tell the code page', (context) => {
    const [bytes] = encodeAll(context, [['cp1251', tableOf(['здоров', 'болен'])]]);
    expect(() => read(bytes!, { isPrivate: true })).toThrow('the rows may not choose an encoding');
    expect(read(bytes!, { isPrivate: true, declaredTexts: ['кошка'] })).toBe(tableOf(['здоров', 'болен']));
  });

  it('under privacy reads no cell of UTF-8 in a code page, however short', () => {
    const bytes = Buffer.concat([Buffer.from('x,label\n1,é\n'), latin1('2,b\xe9nin\n')]);
    expect(() => read(bytes, { isPrivate: true })).toThrow('but line 2 is UTF-8');
  });
});
