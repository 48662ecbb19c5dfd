import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { groupRowsByPerson, stratified } from '../../../src/ml/data/splits.ts';

const labelled = fc
  .array(fc.integer({ min: 0, max: 4 }), { minLength: 1, maxLength: 200 })
  .map((labels) => Uint8Array.from(labels));

test('a fifth of each class is for testing, whatever the order, and no class of two samples is missing from a part', async () => {
  await fc.assert(
    fc.property(labelled, fc.nat(), (labels, seed) => {
      const { train, test: tested } = stratified(labels, 5, seed);
      expect([...train, ...tested].sort((a, b) => a - b)).toEqual([...labels.keys()]);
      for (let label = 0; label < 5; label += 1) {
        const whole = labels.filter((one) => one === label).length;
        const part = tested.filter((sample) => labels[sample] === label).length;
        expect(part).toBe(whole < 2 ? 0 : Math.max(1, Math.round(whole / 5)));
        expect(part).toBeLessThan(Math.max(1, whole));
      }
    }),
  );
});

test('the seed decides who is tested, and the same seed decides the same', () => {
  const labels = Uint8Array.from({ length: 100 }, (_, sample) => sample % 2);
  expect(stratified(labels, 2, 1)).toEqual(stratified(labels, 2, 1));
  expect(stratified(labels, 2, 1)).not.toEqual(stratified(labels, 2, 2));
});

test('rows are grouped in the order of the persons, whatever their numbers', async () => {
  const person = fc.oneof(fc.nat(40), fc.constant(2 ** 32 - 1));
  await fc.assert(
    fc.property(fc.array(person, { maxLength: 40 }), (persons) => {
      const groups = Map.groupBy(persons.keys(), (row) => persons[row]);
      expect(groupRowsByPerson(Uint32Array.from(persons))).toEqual([...groups.values()]);
    }),
  );
});
