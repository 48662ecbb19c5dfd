/** A chat of whole peers with the default limits, whose members know only the founder. */
import type { ChatView } from '../../../src/actors/peers/chat-operations.ts';
import { peer } from '../../../src/actors/peers/peer.ts';
import { PeerNetwork, type TestPeer } from '../../support/networks/peer-network.ts';

export function groupOf(size: number, sessions: Record<string, unknown> = {}) {
  const net = new PeerNetwork(peer);
  const founder = net.add('founder');
  const members = Array.from({ length: size - 1 }, (_, index) => net.add(`member${index + 1}`, sessions));
  for (const member of members) {
    founder.allow(member);
    member.allow(founder);
  }
  const start = (): string =>
    (founder.operate('chat.start', { peers: members.map(({ name }) => name) }) as { result: { chat: string } }).result
      .chat;
  const chat = start();
  function say(author: TestPeer, text: string): void {
    author.step((actor) => actor.operate('chat.send', { chat, text }, ['text']));
    net.deliver();
  }
  return { net, founder, members, chat, start, say };
}

export function receive(reader: TestPeer): { chats: ChatView[]; texts: string[] } {
  const { result } = reader.operate('chat.receive') as {
    result: { chats: ChatView[]; messages: { text: Uint8Array }[] };
  };
  return { chats: result.chats, texts: result.messages.map(({ text }) => new TextDecoder().decode(text)) };
}
