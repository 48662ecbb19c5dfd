/** What a steward believes of the registrar's spare keys, and of a thief who has an earlier key. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { trainingQueue } from '../../../../src/actors/learning/queue/queue.ts';
import { readList } from '../../../../src/apps/learning/trainings/queue-records.ts';
import { removeMember, withEntries } from '../../../../src/authoring/protocols/roster/roster-changes.ts';
import {
  documentOfKeys,
  findRosterEntry,
  listFoundingPeers,
  signDocument,
  signedRosterText,
  signRoster,
  type RosterEntry,
  type SignedRoster,
} from '../../../../src/authoring/protocols/roster/signed-roster.ts';
import {
  addSpareKeys,
  deriveSpareKeys,
  replaceRegistrarKey,
} from '../../../../src/authoring/protocols/roster/spare-keys.ts';
import type { Signer } from '../../../../src/crypto/identity.ts';
import { fromHex } from '../../../../src/kernel/encoding/bytes.ts';
import { parseRosterText } from '../../../../src/live/service/membership/roster-store.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { documentOfList, type TrainingEntry } from '../../../../src/protocols/learning/queue/list.ts';
import { answering, keyOf, signerOf, startSteward } from '../../../support/live/steward.ts';
import { patiently } from '../../../support/patience.ts';

const recovery = new Uint8Array(32);
const stolen = signerOf(1);
const terms = { unnoticedBy: [], needsAddress: false, needsMajority: false };
const founded = signRoster(stolen, {
  version: 1,
  registrar: 'client-00',
  roles: { client: terms, worker: terms },
  nodes: ['client-00', 'worker-00', 'worker-01'].map((id, index) => ({ id, publicKey: keyOf(index + 1) })),
});
const spareKeys = deriveSpareKeys(recovery, keyOf(1), ed25519Node);
const prepared = addSpareKeys(founded, spareKeys, stolen);
const withKey = (number: number, roster: SignedRoster = prepared) =>
  replaceRegistrarKey(roster, { recovery, number }, ed25519Node);
const replaced = withKey(1).roster;
const successor = ed25519Node.signerOf(withKey(1).secret);

const ofThief = (changes: Partial<SignedRoster>, ...entries: RosterEntry[]): SignedRoster => {
  const nodes = [...prepared.nodes.filter(({ id }) => entries.every((entry) => entry.id !== id)), ...entries];
  return signRoster(stolen, { ...prepared, version: 999_999, nodes, ...changes });
};
const thiefsKeys = [keyOf(1), keyOf(9)];
const thiefsList = { keys: thiefsKeys, signature: signDocument(stolen, documentOfKeys(thiefsKeys)) };
const registrar = findRosterEntry(prepared, 'client-00')!;
const accomplice = { id: 'worker-02', publicKey: keyOf(8) };

/** The roster that `worker-00` has after these offers from `worker-01`. */
async function afterOffers(own: SignedRoster, ...offers: SignedRoster[]) {
  const { askedBy, saved, warnings } = startSteward(['worker-00', 2], own);
  for (const offer of offers) await askedBy('worker-01', 'roster', { roster: signedRosterText(offer) });
  return { roster: saved['roster'], warnings };
}

test.each<[string, SignedRoster]>([
  ["changes the registrar's spare keys", ofThief({ registrarKeys: thiefsList })],
  ['contradicts version 2', signRoster(stolen, { ...founded, version: 5_000_000 })],
  ['may not sign version 1000002', ofThief({ version: 1_000_002 })],
  ["changes the registrar's entry", ofThief({}, { ...registrar, addresses: ['/ip4/127.0.0.1/tcp/9'] })],
  ["changes the registrar's entry", ofThief({}, { ...registrar, removed: prepared.signature })],
  ["changes the registrar's entry", ofThief({ registrar: 'client-01' }, { ...registrar, id: 'client-01' })],
  ['or the roles', ofThief({ roles: { client: terms, worker: { ...terms, keepsScenario: true } } })],
  ['gives worker-02 a key of the registrar', ofThief({}, { ...accomplice, publicKey: spareKeys[0]! })],
])('a thief cannot stand in the way of the next key: %s', async (words, forged) => {
  expect(await afterOffers(prepared, forged)).toEqual({ roster: prepared, warnings: [expect.stringContaining(words)] });
});

test('spare keys count only with the signature of the first key', async () => {
  const registrarKeys = { ...thiefsList, signature: signDocument(signerOf(9), documentOfKeys(thiefsKeys)) };
  const nodes = founded.nodes.with(0, { ...registrar, publicKey: keyOf(9) });
  const forged = signRoster(signerOf(9), { ...founded, version: 1_000_001, registrarKeys, nodes });
  expect(await afterOffers(founded, forged)).toEqual({
    roster: founded,
    warnings: [expect.stringContaining('forged')],
  });
});

