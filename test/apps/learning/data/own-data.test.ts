import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DatasetRefused, selectSamples } from '../../../../src/ml/data/dataset.ts';
import { findDataset } from '../../../../src/ml/data/datasets.ts';
import { samplesOfShares } from '../../../../src/ml/data/partitions.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import type { ReadingOptions } from '../../../../src/protocols/data-sets/words.ts';
import { fixture, folderWith, range, read, valuesOf, type Read } from './own-data.ts';

type Words = Partial<ReadingOptions>;
/** All samples in their order, unscaled: the data are their own test data. */
const whole = (dataset: string, words: Words = {}): Promise<Read> =>
  read({ dataset, testData: dataset, features: 'raw', ...words });
const y = [0, 1, 2, 0, 1, 2];
const forms = 'numpy:forms.npz';

describe('arrays that NumPy and safetensors wrote', () => {
  const ofKind = (name: string): number[] =>
    range(18).map((x) => ({ b: x % 2, u: x * 15, i: x - 9, f: (x - 9) / 4 })[name[0]!]!);
  const planes = range(540).map((value) => value % 251);

  it.each('b1 u1 u2 u4 u8 i1 i2 i4 i8 f2 f4 f8'.split(' '))(
    'dtype %s is read in both byte orders and both layouts',
    async (code) => {
      for (const form of ['little-C', 'little-F', 'big-C', 'big-F']) {
        expect(valuesOf((await whole('numpy:types.npz', { inputs: `${code}-${form}` })).train)).toEqual(ofKind(code));
      }
    },
  );

  const types = 'bool uint8 uint16 uint32 uint64 int8 int16 int32 int64 float16 float32 float64 float-brain'.split(' ');
  it.each(types)('a tensor of %s is read', async (inputs) => {
    expect(valuesOf((await whole('safetensors:types.safetensors', { inputs })).train)).toEqual(ofKind(inputs));
  });

  it('float16 is exact from its least to its largest value', async () => {
    expect(valuesOf((await whole(forms, { inputs: 'halves' })).train)).toEqual([
      2 ** -24,
      2 ** -14,
      65504,
      -1,
      0,
      1 + 2 ** -10,
    ]);
  });

  it.each<[string, Words]>([
    ['numpy:x.npy', { label: 'y.npy', testLabel: 'y.npy' }],
    ['numpy:table.npy', { label: 1, ignore: [5] }],
    ['numpy:table.npy', { label: 1, partition: 'column', partitionBy: 5 }],
    ...['names', 'utf8', 'hot', 'signs'].map((label): [string, Words] => [forms, { label }]),
  ])('%s with %j has the same samples', async (dataset, words) => {
    const { train, test } = await whole(dataset, words);
    for (const part of [train, test]) {
      expect([valuesOf(part), [...part.labels], part.classes]).toEqual([range(18), y, 3]);
    }
  });

  it('labels keep their numbers where some are missing', async () => {
    const { train, notes } = await whole(forms, { label: 'gaps' });
    expect([...train.labels]).toEqual(y.map((label) => 2 * label));
    expect(notes).toContain('these have no sample: "1", "3"');
  });

  it('an archive of Keras gives its own split, with channels first', async () => {
    const { train, test } = await read({ dataset: 'numpy:keras.npz' });
    expect(train).toMatchObject({ channels: 3, height: 5, width: 6, pixels: Uint8Array.from(planes.slice(0, 360)) });
    expect([valuesOf(test), [...test.labels]]).toEqual([planes.slice(360), [1, 2]]);
    for (const inputs of ['first', 'last']) expect(valuesOf((await whole(forms, { inputs })).train)).toEqual(planes);
  });

  it('images of floats have one scale a channel', async () => {
    const values = valuesOf((await whole(forms, { inputs: 'first', features: 'standardised' })).train);
    const red = values.filter((_, at) => at % 90 < 30);
    expect(red.reduce((sum, one) => sum + one, 0) / 180).toBeCloseTo(0, 5);
    expect(red.reduce((sum, one) => sum + one * one, 0) / 180).toBeCloseTo(1, 5);
    expect(red[29]! - red[0]!).toBeCloseTo(29 * (red[1]! - red[0]!), 4);
  });

  it('token ids, targets and 64-bit clients reach the shard unchanged', async () => {
    const { train } = await read({
      dataset: forms,
      testData: forms,
      inputs: 'input_ids',
      label: 'amounts',
      predict: 'numbers',
      targets: 'raw',
      partition: 'column',
      partitionBy: 'site',
    });
    expect([...train.owners!]).toEqual([2, 1, 1, 2, 0, 1]);
    expect(selectSamples(train, [5])).toEqual({
      channels: 1,
      height: 1,
      width: 3,
      classes: 2,
      vocabulary: 17_001,
      labels: Uint8Array.of(0),
      values: Float32Array.of(15_000, 16_000, 17_000),
      targets: Float32Array.of(7.5, 8),
    });
  });

  it('a folder of archives gives each client its own, and tests on all their test data', async () => {
    const folder = folderWith({ 'sites/a.npz': fixture('keras.npz'), 'sites/b.npz': fixture('keras.npz') });
    const { train, test } = await read({ dataset: 'numpy:sites', partition: 'files' }, folder);
    expect([[...train.owners!], [...test.labels]]).toEqual([
      [0, 0, 0, 0, 1, 1, 1, 1],
      [1, 2, 1, 2],
    ]);
  });

  it('samples with NaN are left out when asked', async () => {
    expect(valuesOf((await whole(forms, { inputs: 'nan', missing: 'skip' })).train)).toEqual(range(18).toSpliced(3, 3));
  });

  it.each<[Words, string]>([
    [{ inputs: 'nan' }, 'forms.npz["nan"]: sample 1 holds NaN'],
    [{ inputs: 'pixels' }, 'there is no array "pixels"; it has "x", "y"'],
    [{ inputs: 'cube' }, 'say training.channels: first or last'],
    [{ inputs: 'complex' }, 'dtype "c16"'],
    [{ inputs: 'records' }, 'named fields'],
    [{ inputs: 'empty' }, 'the shape is [0, 3]'],
    [{ inputs: 'names' }, 'the samples are texts'],
    [{ inputs: 'amounts', features: 'tokens' }, 'feature 1 of sample 0 is 0.5'],
    [{ label: 'objects' }, 'pickled Python objects'],
    [{ label: 'short' }, 'for each of the 6 samples'],
    [{ label: 'amounts' }, 'not one-hot: training.predict: numbers'],
    [{ label: 'halves' }, 'not a class: training.predict: numbers'],
    [{ label: 4 }, 'there is no column "4"'],
    [{ partition: 'files' }, 'needs a folder with several files'],
    [{ testData: 'keras.npz' }, '(uint8 [2, 5, 6, 3]) does not fit forms.npz["x"] (int64 [6, 3])'],
    [{ dataset: 'numpy:x.npy' }, 'training.label names an array, a .npy file, or a column'],
    [{ dataset: 'numpy:x.npy', label: 'y.npy', testData: 'x.npy' }, 'training.testLabel names them'],
    [{ dataset: 'safetensors:torch.pt' }, 'this is a file of torch.save'],
    [{ dataset: 'numpy:rgb.png' }, 'this is not a NumPy file'],
  ])('%j is refused: %s', async (words, message) => {
    await expect(read({ dataset: forms, ...words })).rejects.toThrow(message);
  });

  it('an archive is refused as soon as too much is unpacked', () => {
    const input = { files: new Map([['a', fixture('keras.npz')]]), gunzip: () => new Uint8Array(2 ** 30 + 1), seed: 1 };
    expect(() => findDataset('numpy:a')!.load(input)).toThrow('its arrays have more than 1 GiB');
  });

  it('an archive with a changed byte is refused or read as before, and one that is cut short is refused', () => {
    const outcome = (bytes: Uint8Array): string => {
      try {
        return JSON.stringify(
          findDataset('numpy:a')!.load({ files: new Map([['a', bytes]]), gunzip: gunzipData, seed: 1 }),
        );
      } catch (error) {
        if (error instanceof DatasetRefused) return 'refused';
        throw error;
      }
    };
    const bytes = fixture('keras.npz');
    const places = range(bytes.length).filter((at) => at % 7 === 0);
    expect(new Set(places.map((at) => outcome(bytes.with(at, bytes[at]! ^ 0x55))))).toEqual(
      new Set(['refused', outcome(bytes)]),
    );
    expect(new Set(places.map((at) => outcome(bytes.subarray(0, at))))).toEqual(new Set(['refused']));
  });
});

