/** Python's `TrainedModel` makes the same inputs of a file as the site that trains on it. */
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { readSites } from '../../../../src/apps/learning/data/site-reading.ts';
import { normalisedPixels } from '../../../../src/ml/data/dataset.ts';
import { unpackFolder } from '../../../../src/ml/data/packed-folder.ts';
import { readSite } from '../../../../src/ml/data/sites/site-data.ts';
import { findOtherUnit } from '../../../../src/ml/data/table/scale-check.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  declaredEncoding,
  formatOf,
  type SiteDataShape,
} from '../../../../src/protocols/learning/training/site-shape.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';
import { outputOf } from '../../../support/outside-programs.ts';
import { needs, python } from '../../../support/python.ts';
import { fixture, folderWith, range } from './own-data.ts';

type Files = Parameters<typeof folderWith>[0];

type Declared = SiteDataShape & { readonly missing?: 'fill' };

const encodingOf = ({ missing, ...sites }: Declared) =>
  declaredEncoding({ dataset: 'sites', model: 'mlp', label: 'label', sites, ...(missing && { missing }) })!;

async function inputsAtSite(shape: Declared, files: Files): Promise<number[]> {
  const format = formatOf(shape)!;
  const found = await readSites(folderWith(files), { path: '.', format, size: undefined, holds: 'site' });
  const [site] = unpackFolder({ name: 'sites', bytes: (found as { bytes: Uint8Array }).bytes });
  const reading = { format, encoding: encodingOf(shape), vocabulary: undefined, options: {} };
  const policy = { personsMin: 1, groupMin: 1, heldOut: 0 };
  const { train } = readSite(site!, { ...reading, policy, gunzip: gunzipSync, sha256: sha256Node });
  return 'values' in train ? [...train.values] : Array.from(train.pixels, (level) => normalisedPixels(train)[level]!);
}

/** The numbers that each expression gives, or its refusal. The model's one tensor is named as a Flower client's. */
function inPython(
  shape: Declared,
  files: Files,
  expressions: readonly string[],
  hasNode: boolean = true,
  marks: Record<string, string> = { 'orrery.version': '0.1.2' },
): (number[] | string)[] {
  const tensors = [{ name: '0000', shape: [1, 1], values: Float32Array.of(7) }];
  const model = writeSafetensors(tensors, { 'orrery.encoding': JSON.stringify(encodingOf(shape)), ...marks });
  const script = `
import json, os, warnings
warnings.simplefilter("ignore")
${hasNode ? '' : 'os.environ["PATH"] = ""'}
from orrery_trainer import TrainedModel
model = TrainedModel("model")
def outcome(expression):
    try: return eval(expression).ravel().tolist()
    except ValueError as error: return str(error)
print(json.dumps([outcome(expression) for expression in ${JSON.stringify(expressions)}]))`;
  const PYTHONPATH = join(import.meta.dirname, '../../../../sdk/python');
  const env = { ...process.env, PYTHONPATH, PYTHONDONTWRITEBYTECODE: '1' };
  return JSON.parse(outputOf(python, ['-c', script], { cwd: folderWith({ ...files, model }), env }));
}

const encodingEach = (files: Files): string[] => Object.keys(files).map((name) => `model.encode("${name}")`);

const table: SiteDataShape = {
  columns: { 'daily dose': { mean: 1, deviation: 2 }, smokes: [false, true], ward: ['süd', 1.5, 2] },
  classes: 2,
};
const head = 'daily dose;smokes;ward;label';

it('reads the tables of pandas and of spreadsheets', async (context) => {
  needs(context, 'numpy');
  const pandas = ',daily dose,smokes,ward,label\n0,1.125,True,süd,0\n1,2.5,False,1.5,1\n';
  const german = 'Ward;SMOKES;Daily_Dose;label\r\nsüd;TRUE;1,125;0\r\n1,50;FALSE;2,5;1\r\n;;;\r\n';
  const files = {
    'pandas.csv': pandas,
    'packed.csv.gz': gzipSync(pandas),
    'windows.csv': Buffer.from(german, 'latin1'),
    'wide.tsv': Buffer.from(`\uFEFF${german.replaceAll(';', '\t')}`, 'utf16le'),
  };
  const atSites = await Promise.all(Object.entries(files).map(([name, file]) => inputsAtSite(table, { [name]: file })));
  expect(atSites).toEqual(range(4).map(() => [0.0625, 1, 1, 0, 0, 0.75, 0, 0, 1, 0]));
  for (const hasNode of [true, false]) expect(inPython(table, files, encodingEach(files), hasNode)).toEqual(atSites);
});

