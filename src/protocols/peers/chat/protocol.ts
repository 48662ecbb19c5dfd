/** Ephemeral chat: end-to-end encrypted messages between the members of a group, each pair with keys of its own. */
import { defineProtocol, type ProtocolDefinition } from '../../../authoring/protocols/define.ts';
import {
  acknowledgedIsRead,
  amongHonest,
  chatOccasions,
  freshNonces,
  oneMode,
  readAsWritten,
  readOnceInOrder,
  sentIsRead,
} from './invariants.ts';
import { chatMessages } from './messages.ts';
import { chatSection } from './options.ts';
import { chatThief, theftOccasions } from './thief.ts';

export const chatProtocol: ProtocolDefinition = defineProtocol({
  name: 'chat',
  about: 'Peers chat in groups, with X3DH and the double ratchet. A closed chat is erased at every member.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any members, as long as their disks keep what they have confirmed',
    byzantine: 'a member cannot speak for another, but can send different texts to different members',
    liars: ['peer'],
  },
  messages: chatMessages,
  records: {
    'chat-changed': 'chat.receive has something new; a node without a workload observes nothing else of its chats',
    'chat-started': 'the workload of a node started or restarted, and whether the node has lost its vault',
    'chat-joined': 'a node founded or joined a chat: its mode and size',
    'chat-resumed': 'a node found a chat on its disk, with so many unacknowledged messages',
    'chat-sent': 'a node stored a message for sending: its number, and the digest of its text',
    'chat-stored': 'a node decrypted and stored a message, and whether an earlier one was still missing',
    'chat-acknowledged': 'a member acknowledged the messages of this node up to a number',
    'chat-read': 'chat.receive handed out a message, under an index',
    'chat-confirmed': 'the messages up to an index were read and are erased',
    'chat-member-gone': 'a member left a chat, refused it or was lost',
    'chat-erased': 'a node erased a chat with its keys and texts',
  },
  section: chatSection,
  invariants: [readOnceInOrder, ...[readAsWritten, oneMode, freshNonces].map(amongHonest)],
  phrases: [amongHonest(acknowledgedIsRead), amongHonest(sentIsRead), ...chatOccasions, ...theftOccasions],
  thief: chatThief,
  measures: [],
});