describe('tables', () => {
  const homes = 'size,roof,site,price\n1,flat,s10,100\n3,tile,s2,300\n1,tile,s2,100\n3,flat,s1,300\n';
  const words = {
    dataset: 'csv:a.csv',
    testData: 'b.csv',
    label: 'price',
    predict: 'numbers',
    partitionBy: 'site',
  } as const;
  const tested = (text: string, more: Words = {}): Promise<Read> =>
    read({ ...words, ...more }, folderWith({ 'a.csv': homes, 'b.csv': text }));

  it('test data are matched by the names of columns, and scaled as the training data', async () => {
    const { train, test, notes } = await tested('Price;roof;size\r\n450,0;tile;4,5\r\n;flat;1\r\n');
    expect([[...train.targets!], [...test.targets!], valuesOf(test)]).toEqual([[-1, 1, -1, 1], [2.5], [2.5, 1]]);
    expect(notes).toContain('the first is in b.csv:3');
  });

  it('files may differ in columns that nothing is learned from, and clients that look alike are pointed out', async () => {
    const folder = folderWith({
      'a.csv': 'size,note,site,price\n1,,Bad Ems,1\n3,,BadEms,3\n',
      'b.csv': 'age,size,price\n9,4,2\n',
    });
    const { test, notes } = await read(words, folder);
    expect(valuesOf(test)).toEqual([2]);
    expect(notes).toMatch(/lacks are left out: "age".*"Bad Ems" and "BadEms"/u);
  });

  it('several columns are predicted', async () => {
    const { train } = await tested(homes, { label: ['price', 'size'], targets: 'raw' });
    expect([train.width, ...train.targets!]).toEqual([1, 100, 1, 300, 3, 100, 1, 300, 3]);
  });

  it('a client stays with its worker when others are absent, and fewer workers take clients in turn', async () => {
    const { train } = await tested(homes, { partition: 'column' });
    const shares = (count: number, workers: string[]): unknown => [
      ...samplesOfShares(
        { partition: { name: 'given', workers: count }, seed: 1, workers, data: 'homes' },
        train,
      ).values(),
    ];
    expect(shares(4, ['worker-00', 'worker-01', 'worker-02', 'worker-03'])).toEqual([[3], [1, 2], [0], []]);
    expect(shares(3, ['worker-02'])).toEqual([[0]]);
    expect(shares(2, ['worker-00', 'worker-01'])).toEqual([
      [0, 3],
      [1, 2],
    ]);
  });

  it('partitions by label go by the size of the target', async () => {
    const division = {
      partition: { name: 'sorted' },
      seed: 1,
      workers: ['worker-00', 'worker-01'],
      data: 'homes',
    } as const;
    expect(new Set(samplesOfShares(division, (await tested(homes)).train).values())).toEqual(
      new Set([
        [0, 2],
        [1, 3],
      ]),
    );
  });

  it('a column names more than a thousand clients, and the drawn split leaves each a sample', async () => {
    const folder = folderWith({
      'a.csv': `x,site,label\n${range(1500)
        .map((row) => `${row % 7},${row % 1200},${row % 2}\n`)
        .join('')}`,
    });
    const { train } = await read(
      { dataset: 'csv:a.csv', partition: 'column', partitionBy: 'site', features: 'tokens' },
      folder,
    );
    expect(new Set(train.owners).size).toBe(1200);
    expect(train).toMatchObject({ width: 1, vocabulary: 7 });
  });

  it('files of one class each are numbered alike, and the test file among them is no client', async () => {
    const folder = folderWith({
      'd/c10.csv': 'x,label\n1,a\n',
      'd/c2.csv': 'label,x\nb,2\nb,3\n',
      'd/test.csv': 'x,label\n4,b\n5,c\n',
      'd/notes.md': '',
    });
    const { train, test, notes } = await read(
      { dataset: 'csv:d/', partition: 'files', testData: './d/test.csv', features: 'raw' },
      folder,
    );
    expect([valuesOf(train), [...train.labels], [...train.owners!], [...test.labels]]).toEqual([
      [1, 2, 3],
      [0, 1, 1],
      [1, 0, 0],
      [1, 2],
    ]);
    expect(notes).toMatch(/left out: "notes.md".*no training sample has: "c"/u);
  });

  it.each<[string, Words, string]>([
    ['size,price\n1,2\n', {}, 'b.csv: there is no column "roof", which a.csv has'],
    ['size,roof,price\n1,flat,2\n1,flat,dear\n', {}, 'b.csv:3: column "price" holds "dear"'],
    ['size,roof,price\nbig,flat,2\n', {}, 'b.csv:2: column "size" holds "big"'],
    [
      'size,roof,price\n1,flat,2\n',
      { predict: 'classes' },
      'its classes are "100", "300", and those of the test data "2"',
    ],
    ['size,roof,price\n1,,2\n', {}, 'values are missing in "roof" (1); the first is in b.csv:2'],
    [homes, { features: 'tokens' }, 'a.csv:2: column "roof" holds "flat"'],
  ])('test data %j with %j are refused', async (text, more, message) => {
    await expect(tested(text, more)).rejects.toThrow(message);
  });
});