it('reads a few rows in the code page that has the categories, and refuses an odd byte', (context) => {
  needs(context, 'numpy');
  const shape = { columns: { smokes: ['да', 'нет'] }, classes: 2 };
  const files = {
    'cyrillic.csv': Buffer.from('x,smokes\n1,\xed\xe5\xf2\n2,\xe4\xe0\n', 'latin1'),
    'odd.csv': Buffer.concat([Buffer.from('x,smokes\n1,да\n'), Buffer.from('2,\xe4\xe0\n', 'latin1')]),
  };
  for (const hasNode of [true, false]) {
    expect(inPython(shape, files, encodingEach(files), hasNode)).toEqual([
      [1, 0],
      expect.stringContaining('odd.csv:3'),
    ]);
  }
});

it('refuses without Node the numbers that it could misread', (context) => {
  needs(context, 'numpy');
  const files = {
    unclear: `${head}\n1.125;true;2;0`,
    grouped: `${head}\n1.125;true;2;0\n2,5;true;2;0`,
    shifted: 'smokes,ward,daily dose\ntrue,2,1,5',
  };
  expect(
    inPython(table, files, [...encodingEach(files), 'TrainedModel("model", "point").encode("unclear")'], false),
  ).toEqual([
    expect.stringContaining('could be a fraction or thousands'),
    [562, 1, 0, 0, 1, 0.75, 1, 0, 0, 1],
    expect.stringContaining('shifted:2 has 4 fields'),
    [0.0625, 1, 0, 0, 1],
  ]);
});

it('reads each kind of column in Parquet', async (context) => {
  needs(context, 'pyarrow');
  const numbers = { small: 'number', half: 'number', large: 'number', Price: 'number', 'vector[1]': 'number' } as const;
  const columns = { ...numbers, smokes: ['True', 'False'], ward: ['süd', '1,5 "a"; b'] };
  const [shape, files] = [{ columns, classes: ['a', 'b', 'c'] }, { 'a.parquet': fixture('parquet/kinds.parquet') }];
  const atSite = await inputsAtSite(shape, files);
  for (const hasNode of [true, false]) expect(inPython(shape, files, encodingEach(files), hasNode)).toEqual([atSite]);
});

it('reads title rows, units, totals and partitions as a site does', async (context) => {
  needs(context, 'numpy');
  const part = (rows: string): string => `Export of 2024;;\n\ndaily dose;smokes;label\n${rows}\nPrinted today\n`;
  const files = {
    'v/ward=s%C3%BCd/part-0.csv': part('1.001,00 €;true;0\n3,00 €;false;1\n1.004,00 €;;Total'),
    'v/ward=2/part-0.csv': part('50 %;true;1'),
  };
  const atSite = await inputsAtSite(table, files);
  expect(atSite).toEqual([-0.25, 1, 0, 0, 1, 500, 1, 1, 0, 0, 1, 0, 1, 0, 0]);
  expect(inPython(table, files, ['model.encode("v")'])).toEqual([atSite]);
});

it.for([true, false])(
  "fills gaps by the model's rule, or keeps their rows; with Node: %s",
  async (hasNode, context) => {
    needs(context, 'numpy');
    const files = { 'a.csv': `${head}\n;true;2;0\n3;NA;NA;1\n5;true;2;0` };
    const records = '[{"daily dose": float("nan"), "smokes": None, "ward": 2}]';
    const filling = { ...table, missing: 'fill' } as const;
    const atSite = await inputsAtSite(filling, files);
    expect(atSite).toEqual([0, 1, 0, 0, 1, 1, 0, 1, 0, 0, 2, 1, 0, 0, 1]);
    expect(inPython(filling, files, ['model.encode("a.csv")', `model.encode(${records})`], hasNode)).toEqual([
      atSite,
      [0, 0, 0, 0, 1],
    ]);

    const unknown = ['model.encode("b.csv")', 'model.encode([{"daily dose": 1, "smokes": True, "ward": "nord"}])'];
    const refusal = expect.stringContaining('nord');
    expect(inPython(filling, { 'b.csv': `${head}\n1;true;nord;0` }, unknown, hasNode)).toEqual([refusal, refusal]);

    const skipping =
      '__import__("numpy").array(model.decode(TrainedModel("model", missing="skip").encode("a.csv")[:, :2]))';
    expect(inPython(table, files, ['model.encode("a.csv")', skipping], hasNode)).toEqual([
      expect.stringContaining('a missing value'),
      [null, null, '0'],
    ]);
  },
);

