/** What a steward believes of the registrar's spare keys, and of a thief who has an earlier key. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { trainingQueue } from '../../../../src/actors/learning/queue/queue.ts';
import { readList, saveList } from '../../../../src/apps/learning/trainings/queue-records.ts';
import {
  formatRosterInvitation,
  isInvitationTo,
  parseRosterInvitation,
  type RosterInvitation,
} from '../../../../src/authoring/protocols/roster/invitation.ts';
import { removeMember, withEntries } from '../../../../src/authoring/protocols/roster/roster-changes.ts';
import {
  documentOfKeys,
  findRosterEntry,
  listFoundingPeers,
  registrarKeyOf,
  registrarKeysOf,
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
import { pemOfSecret } from '../../../../src/live/node/storage/identity.ts';
import { withPresentKey } from '../../../../src/live/service/membership/rejoin.ts';
import {
  parseRosterText,
  readStoredRoster,
  storeRoster,
} from '../../../../src/live/service/membership/roster-store.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { documentOfList, type TrainingEntry } from '../../../../src/protocols/learning/queue/list.ts';
import { answering, keyOf, signerOf, startSteward } from '../../../support/live/steward.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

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
const withoutSpareKeys = (version: number): SignedRoster => signRoster(stolen, { ...founded, version });
const thiefsKeys = [keyOf(1), keyOf(9)];
const thiefsList = { keys: thiefsKeys, signature: signDocument(stolen, documentOfKeys(thiefsKeys)) };
const registrar = findRosterEntry(prepared, 'client-00')!;
const accomplice = { id: 'worker-02', publicKey: keyOf(8) };

/** A roster with another list of keys, which `first` has signed. `signer` has the last key of that list. */
function withList(first: Signer, keys: string[], signer: Signer): SignedRoster {
  const registrarKeys = { keys, signature: signDocument(first, documentOfKeys(keys)) };
  const nodes = founded.nodes.with(0, { ...registrar, publicKey: keys.at(-1)! });
  return signRoster(signer, { ...founded, version: (keys.length - 1) * 1_000_000 + 1, registrarKeys, nodes });
}

/** The roster that `worker-00` has after these offers from `worker-01`. */
async function afterOffers(own: SignedRoster, ...offers: SignedRoster[]) {
  const { askedBy, saved, warnings } = startSteward(['worker-00', 2], own);
  for (const offer of offers) await askedBy('worker-01', 'roster', { roster: signedRosterText(offer) });
  return { roster: saved['roster'], warnings };
}

