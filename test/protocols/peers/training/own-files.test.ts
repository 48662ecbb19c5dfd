/** What a scenario of peers makes of the user's table and bundle before it runs. */

import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import type { PrepareInput } from '../../../../src/authoring/protocols/define.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { peerWorkSection as section } from '../../../../src/protocols/peers/training/options.ts';
import { plantsTable, tarOf } from '../../../support/networks/bundles.ts';

const text = (content: string): Uint8Array => new TextEncoder().encode(content);
const files = new Map([
  ['plants.csv', text(plantsTable)],
  ['gaps.csv', text(`${plantsTable}\n1,,fern`)],
  ['large.csv', new Uint8Array(8 * 1024 * 1024 + 1)],
  ['code.tar', tarOf({ 'train.py': '', 'svm.ts': '' })],
]);
const indices = { peer: [0, 1, 2] };
const bundle = { tar: 'code.tar', trainer: 'python3 train.py', installedBy: 'all' };

const decode = (words: object) => Schema.decodeUnknownSync(section.schema)({ rounds: 1, ...words }) as ValueMap;

function prepare(words: object): ValueMap {
  const store = new BlobStore(sha256Node);
  const input = { files, indices, counts: { peer: 3 }, write: (bytes: Uint8Array) => store.put(bytes) };
  return section.prepare!(decode(words), input as unknown as PrepareInput);
}

test('only the first peer gets the table and the archive', () => {
  const words = { csv: 'plants.csv', model: 'trainer', bundle };
  expect(prepare(words)).toMatchObject({
    bundle: { entry: { trainer: 'python3 train.py' }, installedBy: ['peer-00', 'peer-01', 'peer-02'] },
  });
  expect(prepare(words)['ofNodes']).toEqual({ 'peer-00': { table: expect.anything(), archive: expect.anything() } });
  expect(section.filesOfNode!(decode(words), 'peer-00', indices)).toEqual(['plants.csv', 'code.tar']);
  expect(section.filesOfNode!(decode(words), 'peer-01', indices)).toEqual(['code.tar']);
});

test.each([
  [{ csv: 'plants.csv', label: 'genus' }, /^plants\.csv.*genus/u],
  [{ csv: 'gaps.csv', missing: 'refuse' }, /peerWork\.missing: skip/u],
  [{ csv: 'large.csv' }, /the limit is 8388608/u],
  [{ bundle: { ...bundle, tar: 'plants.csv' } }, /^plants\.csv: .*not a complete, uncompressed tar/u],
  [{ bundle: { ...bundle, model: 'svm.ts' } }, /give either/u],
  [{ bundle: { tar: 'code.tar', model: 'other.ts', installedBy: [] } }, /has no file other\.ts, but svm\.ts/u],
  [{ bundle: { tar: 'code.tar', model: 'svm.ts', installedBy: [] }, models: { svm: 'svm.ts' } }, /has this name/u],
  [{ bundle: { ...bundle, installedBy: ['peer-3'] } }, /has no peer-3/u],
  [{ bundle: { ...bundle, installedBy: ['peer-01'] }, model: 'trainer' }, /peer-00 coordinates/u],
  [{ bundle, trainer: 'python3 other.py' }, /either trainer or bundle/u],
  [{ bundle, model: 'svm' }, /do not have this model/u],
])('%j is refused', (words, why) => {
  expect(() => prepare(words)).toThrow(why);
});

test('the user is told how the table is read, and of a bundle that is not trained', () => {
  const notesOf = (words: object) => section.notesOnFiles!(decode(words), { files, indices, gunzip: (bytes) => bytes });
  const onLabel = notesOf({ csv: 'plants.csv' }).filter((note) => note.includes('"species"'));
  expect(onLabel).toEqual(['The column "species" is what is learned.']);
  expect(notesOf({ csv: 'plants.csv', label: 'genus' })).toEqual([]);
  expect(section.advise!(decode({ bundle }), {})).toEqual([expect.stringContaining('set peerWork.model to trainer')]);
  expect(section.advise!(decode({ bundle, model: 'trainer' }), {})).toEqual([]);
});

test('the program for which a stored run asks permission names the archive and the command', () => {
  expect(section.program!(decode({ bundle }))).toMatchObject({
    command: 'python3 train.py in code.tar',
    isPacked: true,
  });
});
