name: copies
roles: { copier: ./copies.ts }
nodes: { copier: 3 }
network: { loss: 0% }
faults:
  - { id: unheard, at: 900ms, for: 200ms, link: { from: { id: copier-00 }, to: { id: copier-02 }, loss: 100% } }
  - { id: harmless, at: 300ms, for: 200ms, pause: { id: copier-00 } }
  - { id: death, at: 1500ms, kill: { id: copier-01 }, restart: 100ms }
expect:
  - sometimes: chosen
limits: { virtualTime: 3200ms }
