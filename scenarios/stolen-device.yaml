# yaml-language-server: $schema=../scenario.schema.json
name: stolen-device
about: A thief copies one of three chatting devices and hears everything. It reads nothing older, and a round trip locks it out.
nodes: { peer: 3 }
sessions: { mode: ratchet }
chat: { groups: 1, members: 3, messages: 14 }
network: { profile: wan }
faults:
  # The victim has just written, so it holds the key for the answers.
  - id: theft
    at: { observe: chat-stored, where: { from: peer-00, number: 6 } }
    steal: { id: peer-00 }
limits: { virtualTime: 35s }
expect:
  - always: secret
  - sometimes: the thief failed to read an earlier message
  - sometimes: the thief read a later message
  - sometimes: the thief was locked out after a round trip
  - eventually: every chat message reaches every member
