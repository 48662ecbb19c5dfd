/** What data leases left (stored/data-leases): blocks, a requester's records, and two folders of `market model`. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  allHeld,
  firstLeasingState,
  reportOfLease,
  restoreLeases,
  type LeasingState,
} from '../../src/actors/market/leasing/state.ts';
import { decode, type ValueMap } from '../../src/kernel/codec.ts';
import type { Block } from '../../src/protocols/chain/ledger/blocks.ts';
import { executeBlock } from '../../src/protocols/chain/ledger/execution.ts';
import { withHash } from '../../src/protocols/personal-data/documents.ts';
import { TestChain } from '../protocols/chain/ledger/test-chain.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const stored = join(import.meta.dirname, 'stored', 'data-leases');
const decoded = (file: string) => decode(new Uint8Array(readFileSync(join(stored, file))));

test('the stored blocks of data leases lead to the states that their headers name', () => {
  const chain = decoded('blocks.cbor') as { ledger: object; blocks: Block[] };
  let { ledger } = new TestChain(chain.ledger);
  const ends = chain.blocks.flatMap((block) => {
    const executed = executeBlock(ledger, block);
    if ('refusal' in executed) throw new Error(`block ${block.header.height} is refused: ${executed.refusal}`);
    ledger = executed;
    return executed.events.filter(({ kind }) => kind === 'data-lease-ended').map(({ data }) => data['status']);
  });
  expect(ends).toEqual(['settled', 'refused', 'stopped', 'cancelled', 'expired']);
});

test("a requester's stored records give its leases", () => {
  const own = {
    state: firstLeasingState,
    set: (changes: Partial<LeasingState>): void => void (own.state = { ...own.state, ...changes }),
  };
  restoreLeases(own, decoded('records.cbor') as ValueMap);
  expect(allHeld(own.state).map(({ kept }) => reportOfLease(kept))).toMatchObject([
    { status: 'refused', reason: 'unknownModel', modelRound: null },
    { status: 'settled', spent: 200_000, modelRound: 2 },
    { status: 'cancelled', reason: 'byRequester' },
  ]);
});

const long = { ago: '2001-01-01T00:00:00Z', after: '2080-01-01T00:00:00Z' };

type Change = (folder: string) => void;

const editing =
  (file: string, edit: (text: string) => string): Change =>
  (folder) =>
    writeFileSync(join(folder, file), edit(readFileSync(join(folder, file), 'latin1')), 'latin1');

const replacing = (file: string, old: string | RegExp, text: string): Change =>
  editing(file, (all) => all.replace(old, text));

/** Leaves one consent, with these fields and a hash that fits them. */
const consentWith = (fields: object): Change =>
  editing('consents.jsonl', (text) => JSON.stringify(withHash({ ...JSON.parse(text.split('\n')[0]!), ...fields })));

const listingForged: Change = (folder) => {
  consentWith({ subject: 'eve' })(folder);
  const { hash } = JSON.parse(readFileSync(join(folder, 'consents.jsonl'), 'utf8'));
  replacing('first/consents.txt', /^\w+/u, hash)(folder);
};

const takingSecond =
  (...files: string[]): Change =>
  (folder) => {
    for (const file of files) cpSync(join(folder, 'second', file), join(folder, 'first', file));
  };

const rehashedArtifact: Change = (folder) => {
  const file = join(folder, 'first/artifact.json');
  writeFileSync(file, JSON.stringify(withHash({ ...JSON.parse(readFileSync(file, 'utf8')), createdAt: long.ago })));
};

function verifyAfter(change: Change) {
  const words = 'first --checkpoint genesis.json --consent consents.jsonl';
  const folder = temporaryFolder();
  cpSync(stored, folder, { recursive: true });
  change(folder);
  return orreryHere(['privacy', 'verify', ...words.split(' ')], { folder });
}

test('privacy verify passes a lease whose model is not private only if a flag allows that', async () => {
  const verify = (...flags: string[]) =>
    orreryHere(['privacy', 'verify', 'second', '--checkpoint', 'genesis.json', ...flags], { folder: stored });
  expect(await verify()).toMatchObject({ exitCode: 20, stderr: expect.stringContaining('--allow-not-private') });
  expect(await verify('--allow-not-private')).toMatchObject({ exitCode: 0 });
});

test.each<[string, Change, string]>([
  ['as it was written', () => undefined, 'has all of them'],
  ['with the line ends of Windows', replacing('first/consents.txt', /\n/gu, '\r\n'), 'has all of them'],
  ['with one consent, which was revoked later', consentWith({ revocation: { at: long.after } }), 'has 1 of them'],
])('privacy verify follows a stored lease %s', async (_, change, words) => {
  const { exitCode, stdout } = await verifyAfter(change);
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/Proved:.*model → artifact.*artifact → lease.*round 2 of 2.*lease → consent.*Trusted:/su);
  expect(stdout).toContain(words);
});

test.each<[string, Change, string]>([
  ['a changed model', editing('first/model.safetensors', (text) => `${text.slice(0, -4)}abcd`), 'is not the model of'],
  ["another lease's artifact", takingSecond('artifact.json', 'model.safetensors'), 'the artifact is of another lease'],
  ['an artifact that was changed and hashed again', rehashedArtifact, 'the hash of another artifact'],
  ['other terms', takingSecond('terms.json'), 'the terms are not those of the lease'],
  ['a shorter list of consents', replacing('first/consents.txt', /.*\n/u, ''), 'the list of consents is not'],
  ['a changed lease', replacing('first/lease.json', 'triage', 'advertising'), 'does not have that entry'],
  ['other validators', replacing('genesis.json', /"key": "..../u, '"key": "0000'), 'did not sign the handover'],
  ['an edited consent', replacing('consents.jsonl', '2090', '2099'), 'does not match its hash'],
  ['a forged consent', consentWith({ subject: 'eve' }), 'is not among the consents'],
  [
    'a consent that was extended and hashed again',
    consentWith({ retention: { from: long.ago, until: long.after } }),
    'is not among the consents',
  ],
  ['a forged consent that was put on the list', listingForged, 'the list of consents is not'],
  ['an expired consent', consentWith({ retention: { from: long.ago, until: long.ago } }), 'the retention has ended'],
  ['a consent that was revoked before', consentWith({ revocation: { at: long.ago } }), 'the consent was revoked'],
  ['a consent to another purpose', consentWith({ purpose: 'billing' }), 'for another purpose'],
])('privacy verify refuses %s', async (_, change, words) => {
  expect(await verifyAfter(change)).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(words) });
});

test('without a checkpoint, no lease passes for verified', async () => {
  const verify = (path: string) => orreryHere(['privacy', 'verify', path], { folder: stored });
  expect(await verify('first')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--checkpoint') });
  expect((await verify('first/artifact.json')).stdout).toContain('Its lease was not checked');
});