test.each<[string, SignedRoster]>([
  ["changes the registrar's spare keys", ofThief({ registrarKeys: thiefsList })],
  ['contradicts version 2', withoutSpareKeys(999_999)],
  ['may not sign version 5000000', withoutSpareKeys(5_000_000)],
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

test.each([999_999, 1_000_000, 1_000_001, 9_000_000])(
  'a node without spare keys takes the next key after the first key has offered version %i',
  async (version) => {
    expect((await afterOffers(founded, withoutSpareKeys(version), replaced)).roster).toEqual(replaced);
  },
);

/** A folder with a node's configured roster, and the roster that the node has kept. */
function folderWith(configured: SignedRoster, kept: SignedRoster) {
  const folder = temporaryFolder();
  const place = { roster: join(folder, 'roster.json'), data: join(folder, 'data') };
  mkdirSync(place.data);
  writeFileSync(place.roster, signedRosterText(configured));
  storeRoster(place.data, { newest: kept, configuredVersion: 1 });
  return { folder, ...place };
}

test.each([
  ['the next key', replaced, withoutSpareKeys(999_999), replaced],
  ['the next key', withoutSpareKeys(999_999), replaced, replaced],
  ['its spare keys', withoutSpareKeys(999_999), prepared, prepared],
])('a node that starts prefers %s to a high version of the first key', async (_, configured, kept, newest) => {
  expect(await readStoredRoster(folderWith(configured, kept))).toMatchObject({ stored: { newest } });
});

test('a node does not start with a file in which the first key has signed the versions of a later key', async () => {
  const forged = withoutSpareKeys(9_000_000);
  for (const place of [folderWith(forged, replaced), folderWith(replaced, forged)]) {
    expect(await readStoredRoster(place)).toMatchObject({
      problems: [{ message: expect.stringContaining('may not sign version 9000000') }],
    });
  }
});

/** Runs `orrery node key replace` for a registrar whose folder has the roster `kept`. */
async function replaceBeside(kept: SignedRoster, ...flags: string[]) {
  const { folder, roster } = folderWith(prepared, kept);
  writeFileSync(join(folder, 'node.yaml'), 'id: client-00\nroster: roster.json\ndata: data\n');
  writeFileSync(join(folder, 'recovery.pem'), pemOfSecret(recovery), { mode: 0o600 });
  const words = ['node', 'key', 'replace', 'recovery.pem', '--config', 'node.yaml', ...flags];
  const { stderr } = await orreryHere(words, { folder });
  return { stderr, roster: parseRosterText(readFileSync(roster, 'utf8')) };
}

// The spare keys are public, so a thief can list some of them before a key of its own.
const mixedList = withList(stolen, [keyOf(1), ...spareKeys.slice(0, -1), keyOf(9)], signerOf(9));

test.each([
  ["the thief's spare keys", withList(stolen, thiefsKeys, signerOf(9))],
  ['all spare keys but the last', mixedList],
  ['no spare keys', withoutSpareKeys(999_999)],
])('the replacement of a key leaves out a newer roster with %s', async (_, kept) => {
  for (const flags of [[], ['--from', 'roster.json']]) {
    expect(await replaceBeside(kept, ...flags)).toEqual({
      roster: replaced,
      stderr: expect.stringMatching(/data.roster\.json is left out/u),
    });
  }
});

test("a recovery key signs no list that also has a thief's key", () => {
  expect(() => withKey(1, mixedList)).toThrow('not those of this recovery key');
});

/** An invitation that the registrar writes after it has replaced its key. */
async function invitationOfSuccessor(): Promise<RosterInvitation> {
  const opening = { secret: withKey(1).secret, networkKey: keyOf(1), roster: replaced, isNew: false };
  const { steward } = startSteward(['client-00', 1], replaced, { opening });
  const outcome = await steward.operate('roster.invite', { role: 'worker' });
  const { invitation } = (outcome as { result: { invitation: Uint8Array } }).result;
  return parseRosterInvitation(new TextDecoder().decode(invitation)) as RosterInvitation;
}

/** Another network lists the registrar's second key, whose holder has signed nothing of it. */
const borrowing = withList(signerOf(7), [keyOf(7), spareKeys[0]!, keyOf(9)], signerOf(9));

test('an invitation belongs to every roster of its network, and to none that only lists its key', async () => {
  const invitation = await invitationOfSuccessor();
  const rosters = [founded, prepared, replaced, withKey(2).roster, borrowing];
  expect(rosters.map((roster) => isInvitationTo(roster, invitation))).toEqual([true, true, true, true, false]);
});

test("a site that repeats its join dials its roster's key only if that is no earlier than its invitation's", async () => {
  const invitation = await invitationOfSuccessor();
  const joined = withEntries(prepared, [accomplice], stolen);
  const dialledWith = (roster: SignedRoster) => {
    const present = withPresentKey(new Uint8Array(32).fill(8), folderWith(roster, roster), invitation);
    expect(isInvitationTo(roster, present)).toBe(true);
    return present.registrar.publicKey;
  };
  expect([joined, withKey(2, joined).roster].map(dialledWith)).toEqual(spareKeys.slice(0, 2));
});

test.each([
  ['of another network', borrowing],
  ['of the thief of the first key', mixedList],
])("a site that joins refuses a roster %s, which only lists its invitation's key", async (_, offered) => {
  const invitation = formatRosterInvitation(await invitationOfSuccessor());
  const { ask } = answering('roster', [{ roster: signedRosterText(offered) }]);
  const opening = {
    secret: new Uint8Array(32).fill(8),
    networkKey: registrarKeyOf(replaced),
    roster: null,
    isNew: true,
  };
  const { steward, saved } = startSteward(['worker-02', 8], replaced, { ask, opening, stored: { roster: null } });
  const outcome = await steward.operate('roster.join', { invitation }, ['invitation']);
  expect(outcome).toMatchObject({ message: expect.stringContaining('another network') });
  expect(saved['roster']).toBeNull();
});

test('a spare key may bring its roster, and the replaced key then gets no answer', async () => {
  const { steward, saved } = startSteward(['worker-00', 2], prepared);
  const ask = (key: string, topic: string) =>
    steward.answer({ id: 'client-00', publicKey: fromHex(key) }, topic, { roster: signedRosterText(replaced) });
  await ask(spareKeys[0]!, 'roster');
  expect(saved['roster']).toEqual(replaced);
  await expect(ask(keyOf(1), 'roster')).rejects.toThrow('gets no answer');
});

test('a member logs that an open invitation has expired with the replaced key', async () => {
  const invitation = { key: keyOf(8), expires: '2999-01-01T00:00:00.000Z' };
  const { roster } = withKey(1, withEntries(prepared, [{ id: 'worker-02', invitation }], stolen));
  const { askedBy, infos } = startSteward(['worker-00', 2], prepared);
  await askedBy('worker-01', 'roster', { roster: signedRosterText(roster) });
  expect(infos).toContain('has version 1000001 of the roster; the invitation of worker-02 has expired');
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
  expect(() => withEntries(withoutSpareKeys(999_999), [accomplice], stolen)).toThrow('has signed its last version');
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

test('a node without spare keys refuses a list of trainings in the versions of a later key', async () => {
  const { ask, isOver } = answering('trainings', [listOf(stolen, 9_000_000, finished)]);
  const parts = { ask, extension: trainingQueue, stored: { trainings: storedList } };
  const { warnings, saved } = startSteward(['worker-00', 2], founded, parts);
  await isOver;
  expect([warnings, saved['trainings']]).toEqual([[expect.stringContaining('may not sign')], storedList]);
});

test('a stored list of trainings counts only in the versions of its key', () => {
  const folder = temporaryFolder();
  const reading = (signer: Signer, version: number) => () => {
    saveList(folder, { ...listOf(signer, version, finished), format: 1 });
    return readList(folder, ...registrarKeysOf(replaced)).version;
  };
  expect([reading(stolen, 999_999)(), reading(successor, 1_000_001)()]).toEqual([999_999, 1_000_001]);
  for (const version of [1_000_001, 9_000_000]) expect(reading(stolen, version)).toThrow('its key may not sign');
  for (const version of [999_999, 2_000_001]) expect(reading(successor, version)).toThrow('its key may not sign');
});

// The recovery key of the stored roster is all zeros, and no network has ever run with it.
test('reads the stored roster with spare keys, and derives its next key as before', () => {
  const file = join(import.meta.dirname, '../../../compatibility/stored/spare-keys/roster.json');
  const stored = parseRosterText(readFileSync(file, 'utf8')) as SignedRoster;
  expect(stored).toEqual(replaced);
  expect(parseRosterText(signedRosterText(withKey(2, stored).roster))).toMatchObject({ version: 2_000_001 });
});
