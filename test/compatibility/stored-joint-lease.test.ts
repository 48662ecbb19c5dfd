/**
 * What joint leases left (stored/joint-lease): a requester's records, and a folder of `market model` with eight rounds
 * of three owners, the last of which left after two.
 */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ChainStep } from '../../src/actors/chain/client/step.ts';
import { reportOfJoint } from '../../src/actors/market/leasing/joint-reports.ts';
import { allJoints, restoreJoints } from '../../src/actors/market/leasing/joint-state.ts';
import { firstLeasingState, restoreLeases, type LeasingState } from '../../src/actors/market/leasing/state.ts';
import { decode, type ValueMap } from '../../src/kernel/codec.ts';
import { withHash } from '../../src/protocols/personal-data/documents.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const stored = join(import.meta.dirname, 'stored', 'joint-lease');

test("a requester's stored records give its joint lease", () => {
  const records = decode(new Uint8Array(readFileSync(join(stored, 'records.cbor')))) as ValueMap;
  const own = {
    state: firstLeasingState,
    set: (changes: Partial<LeasingState>): void => void (own.state = { ...own.state, ...changes }),
  };
  restoreLeases(own, records);
  restoreJoints({ observe: () => undefined } as unknown as ChainStep, own, records);

  const members = [{ merged: 3 }, { merged: 3 }, { name: 'south@owner-02', merged: 1, leftBecause: 'consentRevoked' }];
  const reports = allJoints(own.state).map(({ joint }) => reportOfJoint(own.state, joint));
  expect(reports).toMatchObject([{ status: 'settled', spent: 560, members }]);
});

/** `at` gives the path of a file of the model's folder. */
type Change = (at: (name: string) => string) => void;

const editing =
  (name: string, edit: (text: string) => string): Change =>
  (at) =>
    writeFileSync(at(name), edit(readFileSync(at(name), 'latin1')), 'latin1');
const altering = (name: string): Change => editing(name, (text) => `${text.slice(0, -4)}abc?`);
const copying =
  (from: string, to: string): Change =>
  (at) =>
    cpSync(at(from), at(to), { recursive: true });
const removing =
  (name: string): Change =>
  (at) =>
    rmSync(at(name), { recursive: true });
const swapping =
  (a: string, b: string): Change =>
  (at) => {
    renameSync(at(a), at('aside'));
    renameSync(at(b), at(a));
    renameSync(at('aside'), at(b));
  };
const consentWith = (fields: object): Change =>
  editing('../consents.jsonl', (text) => JSON.stringify(withHash({ ...JSON.parse(text.split('\n')[2]!), ...fields })));

function runAfter(change: Change, line = 'privacy verify fruit --checkpoint genesis.json --consent consents.jsonl') {
  const folder = temporaryFolder();
  cpSync(stored, folder, { recursive: true });
  change((name) => join(folder, 'fruit', name));
  return orreryHere(line.split(' '), { folder });
}

test('privacy verify follows the stored model to every lease, and states the ε of a person at all owners', async () => {
  const { exitCode, stdout } = await runAfter(() => undefined);
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/ε ≤ 3\.99\d .* in one of these products\.\nε ≤ 6\.0\d+ .* in all 3\./u);
  expect(stdout).toMatch(/south@\S+ +2 rounds on 240 rows.*stopped \(consentRevoked\), and had paid 100/u);
  expect(stdout.match(/has 1 of them/gu)).toHaveLength(3);
});

test("privacy verify of one owner's folder says that the other leases are not checked", async () => {
  const { exitCode, stdout } = await runAfter(
    () => undefined,
    'privacy verify fruit/lease-1 --checkpoint genesis.json',
  );
  expect(exitCode).toBe(0);
  expect(stdout).toContain('Not checked:\n  The other leases and consents of joint lease');
});

test.each<[string, Change, string]>([
  ['an altered model', altering('model.safetensors'), 'is not the merge'],
  ["one owner's model as the result", copying('lease-1/model.safetensors', 'model.safetensors'), 'is not the merge'],
  ['an altered last part', altering('lease-2/model.safetensors'), 'is not the model of'],
  ['an altered part of the owner that left', altering('lease-3/round-1.safetensors'), 'delivered in round 1'],
  ['a dropped part', removing('lease-1/round-4.safetensors'), 'round-4.safetensors'],
  ['a dropped folder', removing('lease-3'), 'lease-3'],
  ['a dropped owner', editing('joint.json', (text) => text.replace('3', '2')), 'did not begin from the merge'],
  ['swapped rounds', swapping('lease-1/round-2.safetensors', 'lease-1/round-3.safetensors'), 'delivered in round 3'],
  ['swapped parts', swapping('lease-1/round-5.safetensors', 'lease-2/round-5.safetensors'), 'delivered in round 5'],
  ['swapped consents', swapping('lease-1/consents.txt', 'lease-3/consents.txt'), 'the list of consents is not'],
  ['an owner counted twice', copying('lease-1', 'lease-2'), 'repeats a product'],
  ['a later format', editing('joint.json', (text) => text.replace('1', '2')), 'of a later Orrery'],
  ['a forged consent', consentWith({ subject: 'eve' }), 'not among the consents of any'],
  [
    'a consent revoked before its rounds',
    consentWith({ revocation: { at: '2001-01-01T00:00:00Z' } }),
    'does not cover',
  ],
])('privacy verify refuses %s', async (_, change, words) => {
  expect(await runAfter(change)).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(words) });
});

test.each(['model.safetensors', 'lease-1/model.safetensors'])(
  'a lease from %s is refused before a node is asked',
  async (file) => {
    const { exitCode, stderr } = await runAfter(() => undefined, `market lease north --start fruit/${file}`);
    expect(exitCode).toBe(20);
    expect(stderr).toMatch(/would not be private.*Nothing is leased.*--no-require-private/u);
  },
);