test('the latest key wins in every order, also at a node that has missed the spare keys', async () => {
  const latest = withKey(2).roster;
  const offers = [ofThief({}, accomplice), withEntries(replaced, [accomplice], successor), latest];
  for (const own of [founded, prepared]) {
    for (const order of ['012', '021', '102', '120', '201', '210']) {
      const { roster } = await afterOffers(own, ...Array.from(order, (index) => offers[Number(index)]!));
      expect(roster, order).toEqual(latest);
    }
  }
  expect(listFoundingPeers(latest)).toEqual(listFoundingPeers(founded));
});

test('a spare key may bring its roster, and the replaced key then gets no answer', async () => {
  const { steward, saved } = startSteward(['worker-00', 2], prepared);
  const ask = (key: string, topic: string) =>
    steward.answer({ id: 'client-00', publicKey: fromHex(key) }, topic, { roster: signedRosterText(replaced) });
  await ask(spareKeys[0]!, 'roster');
  expect(saved['roster']).toEqual(replaced);
  await expect(ask(keyOf(1), 'roster')).rejects.toThrow('gets no answer');
});

test('a member that the new roster lacks leaves', async () => {
  const own = withEntries(prepared, [accomplice], stolen);
  const { ask } = answering('roster', [{ roster: signedRosterText(replaced), signature: replaced.signature }]);
  const { orders } = startSteward(['worker-02', 8], own, { ask });
  await expect.poll(() => orders.has('roster/leave'), patiently).toBe(true);
});

test.each([
  ['a spare key, at a node that has missed those', founded, successor, true],
  ['a spare key', prepared, successor, true],
  ['the replaced key', replaced, stolen, false],
])('a removal that is signed with %s', async (_, own, signer, leaves) => {
  const { removed } = findRosterEntry(removeMember(prepared, 'worker-00', signer), 'worker-00')!;
  const { ask, isOver } = answering('roster', [{ removed: removed!, registrarKeys: prepared.registrarKeys! }]);
  const { orders } = startSteward(['worker-00', 2], own, { ask });
  await (leaves ? vi.waitUntil(() => orders.has('roster/leave'), patiently) : isOver);
  expect(orders.has('roster/leave')).toBe(leaves);
});

test('a registrar signs nothing beyond the versions of its key, and no key beyond the last', () => {
  expect(() => withEntries(ofThief({}), [accomplice], stolen)).toThrow('has signed its last version');
  expect(() => withKey(17)).toThrow('all spare keys are used');
  expect(() => withKey(1, founded)).toThrow('has no spare keys');
  expect(() => addSpareKeys(prepared, [keyOf(9)], stolen)).toThrow('another recovery key');
  expect(() => addSpareKeys(founded, [keyOf(2)], stolen)).toThrow('must differ');
});

const storedList = readList(join(import.meta.dirname, '../../../apps/learning/trainings/format-1'), keyOf(1));
const finished = storedList.trainings[0]!;
const listOf = (signer: Signer, version: number, ...trainings: TrainingEntry[]) => ({
  format: 1,
  version,
  trainings,
  signature: signDocument(signer, documentOfList(version, trainings)),
});
const thiefsTraining: TrainingEntry = { ...finished, number: 2, id: 'of-the-thief', name: 'theft' };

test.each([
  ["without the thief's training", listOf(successor, 1_000_001, finished), undefined],
  ['under the replaced key', listOf(stolen, 1_000_001, finished), "lacks the registrar's signature"],
  ['with a version of the next key', listOf(successor, 2_000_001, finished), 'may not sign'],
  ['that opens an ended training', listOf(successor, 1_000_001, { ...finished, state: 'running' }), 'stop 1 --force'],
])('after a replacement, a node judges a list of trainings %s', async (_, offered, refusal) => {
  const own = listOf(stolen, 999_999, finished, thiefsTraining);
  const { ask, isOver } = answering('trainings', [offered]);
  const parts = { ask, extension: trainingQueue, stored: { trainings: own } };
  const { warnings, saved } = startSteward(['worker-00', 2], replaced, parts);
  await isOver;
  expect(warnings).toHaveLength(refusal === undefined ? 0 : 1);
  expect(warnings.join()).toContain(refusal ?? '');
  expect(saved['trainings']).toEqual(refusal === undefined ? offered : own);
});

// The recovery key of the stored roster is all zeros, and no network has ever run with it.
test('reads the stored roster with spare keys, and derives its next key as before', () => {
  const file = join(import.meta.dirname, '../../../compatibility/stored/spare-keys/roster.json');
  const stored = parseRosterText(readFileSync(file, 'utf8')) as SignedRoster;
  expect(stored).toEqual(replaced);
  expect(parseRosterText(signedRosterText(withKey(2, stored).roster))).toMatchObject({ version: 2_000_001 });
});
