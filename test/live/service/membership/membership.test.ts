/** Which rosters a node believes, and what the registrar signs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  invitedEntries,
  parseRosterInvitation,
  type RosterInvitation,
} from '../../../../src/authoring/protocols/roster/invitation.ts';
import {
  idsToInvite,
  reconcileRosters,
  redeemInvitation,
  withEntries,
  removeMember,
} from '../../../../src/authoring/protocols/roster/roster-changes.ts';
import { parseRoute, withContacts, type CarrierRoute } from '../../../../src/authoring/protocols/roster/route.ts';
import {
  applicationOf,
  findRosterEntry,
  forgottenBy,
  listMemberPeers,
  signDocument,
  signedRosterText,
  signRoster,
  type SignedRoster,
} from '../../../../src/authoring/protocols/roster/signed-roster.ts';
import { openMembership } from '../../../../src/live/service/membership/membership.ts';
import { parseRosterText } from '../../../../src/live/service/membership/roster-store.ts';
import { rosterText } from '../../../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { answering, keyOf, signerOf, startSteward } from '../../../support/live/steward.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const registrar = signerOf(0);
const invited = (id: string) => ({ id, invitation: { key: keyOf(9), expires: new Date(1_000).toISOString() } });

const founded = (number: number): SignedRoster =>
  signRoster(signerOf(number), {
    version: 1,
    registrar: 'hub-00',
    roles: {
      hub: { unnoticedBy: [], needsAddress: true, needsMajority: true },
      site: { unnoticedBy: [], needsAddress: false, needsMajority: false },
    },
    nodes: [number, 1, 2].map((key, index) => ({ id: `hub-0${index}`, publicKey: keyOf(key) })),
  });
const first = founded(0);
const second = removeMember(first, 'hub-02', registrar);

async function nodeWithSecond() {
  const folder = temporaryFolder();
  const place = { id: 'hub-01', roster: join(folder, 'roster.json'), data: join(folder, 'data') };
  writeFileSync(place.roster, signedRosterText(second));
  const opened = await openMembership(place);
  if (opened.kind === 'refused') throw new Error(opened.problems[0]!.message);
  opened.membership!.store(second);
  return { place };
}

const bad: [words: string, text: string][] = [
  ['rolled back from version 2 to 1', signedRosterText(first)],
  ['edited or forged', signedRosterText({ ...first, version: 3 })],
  ['edited or forged', signedRosterText(signRoster(signerOf(2), { ...first, version: 3 }))],
  ['another network', signedRosterText(signRoster(signerOf(5), { ...founded(5), version: 3 }))],
];
const forgetful = signedRosterText(signRoster(registrar, { ...first, version: 3 }));

test.each([...bad, ['contradicts version 2', forgetful], ['no JSON', '{']])(
  'refuses the roster of a peer: %s',
  async (words, text) => {
    const { askedBy, warnings, saved, orders } = startSteward(['hub-01', 1], second);
    await askedBy('hub-00', 'roster', { roster: text });
    expect(warnings).toEqual([expect.stringMatching(`from hub-00.*${words}`)]);
    expect(saved['roster']).toEqual(second);

    const third = withEntries(second, [invited('site-00')], registrar);
    await askedBy('hub-00', 'roster', { roster: signedRosterText(third) });
    expect([saved, orders.get('roster/admit')]).toEqual([{ roster: third }, { roster: third }]);
  },
);

test.each([...bad, ['without signature', rosterText(listMemberPeers(first))]])(
  'refuses a file: %s',
  async (words, text) => {
    const { place } = await nodeWithSecond();
    writeFileSync(place.roster, text);
    expect(await openMembership(place)).toMatchObject({
      problems: [{ at: { file: place.roster }, message: expect.stringContaining(words) }],
    });
  },
);

test("an unsigned roster may lie in the node's own folder", async () => {
  const data = temporaryFolder();
  const roster = join(data, 'roster.json');
  writeFileSync(roster, rosterText(listMemberPeers(first)));
  expect(await openMembership({ id: 'hub-01', roster, data })).toEqual({ kind: 'read', membership: undefined });
});

test('no peer can end a node with the removal of another', async () => {
  const { ask, isOver } = answering('roster', [{ removed: findRosterEntry(second, 'hub-02')!.removed! }]);
  const deceived = startSteward(['hub-01', 1], second, { ask });
  await isOver;
  expect(deceived.orders.has('roster/leave')).toBe(false);

  const removed = findRosterEntry(removeMember(first, 'hub-01', registrar), 'hub-01')!.removed!;
  const { orders } = startSteward(['hub-01', 1], second, { ask: answering('roster', [{ removed }]).ask });
  await expect.poll(() => orders.has('roster/leave'), patiently).toBe(true);
});

test('a site must prove a key that no node has had, and a committee keeps its majority', () => {
  const applying = (id: string, key: number, prover: number) => () => {
    const proof = signDocument(signerOf(prover), applicationOf(keyOf(0), id));
    return redeemInvitation(
      second,
      invited(id),
      { publicKey: keyOf(key), proof, addresses: [], usesRelay: false },
      999,
      ed25519Node.verify,
    )[0]!;
  };
  expect(applying('site-00', 7, 7)().publicKey).toBe(keyOf(7));
  expect(applying('site-00', 7, 8)).toThrow('has not proved');
  expect(applying('site-00', 2, 2)).toThrow('the key of hub-02');
  expect(applying('hub-03', 7, 7)).toThrow('--listen');
  expect(idsToInvite(second, 'hub')).toEqual(['hub-03']);
  expect(() => idsToInvite(second, 'hub-02')).toThrow('no id is used twice');
  expect(() => removeMember(second, 'hub-01', registrar)).toThrow('1 of 2 are no majority');
});

test('nodes on either side of a fork accept the roster that joins the two', async () => {
  const fates = fc.array(fc.constantFrom('invited', 'removed', 7, 8), { maxLength: 4 });
  const after = (history: readonly (string | number)[]): SignedRoster =>
    history.reduce<SignedRoster>((roster, fate) => {
      const entry = {
        ...invited(idsToInvite(roster, 'site')[0]!),
        ...(typeof fate === 'number' && { publicKey: keyOf(fate) }),
      };
      const next = withEntries(roster, [entry], registrar);
      return fate === 'removed' ? removeMember(next, entry.id, registrar) : next;
    }, first);
  await fc.assert(
    fc.property(fates, fates, (one, other) => {
      const sides = [after(one), after(other)] as const;
      const joined = reconcileRosters(...sides, registrar);
      expect(sides.flatMap((side) => forgottenBy(joined, side))).toEqual([]);
      expect(joined.version).toBeGreaterThan(Math.max(...sides.map(({ version }) => version)));
      const staying = [0, 1, 2, 3].filter((index) => {
        const both = new Set([one[index], other[index]]);
        return !both.has('removed') && both.has(7) !== both.has(8);
      });
      expect(
        listMemberPeers(joined)
          .slice(3)
          .map(({ id }) => id),
      ).toEqual(staying.map((index) => `site-0${index}`));
    }),
    { numRuns: 30 },
  );
});

test('a machine is removed as one: not with the majority of a committee, but if a fork has placed it twice', () => {
  const paired = withEntries(first, [{ ...findRosterEntry(first, 'hub-02')!, beside: 'hub-01' }], registrar);
  expect(() => removeMember(paired, 'hub-01', registrar)).toThrow('1 of 3 are no majority');

  const alone = withEntries(first, [{ ...invited('site-00'), publicKey: keyOf(7) }], registrar);
  const carried = withEntries(first, [invited('site-00'), { ...invited('site-01'), beside: 'site-00' }], registrar);
  for (const joined of [reconcileRosters(alone, carried, registrar), reconcileRosters(carried, alone, registrar)]) {
    expect(joined.nodes.filter(({ removed }) => removed).map(({ id }) => id)).toEqual(['site-00', 'site-01']);
  }
});

// The stored invitation belongs to no network: its secret is all zeros.
test('reads the stored roster of format 2, its versions, and its invitation', async () => {
  const data = join(import.meta.dirname, '../../../compatibility/stored/signed-roster');
  const invitation = parseRosterInvitation(
    readFileSync(join(data, 'worker-00.invitation'), 'utf8'),
  ) as RosterInvitation;
  const opened = await openMembership({ id: 'client-00', roster: join(data, 'roster.json'), data });
  const membership = opened.kind === 'read' ? opened.membership : undefined;
  expect(membership?.networkKey).toBe(invitation.registrar.publicKey);
  expect(membership?.roster.nodes).toContainEqual(invitedEntries(invitation, ed25519Node)[0]);
});

// No network has ever run with these keys.
test('reads the stored roster, invitation and route of a machine behind a tunnel', () => {
  const read = (name: string): string =>
    readFileSync(join(import.meta.dirname, '../../../compatibility/stored/invited-machine', name), 'utf8');
  const invitation = parseRosterInvitation(read('worker-00.invitation')) as RosterInvitation;
  const roster = parseRosterText(read('roster.json')) as SignedRoster;
  expect(invitedEntries(invitation, ed25519Node)).toEqual(
    ['worker-00', 'tunnel-client-00'].map((id) => findRosterEntry(roster, id)),
  );

  const { route } = parseRoute(read('roster.route.json')) as { route: CarrierRoute };
  expect(withContacts(route, roster)).toEqual(invitation.route);
});
