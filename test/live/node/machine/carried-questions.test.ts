/** Questions on carried links, and what a guest can do there. */
import { expect, it } from 'vitest';
import type { Value } from '../../../../src/kernel/codec.ts';
import type { ChangingRoster } from '../../../../src/live/node/transport/changing-roster.ts';
import { longQuestions } from '../../../../src/live/node/transport/questions.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { LiveMembers } from '../../../support/carriage/live-members.ts';
import { secretOf } from '../../../support/live/live-nodes.ts';
import { saidTo } from '../../../support/live/transport-contract.ts';
import { patiently } from '../../../support/patience.ts';

const answers = {
  echo: (peer: string, question: Value) => [peer, question],
  never: () => new Promise<Value>(() => {}),
};
const foreign = { own: () => null, accepts: async () => false };

it('answers a peer whose settings differ, within the limits of size and number', async () => {
  const members = new LiveMembers('carried', 2);
  const [a, b] = [await members.start(0), await members.start(1, { answers, settings: foreign })];
  const ask = (name: string, question: Value = null) => a.transport.ask!(b.id, name, question);
  const long = 'x'.repeat(200_000);
  expect(await ask('echo', long)).toEqual([a.id, long]);
  await expect(ask('constructor')).rejects.toThrow('no such question');
  await expect(ask('echo', new Uint8Array(longQuestions.bytesMax))).rejects.toThrow('did not answer');

  const open = Array.from({ length: 16 }, () => ask('never').catch((error: Error) => error.message));
  await expect(ask('never')).rejects.toThrow('no such question now');
  await b.transport.close();
  expect(new Set(await Promise.all(open))).toEqual(new Set(['the link has ended (closed)']));
});

/** The registrar's side of a roster in which `peer-00` has one key, as a member or as a guest. */
async function siteAndRegistrar(isMember: boolean, untilMs: number = Infinity) {
  const members = new LiveMembers('carried', 2);
  const keyOf = (name: string) => ed25519Node.signerOf(secretOf(name)).publicKey;
  const entry = { id: 'peer-00', publicKey: keyOf('peer-00'), addresses: [], untilMs, isMember };
  const listeners = new Set<() => void>();
  const changing: ChangingRoster = {
    registrar: 'peer-01',
    peersMax: 2,
    peers: () => (entry.isMember ? [entry] : []),
    guests: () => (entry.isMember ? [] : [entry]),
    onChange(listener) {
      listeners.add(listener);
      return () => listeners.clear();
    },
    linked: () => {},
    answer: async ({ id }) => `the standing of ${id}`,
  };
  const [site, registrar] = [await members.start(0), await members.start(1, { answers, changing })];
  return {
    members,
    site,
    registrar,
    ask: (name: string, question: Value = null) => site.transport.ask!(registrar.id, name, question),
    change(standing: 'member' | 'guest', nameOfKey: string) {
      Object.assign(entry, { isMember: standing === 'member', publicKey: keyOf(nameOfKey) });
      for (const listener of listeners) listener();
    },
  };
}

it('takes only a short question about the roster from a guest', async () => {
  const { site, registrar, ask } = await siteAndRegistrar(false);
  site.send(registrar.id, 'hello');
  expect(await ask('roster')).toBe('the standing of peer-00');
  await expect(ask('echo')).rejects.toThrow('no such question');
  await expect(ask('roster', new Uint8Array(100_000))).rejects.toThrow('reset');
  expect([registrar.arrived, registrar.happened, registrar.transport.connected]).toEqual([[], [], []]);
});

it('does not hear an expired invitation', async () => {
  const { members, site, registrar } = await siteAndRegistrar(false, 1);
  site.send(registrar.id, 'hello');
  await expect.poll(() => members.mishaps, patiently).toContain('peer-01 pieceForged');
});

it("sends a member's frames on no link that its invitation has opened", async () => {
  const { members, site, registrar, ask, change } = await siteAndRegistrar(false);
  await ask('roster');
  change('member', 'peer-99');
  registrar.send(site.id, 'for the member');
  await site.until(() => site.happened.includes('down peer-01 reset'));
  await site.transport.abort();

  const member = await members.start(0, { secret: secretOf('peer-99') });
  await member.until(() => member.arrived.length > 0);
  expect([saidTo(site), saidTo(member)]).toEqual([[], ['for the member']]);
});

it('drops what waits for a member that is removed, and then treats it as a guest', async () => {
  const { site, registrar, ask, change } = await siteAndRegistrar(true);
  await ask('echo');
  registrar.send(site.id, 'waiting');
  change('guest', 'peer-00');
  registrar.send(site.id, 'later');
  await site.until(() => site.happened.includes('down peer-01 reset'));

  expect(await ask('roster')).toBe('the standing of peer-00');
  await expect(ask('echo')).rejects.toThrow('no such question');
  expect(site.arrived).toEqual([]);
});