describe('images that Pillow wrote', () => {
  const pillow = JSON.parse(fixture('pillow.json').toString()) as Record<string, Record<'rgb' | 'grey', string>>;
  const greys = (...folders: string[]): Record<string, Buffer> =>
    Object.fromEntries(
      folders.flatMap((folder) => range(3).map((index) => [`p/${folder}/${index}.PNG`, fixture('grey.png')])),
    );
  const dataset = 'images:p';

  it.each(['rgb', 'grey'] as const)(
    'have the pixels of Pillow as %s, within 1 of 255 after scaling',
    async (colour) => {
      const names = Object.keys(pillow).sort();
      const files = names.flatMap((name) => ['p', 'q'].map((top) => [`${top}/${name}/1.png`, fixture(name)]));
      const folder = folderWith(Object.fromEntries(files));
      const values = valuesOf((await read({ dataset, testData: 'q', imageSize: [3, 5], colour }, folder)).train);
      const expected = Buffer.from(names.map((name) => pillow[name]![colour]).join(''), 'hex');
      expect(values).toHaveLength(expected.length);
      expect(Math.max(...values.map((value, at) => Math.abs(value - expected[at]!)))).toBeLessThanOrEqual(1);
    },
  );

  it('keep a common size; stray files and links in a circle change no byte', async () => {
    const clean = await read({ dataset }, folderWith(greys('bus', 'train')));
    expect(clean).toMatchObject({ train: { channels: 1, height: 9, width: 14, classes: 2 }, notes: '' });
    const folder = folderWith({
      ...greys('train', 'bus'),
      'p/bus/._0.png': '',
      'p/bus/Thumbs.db': '',
      'p/bus/a.gif': '',
    });
    symlinkSync('..', join(folder, 'p/bus/up'));
    const { files, notes } = await read({ dataset }, folder);
    expect([files, notes]).toEqual([
      clean.files,
      'p: Anything that is not a PNG or JPEG image is left out: "bus/a.gif".',
    ]);
  });

  it('of mixed sizes and colours become 3 × 32 × 32, which is said', async () => {
    const folder = folderWith({
      ...greys('a', 'b'),
      'p/a/x.png': fixture('small.png'),
      'p/logo.png': fixture('rgb.png'),
    });
    const { train, notes } = await read({ dataset }, folder);
    expect(train).toMatchObject({ channels: 3, height: 32, width: 32 });
    expect(notes).toMatch(/scaled to 32 × 32.*left out: "logo.png"/u);
  });

  it.each<[string[], Words]>([
    [['a_train/cat', 'b_train/cat', 'a_test/cat'], {}],
    [['s1/train/cat', 's1/test/cat', 's2/train/dog'], { partition: 'files' }],
  ])('in %j are refused, because the splits would be the classes', async (folders, words) => {
    await expect(read({ dataset, ...words }, folderWith(greys(...folders)))).rejects.toThrow(
      'would be learned as classes',
    );
  });

  it('are split by the folders train and test, and divided by folders of clients', async () => {
    const folder = folderWith(greys('train/s1/dog', 'train/s2/cat', 'test/dog', 'val/cat'));
    const { train, test, notes } = await read({ dataset, partition: 'files' }, folder);
    expect([train.labels.join(''), train.owners!.join(''), test.labels.join('')]).toEqual(['111000', '000111', '111']);
    expect(notes).toContain('Folders that are left out: "val"');
  });

  it.each<[string, Uint8Array]>([
    ['cut short', fixture('rgb.png').subarray(0, -60)],
    ['cut short', fixture('rgb.jpg').subarray(0, -30)],
    ['CMYK', fixture('cmyk.jpg')],
    ['neither a PNG nor a JPEG', fixture('x.npy')],
    ['more than 64000000 pixels', fixture('rgb.png').with(16, 1)],
  ])('that cannot be decoded are named (%s), or left out when asked', async (why, bytes) => {
    const folder = folderWith({ ...greys('a', 'b'), 'p/a/bad.jpg': bytes, 'p/b/good.jpg': fixture('grey.jpg') });
    await expect(read({ dataset }, folder)).rejects.toThrow(new RegExp(`^p/a/bad.jpg: .*${why}`, 'u'));
    const { train, test } = await read({ dataset, missing: 'skip' }, folder);
    expect(train.labels.length + test.labels.length).toBe(7);
  });

  it('are read from their stored copy, unless it is damaged', async () => {
    const { files, train } = await read({ dataset }, folderWith(greys('a', 'b')));
    const [name, bytes] = [...files][0]!;
    expect((await read({ dataset }, folderWith({ [name]: bytes }))).train).toEqual(train);
    await expect(read({ dataset }, folderWith({ [name]: bytes.subarray(0, -1) }))).rejects.toThrow(
      'stored copy of a folder is damaged',
    );
  });
});
