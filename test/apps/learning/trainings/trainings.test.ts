import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { trainingQueue } from '../../../../src/actors/learning/queue/queue.ts';
import { LastingLinks } from '../../../../src/apps/learning/trainings/lasting-links.ts';
import { receiveFile } from '../../../../src/apps/learning/trainings/pieces.ts';
import { readDeclines, readList } from '../../../../src/apps/learning/trainings/queue-records.ts';
import { signingWithin, withinTraining } from '../../../../src/apps/learning/trainings/training-fence.ts';
import { TrainingFiles } from '../../../../src/apps/learning/trainings/training-files.ts';
import { signRoster, signDocument } from '../../../../src/authoring/protocols/roster/signed-roster.ts';
import type { SignerPort } from '../../../../src/host/ports.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { replaceFile } from '../../../../src/platform/whole-file.ts';
import {
  documentOfList,
  currentTrainingNumberOf,
  type TrainingEntry,
} from '../../../../src/protocols/learning/queue/list.ts';
import { whyCannotBegin } from '../../../../src/protocols/learning/queue/rules.ts';
import { filePieceBytes } from '../../../../src/protocols/learning/training-operations.ts';
import { answering, keyOf, signerOf, startSteward } from '../../../support/live/steward.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const listIn = (folder: string) => readList(folder, keyOf(1));

const rosterOf = (ids: readonly string[]) =>
  signRoster(signerOf(1), {
    version: 1,
    registrar: 'client-00',
    roles: {},
    nodes: ['client-00', ...ids].map((id, index) => ({ id, publicKey: keyOf(index + 1) })),
  });

const stored = join(import.meta.dirname, 'format-1');

test('reads the list and the declines of format 1', () => {
  const list = listIn(stored);
  expect(list.trainings).toMatchObject([{ name: 'study', state: 'finished', round: 2 }]);
  expect(currentTrainingNumberOf(list)).toBe(2);
  expect(readDeclines(stored)).toEqual([{ number: 1, node: 'worker-02', reason: 'it has no data' }]);
});

test.each<[string, Partial<TrainingEntry>, number, string | undefined]>([
  ['a sound one', {}, 1, undefined],
  ['that of another key', {}, 2, "lacks the registrar's signature"],
  ['an ended training that runs again', { state: 'running' }, 1, 'rolls back training 1 (study)'],
  ['another training under its number', { id: 'other' }, 1, 'rolls back training 1 (study)'],
  ['a second training with its id', { number: 2 }, 1, 'gives two trainings one id'],
  ['a name that is a path', { name: '../study' }, 1, 'is damaged'],
])('judges the list of a peer: %s', async (_, change, seed, refusal) => {
  const first = listIn(stored);
  const changed = { ...first.trainings[0]!, ...change };
  const trainings = first.trainings.toSpliced(changed.number - 1, 1, changed);
  const offered = {
    format: 1,
    version: 2,
    trainings,
    signature: signDocument(signerOf(seed), documentOfList(2, trainings)),
  };
  const { ask, isOver } = answering('trainings', [offered, first]);
  const parts = { ask, extension: trainingQueue, stored: { trainings: first } };
  const { warnings, saved } = startSteward(['worker-00', 2], rosterOf(['worker-00']), parts);

  await isOver;
  expect(warnings).toEqual(refusal === undefined ? [] : [`refuses the trainings of client-00: the list ${refusal}`]);
  expect(saved['trainings']).toEqual(refusal === undefined ? offered : first);
});

test.each([
  ['"finished"', '"running"', "lacks the registrar's signature"],
  ['"format":1', '"format":2', 'has format 2'],
  ['{', '', 'is damaged'],
])('refuses a stored list in which %s has become %s', (old, changed, refusal) => {
  const folder = temporaryFolder();
  const text = readFileSync(join(stored, 'trainings.json'), 'utf8');
  writeFileSync(join(folder, 'trainings.json'), text.replace(old, changed));
  expect(() => listIn(folder)).toThrow(refusal);
});

