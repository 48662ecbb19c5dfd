# yaml-language-server: $schema=../scenario.schema.json
name: festival-without-internet
about: >-
  300 phones gather at four stages that lie beyond each other's radio range. Floods carry messages within a crowd, and people who walk
  carry them between crowds. Some phones stand far from all others, and some batteries run out.
nodes: { phone: 300 }
network: { profile: bluetooth, loss: 1% }
radio:
  width: 260
  height: 220
  range: 25
  places:
    - { x: 60, y: 50, radius: 25 }
    - { x: 190, y: 50, radius: 25 }
    - { x: 60, y: 170, radius: 25 }
    - { x: 190, y: 170, radius: 25 }
  strays: 8%
  walk: { share: 30%, pause: 3m }
  links: 6
  opens: 2
  battery: { least: 1, most: 400 }
mesh:
  lifetime: 3m
  copies: unlimited
  carries: 400
  attempts: 2
  messages: 200
  posts: 8
  sendFrom: 40s
  sendUntil: 3m
limits: { virtualTime: 6m }
expect:
  - always: 99% of the reachable recipients get their private messages
  - always: 99% of the reachable phones get the posts
  - always: 90% of the recipients within the TTL get a private message in 2s
  - sometimes: a private message crossed three links
  - sometimes: a courier delivered a message
  - sometimes: a courier brought a receipt back
  - sometimes: a post came by sync
  - sometimes: a message came in fragments
  - sometimes: a recipient was unreachable
  - sometimes: the battery of a phone ran out
