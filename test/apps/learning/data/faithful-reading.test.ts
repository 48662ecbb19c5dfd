/** Data are read as they are meant, or a note says what was changed. make-image-forms.py writes the images. */
import { describe, expect, it } from 'vitest';
import { decodeImage } from '../../../../src/apps/learning/data/image-decoding.ts';
import { orientationOf } from '../../../../src/apps/learning/data/image-orientation.ts';
import { imageSamples } from '../../../../src/ml/data/images/image-samples.ts';
import { fixture, folderWith, range, read, valuesOf, type Read } from './own-data.ts';

type Form = [name: string, base64: string, width: number, rgba: number[]];
const forms: Form[] = JSON.parse(fixture('image-forms.json').toString());

describe('an image', () => {
  it.each(forms)('%s has its pixels', async (_, file, width, rgba) => {
    const image = await decodeImage(Buffer.from(file, 'base64'));
    expect(typeof image === 'string' ? image : [image.width, [...image.data]]).toEqual([width, rgba]);
  });

  it('has an orientation whichever byte is damaged', () => {
    const found = forms.slice(14, 23).flatMap(([name, file]) => {
      const bytes = Buffer.from(file, 'base64');
      return range(bytes.length).map((at) =>
        orientationOf(bytes.with(at, 0xff), name.startsWith('PNG') ? 'png' : 'jpeg'),
      );
    });
    expect(new Set(found)).toEqual(new Set([1, 6, 8]));
  });
});

describe('images of 16 bits', () => {
  const greyOf = (bits: number): { file: Buffer; values: number[] } => {
    const [, file, , rgba] = forms.find(([name]) => name === `PNG of colour type 0 and ${bits} bits, plain`)!;
    return { file: Buffer.from(file, 'base64'), values: rgba.filter((_, at) => at % 4 === 0) };
  };

  it('keep every bit beside images of 8, in their stored copy too', async () => {
    const [deep, flat] = [greyOf(16), greyOf(8)];
    const folder = folderWith({
      'p/train/a/1.png': deep.file,
      'p/train/b/1.png': flat.file,
      'p/test/a/1.png': deep.file,
    });
    const words = { dataset: 'images:p', features: 'raw' } as const;
    const { train, notes, files } = await read(words, folder);
    const expected = [...deep.values.map((value) => value / 65_535), ...flat.values.map((value) => value / 255)];
    expect(valuesOf(train)).toEqual(expected.map(Math.fround));
    expect(notes).toContain('2 of 3 images have 16 bits');
    expect((await read(words, folderWith(Object.fromEntries(files)))).train).toEqual(train);
    const mean = deep.values.reduce((sum, value) => sum + value) / 6;
    const weighted = (5 * 6 * mean + 2.5 * (deep.values[1]! + deep.values[4]!)) / 35;
    const [scaled] = valuesOf((await read({ ...words, imageSize: 1 }, folder)).train);
    expect(Math.abs(65_535 * scaled! - weighted)).toBeLessThan(1.01);
  });

  it('are reduced if they are too many for floats, unless that blanks them', () => {
    const image = {
      bytes: new Uint8Array(2 * 1_024 * 1_024),
      size: { height: 1_024, width: 1_024 },
      bits: 16,
    } as const;
    const entries = range(64).map((index) => ({ ...image, name: `${index % 2}/${index}.png` }));
    expect(() => imageSamples([{ path: 'p', entries }], {})).toThrow(/would blank.*training\.imageSize/u);
    image.bytes.fill(0xff, 0, 2);
    expect(imageSamples([{ path: 'p', entries }], {})).toMatchObject({
      kind: 'pixels',
      notes: [expect.stringContaining('reduced to 8 bits')],
    });
  });
});

it('takes no folders of clients for classes', () => {
  const image = { bytes: new Uint8Array(4), size: { height: 2, width: 2 } };
  const entries = range(8).map((index) => ({
    ...image,
    name: `site-${index % 2}/${index < 4 ? 'cat' : 'dog'}/${index}.png`,
  }));
  expect(() => imageSamples([{ path: 'p', entries }], {})).toThrow('training.partition: files');
  expect(imageSamples([{ path: 'p', entries }], { given: 'files' }).outputs).toEqual(['cat', 'dog']);
});

