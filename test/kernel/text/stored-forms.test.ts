/** A form gives back the values that it was filled with, and the forms of stored files keep their wording. */
import { expect, test } from 'vitest';
import { fillForm, readForm } from '../../../src/kernel/text/stored-forms.ts';
import { findVersion, type Artifact } from '../../../src/protocols/learning/private-training/artifact.ts';
import { modelForms } from '../../../src/protocols/learning/training/provenance.ts';

test.for([
  [modelForms.mlp, ['32'], 'mlp with 32 hidden units'],
  [modelForms.layers, ['linear(8), relu', 'mse'], 'layers (linear(8), relu) with the loss mse'],
] as const)('%s is written and read as in stored files', ([form, values, sentence]) => {
  expect(fillForm(form, ...values)).toBe(sentence);
  expect(readForm(form, sentence)).toEqual(values);
  expect(readForm(form, `no ${sentence}`)).toBeUndefined();
});

test.for([
  ['Orrery 0.2.0, which wrote this artifact, accounts correctly', '0.2.0'],
  ['Orrery or another program, which wrote this artifact, accounts correctly', undefined],
  ['the aggregators do not collude', undefined],
] as const)('the assumption "%s" names the version %s', ([assumption, version]) => {
  expect(findVersion({ guarantees: [{ assumes: [assumption] }] } as unknown as Artifact)).toBe(version);
});
