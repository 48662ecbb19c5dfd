name: gateway
roles: { gateway: ./gateway.ts, seller: ./gateway.ts, buyer: ./gateway.ts }
nodes: { gateway: 1, seller: 1, buyer: 1 }
expect:
  - sometimes: bid
  - sometimes: asked