it('reads a DataFrame as its Parquet file', (context) => {
  needs(context, 'pandas');
  const scale = { mean: 1, deviation: 2 };
  const columns = { patient: scale, count: scale, stay: scale, seen: scale, fee: scale, smokes: [true, false] };
  const shape = { columns: { ...columns, stage: [1, 2, 10] }, classes: 2, missing: 'fill' } as const;
  const model = `TrainedModel("model", same_unit=${JSON.stringify(Object.keys(columns))})`;
  const expressions = [
    `${model}.encode("a.parquet")`,
    `${model}.encode(__import__("pandas").read_parquet("a.parquet"))`,
  ];
  const [ofFile, ofFrame] = inPython(shape, { 'a.parquet': fixture('parquet/frame.parquet') }, expressions);
  expect(ofFile).toHaveLength(12 * 9);
  expect(ofFrame).toEqual(ofFile);
});

it('reads texts among numbers alike from a path, without Node, and from a DataFrame', (context) => {
  needs(context, 'pandas');
  const gaps = ['', 'NA', 'N.A.', '#DIV/0!', '--', 'None'];
  const misfits = ['abc', 'a1', 'inf', '1e39', '1,2', '5 kg'];
  const numbers = {
    '2.5': 2.5,
    '1,200': 1_200,
    "1'200.5": 1_200.5,
    '50 %': 0.5,
    '-€3': -3,
    '(4)': -4,
    '−2': -2,
    '1 days 00:03:29.500000': 86_609.5,
    '-1 days +23:00:00': -3_600,
    '3 days': 259_200,
  };
  const cells = [...Object.keys(numbers), ...gaps, ...misfits];
  const files = { 'a.csv': `n,x\n${cells.map((cell) => `1,"${cell}"`).join('\n')}` };
  const sources = ['"a.csv"', `__import__("pandas").DataFrame({"x": ${JSON.stringify(cells)}})`];
  const shape = { columns: { x: { mean: 0, deviation: 1 } }, classes: 2 } as const;
  const filling = { ...shape, columns: { x: { ...shape.columns.x, fill: 9 } }, missing: 'fill' } as const;

  const encoded = sources.map((rows) => `model.encode(${rows})`);
  const skipped = sources.map(
    (rows) => `__import__("numpy").nan_to_num(TrainedModel("model", missing="skip").encode(${rows}), nan=-9)`,
  );
  const withGapsAs = (gap: number): number[] => [
    ...Object.values(numbers),
    ...gaps.map(() => gap),
    ...misfits.map(() => -9),
  ];
  const [filled, unfilled] = [withGapsAs(9), withGapsAs(-9)];
  const refusal = expect.stringMatching(/column .x. /u);
  for (const hasNode of [true, false]) {
    expect(inPython(filling, files, [...skipped, ...encoded], hasNode)).toEqual([filled, filled, refusal, refusal]);
    expect(inPython(shape, files, [...skipped, ...encoded], hasNode)).toEqual([unfilled, unfilled, refusal, refusal]);
  }
});

it('gives a duration the same unit from a path and from a DataFrame', (context) => {
  needs(context, 'pandas');
  const files = { 'a.parquet': fixture('parquet/units/ms.parquet') };
  const sources = ['"a.parquet"', '__import__("pandas").read_parquet("a.parquet")'];
  const thirdRows = (deviation: number, marks?: Record<string, string>): (number[] | string)[] => {
    const expressions = sources.map(
      (rows) => `TrainedModel("model", same_unit=["stay"]).encode(${rows})[2] * ${deviation}`,
    );
    const shape = { columns: { stay: { mean: 0, deviation } }, classes: 2, missing: 'fill' } as const;
    return inPython(shape, files, expressions, true, marks);
  };
  expect(thirdRows(2 ** 26)).toEqual([[86_402], [86_402]]);
  expect(thirdRows(2 ** 33, {})).toEqual([[86_402_000], [86_402_000]]);
  expect(thirdRows(2 ** 26, {})).toEqual(sources.map(() => expect.stringContaining('in which unit')));
});

