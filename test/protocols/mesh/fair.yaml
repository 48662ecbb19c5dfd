name: fair
about: The festival in small. Thirty phones stand in two crowds, and some walk between them.
nodes: { phone: 30 }
network: { profile: bluetooth }
radio:
  width: 120
  height: 40
  range: 20
  places: [{ x: 20, y: 20, radius: 16 }, { x: 100, y: 20, radius: 16 }]
  walk: { share: 40%, pause: 20s, slowest: 2, fastest: 4 }
  links: 5
  opens: 2
mesh: { lifetime: 70s, copies: unlimited, attempts: 2, messages: 16, posts: 2, long: 40%, sendFrom: 20s, sendUntil: 40s }
limits: { virtualTime: 110s }
expect:
  - always: 99% of the reachable recipients get their private messages
  - always: 99% of the reachable phones get the posts
  - always: 90% of the recipients within the TTL get a private message in 2s
  - sometimes: a courier delivered a message
  - sometimes: a message came in fragments
