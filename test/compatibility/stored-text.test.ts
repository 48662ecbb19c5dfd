/** The model and the result of a training on text (stored/text). test/ml/data/texts.test.ts has the bytes of its data. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeDocument } from '../../src/protocols/learning/result/file-result.ts';
import { orreryHere } from '../support/orrery-here.ts';

const folder = join(import.meta.dirname, 'stored', 'text');

test('the model file is known as one of text', async () => {
  const { stderr } = await orreryHere(['data', 'predict', 'model.safetensors', 'metrics.json'], { folder });
  expect(stderr).toContain('model.safetensors is a model of text');
});

test('the result counts texts', () => {
  const document = JSON.parse(readFileSync(join(folder, 'metrics.json'), 'utf8'));
  expect(describeDocument(document)?.sentences[0]).toContain('On 12 held-out texts: accuracy 1.000');
});