it('finds another unit in rows in memory as in a file', (context) => {
  needs(context, 'numpy');
  const years = range(40).map((row) => 35 + row);
  const tables = [
    [years, false],
    [years.map((age) => age + 30), false],
    [years.map((age) => age / 5), false],
    [[...years, 999, 999], false],
    [[600], false],
    [[600, 720, 50], true],
    [years.map((age) => 12 * age), true],
    [years.map((age) => age / 12), true],
    [years.map((age) => 2.2 * age), true],
  ] as const;
  const shape = { columns: { age: { mean: 55, deviation: 12 } }, classes: 2 } as const;
  const inMemory = tables.map(([ages]) => `model.encode([{"age": age} for age in [${ages.join()}]])`);
  const outcomes = inPython(shape, { 'a.csv': 'n,age\n1,600\n1,720' }, [...inMemory, 'model.encode("a.csv")']);
  const areRefused = outcomes.map((outcome) => /another unit.*same_unit=\[.age.\]/su.test(String(outcome)));
  expect(areRefused).toEqual([...tables.map(([, isRefused]) => isRefused), true]);
  expect(tables.map(([ages]) => findOtherUnit(Float64Array.from(ages), shape.columns.age) !== undefined)).toEqual(
    areRefused.slice(0, -1),
  );
});

const forms: [string, string, number, number[]][] = JSON.parse(fixture('image-forms.json').toString());

function greyImage(bits: number): { png: Buffer; shape: number[]; levels: number[] } {
  const [, file, width, rgba] = forms.find(([name]) => name === `PNG of colour type 0 and ${bits} bits, plain`)!;
  const levels = rgba.filter((_, at) => at % 4 === 0);
  return { png: Buffer.from(file, 'base64'), shape: [1, levels.length / width, width], levels };
}

it.for([{}, { scaling: { mean: 100, deviation: 50 } }])('scales images by %j', async (scaling, context) => {
  needs(context, 'numpy');
  const { png, shape, levels } = greyImage(8);
  const sites: SiteDataShape = { format: 'images', shape, classes: 2, ...scaling };
  const wanted = (await inputsAtSite(sites, { '0/a.png': png })).map((value) => expect.closeTo(value, 5));
  expect(inPython(sites, {}, [`model.encode([[${levels.join()}]])`])).toEqual([wanted]);
});

it('the scaling that `data show --sites` drafts centres images of 16 bits', async () => {
  const files = Object.fromEntries(range(10).map((at) => [`${at % 2}/${at}.png`, greyImage(16).png]));
  const shown = await new TrainerProject({}).orrery('data', 'show', `images:${folderWith(files)}`, '--sites', '--json');
  const inputs = await inputsAtSite(JSON.parse(shown.stdout).training.sites, files);
  expect(inputs.reduce((sum, value) => sum + value) / inputs.length).toBeCloseTo(0, 1);
});

it("loads a Flower client's list, and leaves no parameter untrained", (context) => {
  needs(context, 'torch');
  const [whole, part] = inPython(table, {}, [
    'model.load_into(__import__("torch").nn.Linear(1, 1, bias=False)).weight',
    'model.weights.update(weight=model.weights.pop("0000")) or model.load_into(__import__("torch").nn.Linear(1, 1))',
  ]);
  expect([whole, part]).toEqual([[7], expect.stringContaining("the file lacks ['bias']")]);
});

it.for([true, false])('gives a model that takes the site as a feature its site (with Node: %s)', (hasNode, context) => {
  needs(context, 'numpy');
  const shape: SiteDataShape = { columns: { dose: 'number' }, classes: 2, asFeature: ['north', 'south'] };
  const files = { 'plain.csv': 'dose\n5\n', 'named.csv': 'dose,site\n5,north\n' };
  const expressions = [
    'TrainedModel("model", site="south").encode("plain.csv")',
    'TrainedModel("model", site=model.sites[1]).encode([{"dose": 5, "site": "north"}])',
    'model.encode("named.csv")',
    'model.encode("plain.csv")',
    'TrainedModel("model", site="west")',
  ];
  expect(inPython(shape, files, expressions, hasNode)).toEqual([
    [5, 0, 1],
    [5, 0, 1],
    [5, 1, 0],
    expect.stringMatching(/no column .site./u),
    expect.stringContaining("knows only the sites ['north', 'south']"),
  ]);
});
