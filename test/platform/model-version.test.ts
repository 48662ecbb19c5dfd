import { expect, test } from 'vitest';
import { writeSafetensors } from '../../src/ml/models/safetensors.ts';
import { addVersion, removeVersion } from '../../src/platform/model-version.ts';
import { version } from '../../src/platform/version.ts';

const tensors = [{ name: '0', shape: [2], values: Float32Array.of(1, 2) }];

test.each([0, 1, 2, 3, 4, 5, 6, 7])('only the version changes, whatever the padding (%i)', (length) => {
  const write = (marks = {}) => writeSafetensors(tensors, { ...marks, column: `größe${' '.repeat(length)}` });
  for (const file of [write(), write({ 'orrery.version': '10.0.0-rc.1' })]) {
    expect(new Uint8Array(addVersion(file))).toEqual(write({ 'orrery.version': version() }));
    expect(new Uint8Array(removeVersion(file))).toEqual(write());
  }
});

test('a file of another format, or without metadata, stays as it is', () => {
  for (const file of [Uint8Array.of(3), writeSafetensors(tensors)]) expect(addVersion(file)).toBe(file);
});
