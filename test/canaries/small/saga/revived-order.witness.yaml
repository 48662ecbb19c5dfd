# A hunt of seeds found these faults. With `--set saga.bug=none` the run passes.
name: saga-revived-order-witness
about: Faults that show the bug of revived-order.yaml.
seed: 49
roles: { shop: ./saga.ts, depot: ./saga.ts }
nodes: { shop: 1, depot: 2 }
saga: { bug: revived-order }
faults:
  - { id: chaos-link-11, at: 2663052us, for: 575545us, drawn: true, link: { from: { depot: all }, to: { id: shop-00 }, loss: 9.2%, delay: 257569us, duplicate: 16.9%, reorder: 7.9% } }
  - { id: chaos-powerOff-16, at: 2141285us, drawn: true, powerOff: { id: depot-01 }, restart: 634741us }
  - { id: chaos-link-17, at: 1301199us, for: 2533723us, drawn: true, link: { from: { id: shop-00 }, to: { depot: all }, loss: 4.9%, delay: 298489us, duplicate: 25%, reorder: 13.8% } }
  - { id: chaos-link-23, at: 1096803us, for: 1277286us, drawn: true, link: { from: { id: shop-00 }, to: { depot: all }, loss: 27.1%, delay: 239186us, duplicate: 29.7%, reorder: 14.6% } }
  - { id: chaos-link-25, at: 3541430us, for: 1551138us, drawn: true, link: { from: { depot: all }, to: { id: shop-00 }, loss: 11.4%, delay: 243305us, duplicate: 8.9%, reorder: 12.8% } }
  - { id: chaos-link-28, at: 4066990us, for: 1608760us, drawn: true, link: { from: { id: shop-00 }, to: { depot: all }, loss: 19.3%, delay: 161858us, duplicate: 25%, reorder: 23.9% } }
expect:
  - always: no cancelled order holds stock after 10 s
  - sometimes: audited
limits: { virtualTime: 12s }
