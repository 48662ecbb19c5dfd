/** `missing: fill`, the drafts that suggest it, and the predictions that apply its rule. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Encoding } from '../../../../src/ml/data/encoding.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import { readPersonalRows } from '../../../../src/protocols/learning/private-training/personal-rows.ts';
import { readingOf } from '../../../../src/protocols/market/home/shape.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';
import { fixture, folderWith, range, read, valuesOf } from './own-data.ts';

describe('missing: fill', () => {
  const train = 'x,w,label\n1,a,p\n2,b,q\n6,b,p\nNA,c,q\n3,-,p\n100,a,\n';
  const files = { 'train.csv': train, 'test.csv': 'x,w,label\n,a,p\n50,,q\n50,a,q\n50,a,q\n' };
  const words = { dataset: 'csv:train.csv', testData: 'test.csv', features: 'raw' } as const;

  it('takes the mean and the commonest category of the training rows alone, and stores them', async () => {
    const { test, encoding, notes } = await read({ ...words, missing: 'fill' }, folderWith(files));
    expect(valuesOf(test).slice(0, 8)).toEqual([3, 1, 0, 0, 50, 0, 1, 0]);
    expect(encoding!.columns!.map(({ fill }) => fill)).toEqual([3, 'b']);
    expect(notes).toMatch(/1 of 10 rows are left out.*Gaps are filled in 4 of 9 rows/u);
    expect(JSON.stringify((await read(words, folderWith(files))).encoding)).not.toContain('fill');
  });

  it('keeps the rule of the model that a training starts from', async () => {
    const { encoding } = await read({ ...words, missing: 'fill' }, folderWith(files));
    const start = writeSafetensors([], { 'orrery.encoding': JSON.stringify(encoding) });
    const folder = folderWith({ ...files, 'train.csv': `${train}90,c,p\n90,c,p\n`, 'start.safetensors': start });
    expect((await read({ ...words, missing: 'fill', start: 'start.safetensors' }, folder)).encoding).toEqual(encoding);
  });

  it('is refused for token ids and arrays', async () => {
    const folder = folderWith({ ...files, 'a.npz': '' });
    for (const other of [{ ...words, features: 'tokens' }, { dataset: 'numpy:a.npz' }] as const) {
      await expect(read({ ...other, missing: 'fill' }, folder)).rejects.toThrow('of a table can be filled');
    }
  });

  it("fills the rows that an owner enrols by the product's shape", () => {
    const columns = { x: { mean: 2, deviation: 2, fill: 6 }, w: { categories: ['a', 'b'], fill: 'b' } };
    const { form } = readingOf({ classes: ['p', 'q'], columns, missing: 'fill' });
    const file = { name: 'rows.csv', bytes: Buffer.from('x,w,label\n,,p\n4,a,q\n4,a,\n') };
    const { persons, notes } = readPersonalRows(file, form, 'subject', gunzipData);
    expect(valuesOf(persons.get('')!)).toEqual([2, 1, 1, 0]);
    expect(notes).toEqual([expect.stringContaining('left out: 1'), expect.stringContaining('filled: 1')]);
  });
});

describe('data show --sites', () => {
  async function draftOf(gaps: number): Promise<{ missing?: string; sites: { columns: object } }> {
    const project = new TrainerProject({ trainer: undefined });
    const lineOf = (row: number): string =>
      `p${row >> 1},${row},${row % 7},${row < gaps ? '' : 'abb'[row % 3]},${row % 2}`;
    project.write('a.csv', ['patient,visit_id,lipid,ward,label', ...range(40).map(lineOf)].join('\n'));
    return JSON.parse((await project.orrery('data', 'show', join(project.folder, 'a.csv'), '--sites', '--json')).stdout)
      .training;
  }

  it("reads a site's folder as the site does", async () => {
    const files = {
      'v/year=1/part-0.parquet': fixture('parquet/frame.parquet'),
      'test.csv': 'icd,dose,label\n1,2,ill',
    };
    const folder = folderWith({ ...files, 'policy.yaml': '' });
    const { stdout, stderr } = await new TrainerProject({ trainer: undefined }).orrery(
      'data',
      'show',
      folder,
      '--sites',
      '--json',
    );
    const { format, columns } = JSON.parse(stdout).training.sites;
    expect([format, columns.region, columns.patient]).toEqual(['parquet', ['EU', 'NA'], undefined]);
    expect(stderr).toMatch(/^For training: 1 file in "v\/year=1\/"\.\nFor testing: "test.csv"\.\n"seen"/u);
  });

  it.each(['visits.csv', 'wards.csv'])('takes the table with most rows, and not %s', async (name) => {
    const folder = folderWith({ 'visits.parquet': fixture('parquet/frame.parquet'), [name]: 'ward,beds\na,1\nb,2' });
    const project = new TrainerProject({ trainer: undefined });
    const { stdout, stderr } = await project.orrery('data', 'show', folder, '--sites', '--json');
    expect(JSON.parse(stdout).training.sites).toMatchObject({ format: 'parquet', columns: { region: ['EU', 'NA'] } });
    expect(stderr).toMatch(new RegExp(`Not read, .*"${name}"`, 'u'));
  });

  it('drafts the deviation of the values that are there', async () => {
    const rows = range(400).map((row) => `${row % 4 < 2 ? '' : 90 + 20 * (row % 2)},${row % 3},${row % 5}`);
    const path = join(folderWith({ 'a.csv': ['dose,x,label', ...rows].join('\n') }), 'a.csv');
    const { stdout } = await new TrainerProject({ trainer: undefined }).orrery(
      'data',
      'show',
      path,
      '--sites',
      '--json',
    );
    expect(JSON.parse(stdout).training.sites.columns.dose.deviation).toBeCloseTo(10, 0);
  });

  it('leaves ids out, and fills gaps however few they are', async () => {
    const [none, few, many] = [await draftOf(0), await draftOf(1), await draftOf(24)];
    expect([none.missing, few.missing, many.missing]).toEqual([undefined, 'fill', 'fill']);
    expect(none.sites.columns).toEqual({ lipid: expect.anything(), ward: ['a', 'b'] });
    expect(many.sites.columns).toEqual({ lipid: expect.anything(), ward: { categories: ['a', 'b'], fill: 'b' } });
  });
});

describe('data predict', () => {
  /** Predicts 10 + 3 · (x − 1) / 2 from one column. */
  async function predict(
    column: string,
    table: string | Uint8Array | Parameters<typeof folderWith>[0],
    more: { fill?: number; flags?: string[]; mean?: number; model?: string; version?: string; ticks?: number } = {},
  ): Promise<{ lines: string[]; said: string }> {
    const { fill, flags = [], mean = 1, model = 'softmax', version, ticks } = more;
    const encoding: Encoding = {
      kind: 'columns',
      shape: [1, 1, 1],
      columns: [{ column, kind: 'number', texts: [], ...(fill !== undefined && { fill }) }],
      label: 'y',
      predicts: 'numbers',
      outputs: ['y'],
      features: { means: [mean], deviations: [2] },
      targets: { means: [10], deviations: [3] },
      ...(ticks && { durations: [{ column, ticksPerSecond: ticks }] }),
    };
    const tensors = [
      { name: 'layer1.bias', shape: [1], values: Float32Array.of(0) },
      { name: 'layer1.weight', shape: [1, 1], values: Float32Array.of(1) },
    ];
    const project = new TrainerProject({ trainer: undefined });
    const marks = {
      'orrery.encoding': JSON.stringify(encoding),
      'orrery.model': model,
      ...(version && { 'orrery.version': version }),
    };
    const modelPath = join(folderWith({ model: writeSafetensors(tensors, marks) }), 'model');
    const isFile = typeof table === 'string' || table instanceof Uint8Array;
    const tablePath = isFile ? join(folderWith({ a: table }), 'a') : folderWith(table);
    const { stdout, stderr } = await project.orrery('data', 'predict', modelPath, tablePath, ...flags);
    return { lines: stdout.split('\n').slice(0, -1), said: stderr };
  }

  describe('of ages, with a model that learned 50 ± 2 years', () => {
    const tableOf = (ages: readonly number[]): string => ['n,age', ...ages.map((age) => `1,${age}`)].join('\n');
    const years = range(30).map((row) => 47 + (row % 7));
    const months = years.map((age) => 12 * age);
    const twoFiles = { 'a.csv': tableOf(range(9).flatMap(() => years)), 'b.csv': tableOf(months.slice(0, 12)) };

    it.each([
      ['months', tableOf(months), []],
      ['three rows of months', tableOf(months.slice(0, 3)), []],
      ['months, also for --encode', tableOf(months), ['--encode']],
      ['one file of months among many rows', twoFiles, []],
    ])('refuses %s before it writes a line', async (_, table, flags) => {
      const { lines, said } = await predict('age', table, { mean: 50, flags });
      expect(lines).toEqual([]);
      expect(said).toMatch(/column "age" seems to have another unit.*--same-unit "age"/u);
    });

    it.each([
      ['older patients', years.map((age) => age + 15), []],
      ['two outliers', [...years, 999, 600], []],
      ['a single row', [600], []],
      ['months that are said to be years', months, ['--same-unit', 'age']],
    ])('predicts for %s', async (_, ages, flags) => {
      const { lines } = await predict('age', tableOf(ages), { mean: 50, flags });
      expect(lines.slice(1)).toEqual(ages.map((age, row) => `a:${row + 2},${10 + (3 * (age - 50)) / 2}`));
    });
  });

  it('keeps the texts of a column, and lets no spreadsheet compute one', async () => {
    const table = '=id,x\n=2+3,1\n"a\t\tb",1\n\n"two\nlines",1\nRemark\n"a  ""b""",1\n-7,1\na\u001Bb,1\n';
    const { lines } = await predict('x', table, { flags: ['--keep', '=id'] });
    expect(lines).toEqual([
      `row,"'=id",y`,
      `a:2,"'=2+3",10`,
      'a:3,"a\t\tb",10',
      'a:5,"two',
      'lines",10',
      'a:8,"a  ""b""",10',
      'a:9,-7,10',
      'a:10,a\u001Bb,10',
    ]);
  });

  it('gives each row a line, also one with a gap', async () => {
    const table = 'Title;\nid;x\n007;3,0\n8;\n9;many\n10;5';
    const { lines, said } = await predict('x', table, { flags: ['--keep', 'id'] });
    expect(lines).toEqual(['row,id,y', 'a:3,007,13', 'a:4,8,', 'a:5,9,', 'a:6,10,16']);
    expect(said).toMatch(/missing value in 1 row, first at a:4.*\n.*no number in 1 row, first at a:5/u);
    expect((await predict('x', table, { fill: 7 })).lines).toEqual(['row,y', 'a:3,13', 'a:4,19', 'a:5,', 'a:6,16']);
    expect((await predict('x', table, { flags: ['--missing', 'refuse'] })).said).toContain(
      'a:4: column "x" has a missing',
    );
  });

  it.each([
    ['wards.csv', `ward,beds\n${'a,1\n'.repeat(20)}`],
    ['visits.csv', 'dose,label\n1,a'],
  ])("takes the largest table with the model's columns, and not %s", async (name, other) => {
    const { lines, said } = await predict('dose', {
      'visits.parquet': fixture('parquet/frame.parquet'),
      [name]: other,
    });
    expect([lines.length, said]).toEqual([13, expect.stringMatching(new RegExp(`Not read, .*"${name}"`, 'u'))]);
  });

  it('reads a single column, and guesses no decimal mark', async () => {
    expect((await predict('x', 'x\n2,5\n3')).lines).toEqual(['row,y', 'a:2,12.25', 'a:3,13']);
    expect((await predict('x', 'n;x\n1;1.001', { fill: 0 })).said).toContain('could be a fraction or thousands');
    expect((await predict('x', 'n;x\n1;1.001', { flags: ['--decimal', 'comma'] })).lines[1]).toBe('a:2,1510');
  });

  it('gives a model the codes, the index and the unit that it learned', async () => {
    const inputOf = async (column: string, mean: number): Promise<string | undefined> =>
      (
        await predict(column, fixture('parquet/frame.parquet'), { mean, flags: ['--encode', '--same-unit', column] })
      ).lines[3]
        ?.split(',')
        .at(-1);
    expect([await inputOf('icd', 1), await inputOf('patient', 1)]).toEqual(['7', '1']);
    expect([await inputOf('stay', 2e5), await inputOf('stay', 2e14)]).toEqual(['86402', '86402000000000']);
  });

  it.each([
    [{ mean: 1e9, version: '0.1.2' }, '86402'],
    [{ mean: 1e9, ticks: 1 }, '86402'],
    [{ mean: 1e9, version: '0.1.2', ticks: 1e6 }, '86402000000'],
    [{ mean: 1e10 }, '86402000'],
    [{ mean: 1e9 }, expect.stringContaining('does not tell in which unit')],
  ])('takes the unit of a duration from the model %j, and not from the rows', async (model, wanted) => {
    const { lines, said } = await predict('stay', fixture('parquet/units/ms.parquet'), {
      ...model,
      flags: ['--encode', '--same-unit', 'stay'],
    });
    expect(lines[3]?.split(',').at(-1) ?? said).toEqual(wanted);
  });

  it('copies kept cells as they are, and counts the lines that are no rows', async () => {
    const { lines, said } = await predict('x', 'id,x\nNA,1\n"1,5",1\n007,1\n,\n\n#12,1\n', { flags: ['--keep', 'id'] });
    expect(lines).toEqual(['row,id,y', 'a:2,NA,10', 'a:3,"1,5",10', 'a:4,007,10']);
    expect(said).toContain('left out: 2 lines, first at a:5');
  });

  it('refuses a model that it cannot compute, and a table without its columns', async () => {
    expect((await predict('x', 'x,z\n1,2', { model: 'process' })).said).toContain('TrainedModel');
    expect((await predict('w', 'x,z\n1,2')).said).toContain('there is no column "w", only "x", "z"');
  });

  it.each([{}, { model: { layers: ['dense 8', 'relu', 'dense 3'] } }])(
    'has the accuracy that a training with %j measured',
    async (model) => {
      const project = new TrainerProject({
        trainer: undefined,
        rounds: 12,
        rate: 0.3,
        testData: 'table.csv',
        ...model,
      });
      const at = (name: string): string => join(project.folder, name);
      const ran = await project.orrery('run', at('small.yaml'), '--no-report', '--out', at('run'));
      const { stdout } = await project.orrery(
        'data',
        'predict',
        at('run/model.safetensors'),
        at('table.csv'),
        '--keep',
        'label',
      );

      const right = stdout.split('\n').filter((line) => /^[^,]*,(\w),\1,/u.test(line));
      expect(right.length).toBeGreaterThan(45);
      expect(ran.stderr).toContain(`round 12 of 12 · accuracy ${Number((right.length / 90).toFixed(3))} `);
    },
  );
});
