/** The sessions protocol: two peers prove their keys to each other, and then exchange sealed messages. */
import { defineProtocol, type ProtocolDefinition } from '../../../authoring/protocols/define.ts';
import { securityProperties, securityRecords } from '../../../authoring/protocols/security.ts';
import { sessionInvariants, sessionPhrases } from './invariants.ts';
import { sessionMessages } from './messages.ts';
import { sessionsSection } from './options.ts';

export const sessionsProtocol: ProtocolDefinition = defineProtocol({
  name: 'sessions',
  about: 'Peers authenticate each other by key, and keep encrypted sessions within limits.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any peers: sessions end with the process and open again on demand',
    byzantine: 'any peers; with XX or XK and pinned keys, also an attacker who controls the network',
    liars: ['peer'],
  },
  messages: sessionMessages,
  records: {
    ...securityRecords,
    'peer-started': 'a peer has loaded its `key` and its contacts',
    'session-opened': 'a `session` with a `peer` is ready for messages',
    'session-ended': 'a session or a handshake has ended in some `stage`, for a `reason`',
    'peer-load':
      'how many `connections`, incoming `handshakes` and `requests` of strangers a peer has, after one has risen',
    'ban-imposed': 'a peer has banned an address or a key',
    'probe-received': 'a peer was probed',
    'probe-answered': 'a `peer` has answered a probe',
  },
  section: sessionsSection,
  invariants: sessionInvariants,
  phrases: [...sessionPhrases, ...securityProperties],
  measures: [
    {
      name: 'connections',
      about: 'Peers with which a peer has a session.',
      bounds: { min: 0 },
      kind: 'peer-load',
      field: 'connections',
    },
    {
      name: 'handshakes',
      about: 'Incoming handshakes under way at a peer.',
      bounds: { min: 0 },
      kind: 'peer-load',
      field: 'handshakes',
    },
  ],
});
