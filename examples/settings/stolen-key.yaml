# yaml-language-server: $schema=../../scenario.schema.json
name: stolen-key
about: An intruder records a handshake and then steals the key of a peer. The keys of the session stay secret.
nodes: { peer: 2 }
sessions:
  probeEvery: 1s
  dials: [{ from: peer-00, to: peer-01 }]
start: { stagger: 0us }
# Simulated nodes compute as live ones do, in place of the faster stand-ins.
cryptography: real
faults:
  - id: intruder
    intrude:
      # The intruder takes the place of the network. It hears each message of the handshake, and lets it through.
      - { hear: XxHello, from: peer-00, to: peer-01, as: hello }
      - { pass: hello, from: peer-00, to: peer-01 }
      - { hear: XxReply, from: peer-01, to: peer-00, as: reply }
      - { pass: reply, from: peer-01, to: peer-00 }
      - { hear: XxProof, from: peer-00, to: peer-01, as: proof }
      - { pass: proof, from: peer-00, to: peer-01 }
      - { leak: peer-01 }
limits: { virtualTime: 3s }
expect:
  - sometimes: the intruder takes all its steps
  - always: secret
