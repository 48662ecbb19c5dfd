/** What `orrery market post` hands to the requester of a table about persons. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { readMaterial, type MaterialFlags } from '../../../../src/apps/market/cli/market/posting/material.ts';
import { decodeDataset } from '../../../../src/ml/data/dataset.ts';
import { materialIn } from '../../../../src/protocols/market/posting/material.ts';
import { idsAndNames, objections, usableRows, writeVisits } from '../../../support/learning/visits.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

function save(table: string): string {
  const file = join(temporaryFolder(), 'visits.csv');
  writeFileSync(file, table);
  return file;
}

function upload(table: string, flags: MaterialFlags = {}): Promise<Uint8Array> {
  const call = { flags: { label: ['outcome'], ...flags }, terminal: { environment: {}, words: () => {} } };
  return readMaterial(call as never, save(table), 1);
}

function expectScreened(bytes: Uint8Array): void {
  expect(Buffer.from(bytes).toString('latin1')).not.toMatch(idsAndNames);
  const material = materialIn(bytes);
  assert(material !== undefined && 'train' in material);
  const [train, tested] = [material.train, material.test].map((part) => decodeDataset(part.slice(), 'rows'));
  assert(train !== undefined && 'values' in train && tested !== undefined && 'values' in tested);
  expect(train).toMatchObject({ width: 1 });
  expect(train.persons).toBeUndefined();
  expect(train.labels.length + tested.labels.length).toBe(usableRows);
  expect(new Set(train.values).isDisjointFrom(new Set(tested.values))).toBe(true);
}

test.each(objections)('no byte depends on a person with $way, and nobody is on both sides', async (objection) => {
  const bytes = await upload(writeVisits(objection));
  expectScreened(bytes);
  expect(await upload(writeVisits(objection, 500))).toEqual(bytes);
});

const coded = { column: 'consent', yes: 'A', no: 'B' };

test('flags name the persons and the meaning of answers', async () => {
  const flags = { person: 'ref', meansYes: ['consent=A'], meansNo: ['consent=B'] };
  expectScreened(await upload(writeVisits(coded, 0, 'ref'), flags));
});

test.each([
  ['post', []],
  ['estimate', ['first-job', '--data']],
])('market %s offers the flags that its refusals name', async (verb, before) => {
  const refusalOf = async (...flags: string[]): Promise<string> => {
    const words = ['market', verb, ...before, save(writeVisits(coded)), '--label', 'outcome', ...flags];
    return (await orreryHere(words, { folder: temporaryFolder() })).stderr;
  };
  expect(await refusalOf()).toMatch(/--means-yes/u);
  expect(await refusalOf('--person', 'nobody')).toMatch(/"nobody", which --person names/u);
  expect(await refusalOf('--means-yes', 'consent=A', '--means-no', 'consent=B')).toContain('rows train the model');
});
