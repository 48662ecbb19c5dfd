# yaml-language-server: $schema=../../scenario.schema.json
name: hikers
about: Hikers pass messages by a radio with small, damaged datagrams, and scan briefly to save their batteries.
nodes: { phone: 12 }
network: { profile: bluetooth, mtu: 700 B, corrupt: 1% }
radio:
  width: 60
  height: 40
  range: 25
  walk: { share: 100%, slowest: 0.5, fastest: 1.2, pause: 30s } # metres a second
  scanFor: 2s
  restFor: 8s
  # The charge in joules, the watts of a scan, and the joules for each byte received.
  battery: { least: 500, most: 1000, scan: 0.15, receive: 0.000004 }
mesh:
  messages: 10
  sendFrom: 20s
  sendUntil: 40s
  # A third of the texts need several datagrams.
  long: 33%
  longSize: 1500 B
  # A courier carries at most three messages of one sender, so that nobody fills its store.
  carriesPerSender: 3
limits: { virtualTime: 90s }
expect:
  - sometimes: a message came in fragments
  - atEnd: { meshDelivered: ">= 0.8" }