describe('folders of images', () => {
  const samplesIn = (folders: readonly string[]): ReturnType<typeof imageSamples> => {
    const image = { bytes: Uint8Array.of(0), size: { height: 1, width: 1 } };
    return imageSamples([{ path: 'p', entries: folders.map((folder) => ({ ...image, name: `${folder}/1.png` })) }], {});
  };

  it.each([
    ['train', 'eval'],
    ['train', 'dev'],
    ['Training', 'Hold-out'],
    ['seg_train', 'seg_test', 'seg_pred'],
    ['seg_train/seg_train', 'seg_test/seg_test', 'seg_pred/seg_pred'],
    ['training_set', 'test_set'],
    ['trainset', 'testset'],
    ['TrainImages', 'ValImages'],
    ['train2017', 'val2017', 'test2017'],
    ['xray/train', 'xray/test', 'xray/val/cat'],
    ['train', 'valid', 'test/test'],
    ['train', 'val', 'test/unknown'],
    ['train/images', 'test/images'],
    ['train_augmented', 'test'],
    ['train', 'test', 'train_extra/cat'],
  ])('%s and %s are splits', (train, test, ...others) => {
    const samples = samplesIn([`${train}/cat`, `${train}/dog`, `${test}/dog`, ...others]);
    expect(samples).toMatchObject({ outputs: ['cat', 'dog'], labels: Uint8Array.of(0, 1, 1), firstTested: 2 });
    expect(samples.notes[0]).toBe(`p/${train} is for training, and p/${test} for testing.`);
    expect(samples.notes).toHaveLength(1 + others.length);
  });

  it.each([
    ['bus/day', 'train/day'],
    ['bus', 'test_tube', 'train'],
    ['beach/a', 'test_tube/b', 'train_station/c'],
  ])('%s and %s are classes', (...folders) => {
    expect(samplesIn(folders).outputs).toEqual(folders.map((folder) => folder.split('/')[0]));
  });
});

it('negative labels, unused arrays and options without effect get notes', async () => {
  const { notes } = await read({ dataset: 'numpy:forms.npz', label: 'signs', channels: 'last', testLabel: 'y' });
  expect(notes).toContain('The label -1 is learned as class 0, and the label 0 as class 1. If a negative label marks');
  expect(notes).toMatch(/left out: "y", "names".*channels has no effect.*testLabel has no effect/u);
  const folder = folderWith({ 'a.csv': 'x,label\n3,-100\n1,0\n4,1\n1,0\n5,1\n' });
  expect((await read({ dataset: 'csv:a.csv' }, folder)).notes).toContain('The label -100 is learned as class 0');
});

describe.each(['classes', 'numbers'] as const)('a table whose labels are %s', (predict) => {
  const rows = ['north,3,m,1', 'south,1,m,2', 'north,4,m,1', 'south,1.5,m,2', 'north,5,m,2', 'south,9,m,1'];
  const table = (lines: readonly string[]): Promise<Read> =>
    read({ dataset: 'csv:a.csv', predict }, folderWith({ 'a.csv': ['region,size,unit,label', ...lines].join('\n') }));

  it.each([
    ['Total,23.5,,', 6],
    ['Total,23.5,m,9', 6],
    ['Grand Total,23.5,all,9', 6],
    ['Subtotal,8,m,4', 3],
    ['Average,3.9,all,', 6],
    ['north,23.5,m,TOTAL', 6],
    ['Summe,23.5,,', 6],
    ['east,,m,7', 2],
  ])('has the same samples and scales with the row %s', async (row, at) => {
    const [clean, { train, test, scales, notes }] = [await table(rows), await table(rows.toSpliced(at, 0, row))];
    expect([train, test, scales]).toEqual([clean.train, clean.test, clean.scales]);
    expect(notes).toContain(`line ${at + 2}`);
  });

  it('keeps a category called total', async () => {
    expect((await table([...rows, 'total,2,m,1'])).train.width).toBe(4);
  });
});
