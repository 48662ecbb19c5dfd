/** What a founder's introduction gives the members of a group, and for how long. */
import { expect, test } from 'vitest';
import { chatPart } from '../../../src/actors/peers/chat.ts';
import type { Part } from '../../../src/actors/peers/part.ts';
import { peer, peerWith } from '../../../src/actors/peers/peer.ts';
import { defaultName } from '../../../src/actors/peers/session-contacts.ts';
import { PeerNetwork, type TestPeer } from '../../support/networks/peer-network.ts';
import { groupOf, receive } from './chat-group.ts';

const contactsOf = ({ context }: TestPeer): string[] => context.profile.contacts.map(({ name }) => name);

function three(sessions = {}) {
  const group = groupOf(3, sessions);
  return { ...group, bob: group.members[0]!, cy: group.members[1]! };
}

test('introduced members find each other after a restart, and forget each other with their last chat', () => {
  const { net, founder, bob, cy, chat, start, say } = three();
  const second = start();
  for (const one of net.peers) one.step((actor) => actor.restart());
  say(bob, 'again');
  expect(receive(cy).texts).toEqual(['again']);
  founder.operate('chat.close', { chat });
  expect(contactsOf(bob)).toContain(defaultName(cy.key));
  founder.operate('chat.close', { chat: second });
  expect([bob, cy].map(contactsOf)).toEqual([['founder'], ['founder']]);
  expect(JSON.stringify([bob.actor.stored, bob.actor.secrets, bob.context.sessions])).not.toContain(cy.key);
});

test('an introduced member gets no data and starts no chat, until the owner accepts it', () => {
  const { founder, bob, cy, chat } = three();
  const [name, declined] = [defaultName(cy.key), expect.stringContaining('keyExchange.accept')];
  cy.allow(bob);
  cy.operate('work.authorize', { peer: bob.name });
  expect(bob.operate('dataset.distribute')).toMatchObject({ declined: expect.stringContaining('no peer can work') });
  for (const operation of ['chat.start', 'work.stats']) {
    expect(bob.operate(operation, { peers: [name] })).toMatchObject({ declined });
  }
  cy.operate('chat.start', { peers: [bob.name] });
  expect(receive(cy).chats.find(({ founded }) => founded)).toMatchObject({ members: [{ state: 'refused' }] });
  bob.operate('keyExchange.accept', { peer: name });
  founder.operate('chat.close', { chat });
  cy.operate('chat.start', { peers: [bob.name] });
  expect(receive(bob).chats).toMatchObject([{ members: [{ peer: name, state: 'joined' }] }]);
  expect(JSON.stringify(bob.actor.stored)).toContain(cy.key);
});

test("introduced members cannot keep the owner's contacts from connecting", () => {
  const { net, bob } = three({ limits: { connections: 2 } });
  const friend = net.add('friend');
  bob.allow(friend);
  expect(friend.dial(bob)).toMatchObject({ result: { status: 'connected' } });
});

test('a removed member holds up the chat no longer, and is not introduced again', () => {
  const { net, founder, bob, cy, say } = three();
  bob.operate('peers.remove', { peer: cy.key });
  say(bob, 'without cy');
  net.pass(2_000);
  expect(receive(bob).chats).toMatchObject([{ unsent: 0, members: [{ state: 'joined' }, { state: 'lost' }] }]);
  expect([receive(founder).texts, receive(cy).texts, contactsOf(bob)]).toEqual([['without cy'], [], ['founder']]);
});

test('a member that was told other terms gets no text and no ban', () => {
  const lied: Part = {
    ...chatPart,
    on: {
      ...chatPart.on,
      ChatInvite: (node, invite: object, from) =>
        chatPart.on['ChatInvite']!(node, { ...invite, mode: 'ratchet' } as never, from),
    },
  };
  const net = new PeerNetwork(peerWith([lied]));
  const [ann, bob] = [
    net.add('ann', { mode: 'symmetric' }),
    net.add('bob', { limits: { offenceRate: { burst: 1, every: '1h' } } }),
  ];
  ann.allow(bob);
  bob.allow(ann);
  ann.operate('chat.start', { peers: ['bob'] });
  for (const ms of [1_000, 2_000]) net.pass(ms);
  expect([bob.refused['badOpening'], bob.context.profile.tables.bans, receive(bob).chats]).toEqual([3, [], []]);
});

test.each([
  {
    kind: 'Gradient',
    fields: (extra: object) => ({ replyTo: '1', update: { blob: 'a'.repeat(64), bytes: 4, ...extra } }),
  },
  {
    kind: 'Packet',
    fields: (extra: object) => ({
      id: '1',
      packet: new Uint8Array(1),
      weights: { blob: 'a'.repeat(64), bytes: 4, ...extra },
    }),
  },
  {
    kind: 'ChatInvite',
    fields: (extra: object) => ({
      chat: 'a'.repeat(16),
      mode: 'none',
      salt: new Uint8Array(32),
      members: ['a', 'b'].map((digit) => ({ key: digit.repeat(64), address: null, ...extra })),
    }),
  },
])('$kind cannot carry an undeclared field into a task or the vault', ({ kind, fields }) => {
  const { accepts } = peer.protocols.flatMap(({ messages }) => messages).find((one) => one.kind === kind)!;
  expect([{}, { ballast: 'x'.repeat(2_000) }].map((extra) => accepts({ kind, ...fields(extra) }))).toEqual([
    true,
    false,
  ]);
});
