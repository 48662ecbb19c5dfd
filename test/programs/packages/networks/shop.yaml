name: shop
about: Orders go from undici through fastify and pino to express. The store has each confirmed one.
roles:
  store: { program: ./shop/store.mjs }
  gateway: { program: ./shop/gateway.mjs }
  buyer: { program: ./shop/buyer.mjs }
nodes: { store: 1, gateway: 1, buyer: 2 }
faults:
  - { id: power, at: 4s, powerOff: { id: store-00 }, restart: 2s }
  - { id: crash, at: 9s, kill: { id: gateway-00 }, restart: 1s }
  - { id: split, at: 13s, for: 5s, partition: [{ id: store-00 }, rest] }
expect:
  - eventually: result
limits: { virtualTime: 70s }