test('connections and signatures of one training do not count in another', async () => {
  const key = signerOf(1);
  const plain: SignerPort = {
    sign: (_, bytes) => key.sign(bytes),
    verify: (_, bytes, signature) => ed25519Node.verify(signature, bytes, key.publicKey),
  };
  const bytes = Uint8Array.of(1);
  const signature = signingWithin('first', plain).sign('worker-00', bytes);
  const settings = withinTraining('first', undefined).own();
  for (const id of ['first', 'second']) {
    expect(signingWithin(id, plain).verify('worker-00', bytes, signature)).toBe(id === 'first');
    expect(await withinTraining(id, undefined).accepts('worker-00', settings)).toBe(id === 'first');
    expect(await withinTraining(id, undefined).accepts('worker-00', undefined)).toBe(false);
  }
});

test('a transfer goes on where it broke, and wrong bytes get no name', async () => {
  const folder = temporaryFolder();
  const path = join(folder, 'model');
  const content = Buffer.alloc(filePieceBytes + 5, 'weights');
  const file = { name: 'model', sha256: hash('sha256', content), bytes: content.length };
  const only = (wanted: number) => async (offset: number) =>
    offset === wanted ? content.subarray(offset, offset + filePieceBytes) : undefined;
  expect(await receiveFile(path, file, only(0))).toBe(false);
  expect(await receiveFile(path, file, async () => new Uint8Array(5))).toBe(false);
  expect(readdirSync(folder)).toEqual([]);
  await receiveFile(path, file, only(0));
  expect(existsSync(path)).toBe(false);
  expect(await receiveFile(path, file, only(filePieceBytes))).toBe(true);
  expect(readFileSync(path).equals(content)).toBe(true);
});

test('a list can neither read nor place other files beside a model', async () => {
  const files = new TrainingFiles(temporaryFolder(), ['model', 'metrics']);
  const listed = ['model', 'metrics', 'predict.py'].map((name) => ({ name, sha256: hash('sha256', 'ours'), bytes: 4 }));
  const training = { ...listIn(stored).trainings[0]!, files: listed };
  for (const file of await files.listMissingResults(training, false)) {
    await receiveFile(files.vacateStagedPath(1, file), file, async () => Buffer.from('ours'));
  }
  files.releaseStaged(training);
  const folder = files.modelFolder(training);
  expect(readdirSync(folder)).toEqual(['metrics', 'model']);
  const served = () => Promise.all(listed.map(async ({ name }) => (await files.pieceOf(training, name, 0))?.length));
  writeFileSync(join(folder, 'predict.py'), 'ours');
  expect(await served()).toEqual([4, 4, undefined]);
  replaceFile(join(folder, 'metrics'), 'mine');
  expect(await served()).toEqual([4, undefined, undefined]);
});

test.each([
  [1, undefined],
  [2, 'too many of its aggregators were removed: submit it again'],
])('a queued training that has lost %i of its 3 aggregators fails with %s', (replaced, failure) => {
  const committeeFrom = (first: number): string[] => [0, 1, 2].map((index) => `aggregator-0${first + index}`);
  expect(whyCannotBegin(committeeFrom(0), [], rosterOf(committeeFrom(replaced)))).toBe(failure);
});

test('a connection that comes back at once is no news, and a lasting loss is logged once', async () => {
  const lines: string[] = [];
  const links = new LastingLinks({ say: (level, line) => void (level === 'info' && lines.push(line)) }, 0);
  for (const peer of ['a', 'b']) links.up(peer, `${peer} up`);
  for (const peer of ['a', 'b', 'b']) links.down(peer, `${peer} down`);
  links.up('a', 'a back');
  await expect.poll(() => lines.length, patiently).toBeGreaterThan(2);
  links.up('b', 'b back');
  expect(lines).toEqual(['a up', 'b up', 'b down, 0 s ago', 'b back']);
});
