/** Which folders of images are trained on, and what becomes of an image's pixels. */
import { describe, expect, it } from 'vitest';
import { levelsOf, planesOf, upright, writeChannels } from '../../../../src/ml/data/images/pixel-planes.ts';
import { refuseSplitsAsClasses, splitFolders } from '../../../../src/ml/data/images/split-folders.ts';

const greyImage = (values: number[], width: number) => ({
  data: Uint8ClampedArray.from(values.flatMap((value) => [value, value, value, 255])),
  height: values.length / width,
  width,
});

describe('the pixels of an image', () => {
  // The stored rows are 123 and 456. EXIF says on which side the first row and the first column are shown.
  it.each([
    [1, '123456', 3],
    [2, '321654', 3],
    [3, '654321', 3],
    [4, '456123', 3],
    [5, '142536', 2],
    [6, '415263', 2],
    [7, '635241', 2],
    [8, '362514', 2],
  ])('under orientation %i are shown as %s', (orientation, shown, width) => {
    expect(upright(greyImage([1, 2, 3, 4, 5, 6], 3), orientation)).toEqual(greyImage([...shown].map(Number), width));
  });

  it.each([
    ['grey', [9, 9, 9, 255], [9]],
    ['with more blue', [9, 9, 10, 255], [9, 9, 10]],
    ['with more green', [9, 10, 9, 255], [9, 10, 9]],
    ['transparent', [1, 2, 3, 0], [255]],
    ['black with an opacity of a fifth', [0, 0, 0, 51], [204]],
  ])('that are %s give their planes on white', (_, pixel, planes) => {
    const size = { height: 1, width: 1 };
    expect([...planesOf({ ...size, data: Uint8ClampedArray.from(pixel) }, size)]).toEqual(planes);
  });

  it('are scaled by a triangle that widens with the reduction', () => {
    // Halving weighs by 1:3:3:1, without the weight that lies beyond the edge.
    expect([...planesOf(greyImage([0, 70, 140, 210], 4), { height: 1, width: 2 })]).toEqual([50, 160]);
    expect([...planesOf(greyImage([0, 100], 1), { height: 4, width: 1 })]).toEqual([0, 25, 75, 100]);
  });

  it('keep their brightness between 8 and 16 bits', () => {
    const size = { height: 1, width: 1 };
    const planes = planesOf({ ...size, data: Uint16Array.of(0x1234, 0x1234, 0x1234, 0xffff) }, size);
    expect([...planes]).toEqual([0x34, 0x12]);
    expect([...levelsOf(planes, 16, 16), ...levelsOf(planes, 16, 8)]).toEqual([0x1234, 0x12]);
    expect([...levelsOf(Uint8Array.of(255), 8, 16), ...levelsOf(Uint8Array.of(255), 8, 8)]).toEqual([0xffff, 255]);
  });

  it.each([
    [[1, 2], 3, [1, 2, 1, 2, 1, 2]],
    [[1, 2, 3, 4, 5, 6], 3, [1, 2, 3, 4, 5, 6]],
    [[255, 0, 0, 255, 0, 100], 1, [76, 161]],
  ])('in the planes %j are written as %i channels', (planes, channels, values) => {
    const into = new Float64Array(2 * channels);
    writeChannels(Uint8Array.from(planes), 2, channels, into);
    expect([...into]).toEqual(values);
  });
});

describe('the folders of images', () => {
  const folderOf = (path: string, names: string) => ({
    path,
    entries: names.split(' ').map((name) => ({ name: `${name}/1.png`, bytes: new Uint8Array() })),
  });

  it.each([
    ['cat dog', 'd', undefined],
    ['pets/cat pets/dog', 'd/pets', undefined],
    ['bus train test_tube', 'd', undefined],
    ['val/cat train/cat train/dog test/cat', 'd/train', 'd/test'],
    ['train/cat train/dog test val/cat', 'd/train', 'd/val'],
    ['train/cat train/dog test/unknown val/cat', 'd/train', 'd/val'],
    ['train/cat train/dog pred', 'd/train', undefined],
    ['train_extra/cat train/cat train/dog test/cat', 'd/train', 'd/test'],
    ['train_a/cat train_b/cat test/cat', 'd', undefined],
    ['a_train/a_train/cat a_train/a_train/dog a_test/a_test/cat', 'd/a_train/a_train', 'd/a_test/a_test'],
  ])('%s train on %s and test on %s', (names, trained, tested) => {
    const { train, test } = splitFolders(folderOf('d', names), undefined, false, []);
    expect([train.path, test?.path]).toEqual([trained, tested]);
  });

  it('keep apart folders whose names begin alike, and prefer the test data that the user names', () => {
    const data = folderOf('d', 'train/cat train/dog train2/cow test/cat');
    const { train, test } = splitFolders(data, folderOf('own', 'cat'), false, []);
    expect(train).toEqual(folderOf('d/train', 'cat dog'));
    expect(test.path).toBe('own');
  });

  it('keep the folder of a single client', () => {
    expect(splitFolders(folderOf('d', 'site/cat site/dog'), undefined, true, []).train.path).toBe('d');
  });

  it('are refused as classes only if all are splits, for training and for testing', () => {
    expect(() => refuseSplitsAsClasses('d', ['train', 'val'], false)).toThrow('would be learned as classes');
    expect(() => refuseSplitsAsClasses('d', ['train', 'test', 'bus'], false)).not.toThrow();
    expect(() => refuseSplitsAsClasses('d', ['test', 'valid'], false)).not.toThrow();
  });
});
