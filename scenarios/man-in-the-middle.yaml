# yaml-language-server: $schema=../scenario.schema.json
name: man-in-the-middle
about: An intruder gets between two peers that use the compatible handshake. It relays a probe and its answer, and has the key of both.
nodes: { peer: 2 }
sessions: { handshake: compatible, strangers: accept, probeEvery: 1s, dials: [{ from: peer-00, to: peer-01 }] }
start: { stagger: 0us }
faults:
  - id: intruder
    intrude:
      - { let: mine, be: "own(key, 32)" }
      - { hear: CompatibleHello, from: peer-00, to: peer-01, as: hello }
      # The responder accepts a stranger's key.
      - send: CompatibleHello
        from: peer-00
        to: peer-01
        with: { session: hello.session, version: hello.version, key: publicKey(mine), challenge: hello.challenge }
      - { hear: CompatibleReply, from: peer-01, to: peer-00, as: reply }
      - { let: left, be: "hash(SHA256, agree(mine, hello.key))" }
      - { let: right, be: "hash(SHA256, agree(mine, reply.key))" }
      # The initiator checks the response against the key that comes with it, and not against the one that it dialled.
      - send: CompatibleReply
        from: peer-01
        to: peer-00
        with: { session: hello.session, key: publicKey(mine), response: "mac(SHA256, left, hello.challenge)" }
      # A sealed body is a nonce of 24 bytes and the ciphertext. The intruder opens each with one key, and seals it with the other.
      - { hear: Sealed, from: peer-00, to: peer-01, as: probe }
      - { let: nonce-1, be: "slice(probe.body, 0, 24)" }
      - { let: text-1, be: "decrypt(SMSG, left, nonce-1, slice(probe.body, 24, 9999))" }
      - send: Sealed
        from: peer-00
        to: peer-01
        with: { session: hello.session, body: "concat(nonce-1, seal(SMSG, right, nonce-1, 0x, text-1))" }
      - { hear: Sealed, from: peer-01, to: peer-00, as: answer }
      - { let: nonce-2, be: "slice(answer.body, 0, 24)" }
      - { let: text-2, be: "decrypt(SMSG, right, nonce-2, slice(answer.body, 24, 9999))" }
      - send: Sealed
        from: peer-01
        to: peer-00
        with: { session: hello.session, body: "concat(nonce-2, seal(SMSG, left, nonce-2, 0x, text-2))" }
      - { learn: left }
expect:
  - sometimes: probe-answered
  - sometimes: the intruder takes all its steps
  - breaks: no man in the middle
  - breaks: agreement
  - breaks: secret
limits: { virtualTime: 3s }
