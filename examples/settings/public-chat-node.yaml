# yaml-language-server: $schema=../../scenario.schema.json
name: public-chat-node
about: Chat peers with tight limits, as suit small devices that strangers can reach.
nodes: { peer: 4 }
sessions:
  # These peers derive their keys from their ids, and so know each other. Real peers need `own`, a random key.
  identity: scenario
  # XX sends both keys encrypted, and a pinned dial accepts only the key that it has asked for.
  pattern: XX
  pinned: true
  # A peer asks this seed for the address of a contact that does not answer.
  discovery: { seeds: [peer-00] }
  limits:
    perAddress: 4
    # Each rate is a bucket that holds `burst` tokens, and gains one in the time `every`.
    addressRate: { burst: 8, every: 1s }
    identityRate: { burst: 8, every: 1s }
    messageRate: { burst: 50, every: 50ms }
    banFor: 1h
    # A replayed handshake is recognised for this long, in tables of this many entries.
    rememberFor: 10m
    remembered: 256
    # Many home routers forget an idle connection after 30 s.
    pingAfter: 20s
chat:
  chatsMax: 8
  unreadMax: 50
  unsentMax: 20
  # The workload: one group, which its founder closes in the end.
  groups: 1
  members: 3
  messages: 5
  close: true
faults:
  # Somebody on the way alters frames.
  - { id: meddler, at: 1s, link: { from: { peer: all }, to: { peer: all }, tamper: 20% }, for: 2s }
limits: { virtualTime: 60s }
expect:
  - always: a chat message is read as it was written
  - eventually: every chat message reaches every member
