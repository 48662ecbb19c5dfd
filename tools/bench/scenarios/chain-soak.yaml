# yaml-language-server: $schema=../../../scenario.schema.json
name: chain-soak
about: Four validators finalize transfers through ten minutes of kills and partitions. Three calm minutes let the payers finish.
nodes: { validator: 4, light-client: 3 }
lightClients:
  transfers: { payers: 3, count: 2400, every: 250ms, inFlight: 32 }
faults:
  - { id: one-0, at: 8s, kill: { ids: [validator-00] }, restart: 4s }
  - { id: halves-0, at: 23s, partition: [{ ids: [validator-00, validator-01, light-client-00] }, rest], for: 5s }
  - { id: two-0, at: 37s, kill: { ids: [validator-01, validator-02] }, restart: 1s }
  - { id: alone-0, at: 52s, partition: [{ ids: [validator-03] }, rest], for: 8s }
  - { id: one-1, at: 68s, kill: { ids: [validator-01] }, restart: 4s }
  - { id: halves-1, at: 83s, partition: [{ ids: [validator-01, validator-03, light-client-01] }, rest], for: 5s }
  - { id: payer-1, at: 97s, kill: { ids: [validator-03, light-client-00] }, restart: 1s }
  - { id: alone-1, at: 112s, partition: [{ ids: [validator-00] }, rest], for: 8s }
  - { id: one-2, at: 128s, kill: { ids: [validator-02] }, restart: 4s }
  - { id: halves-2, at: 143s, partition: [{ ids: [validator-02, validator-03, light-client-02] }, rest], for: 5s }
  - { id: two-2, at: 157s, kill: { ids: [validator-03, validator-01] }, restart: 1s }
  - { id: alone-2, at: 172s, partition: [{ ids: [validator-01] }, rest], for: 8s }
  - { id: one-3, at: 188s, kill: { ids: [validator-03] }, restart: 4s }
  - { id: halves-3, at: 203s, partition: [{ ids: [validator-03, validator-01, light-client-00] }, rest], for: 5s }
  - { id: payer-3, at: 217s, kill: { ids: [validator-01, light-client-01] }, restart: 1s }
  - { id: alone-3, at: 232s, partition: [{ ids: [validator-02] }, rest], for: 8s }
  - { id: one-4, at: 248s, kill: { ids: [validator-00] }, restart: 4s }
  - { id: halves-4, at: 263s, partition: [{ ids: [validator-00, validator-01, light-client-01] }, rest], for: 5s }
  - { id: all-4, at: 277s, kill: { validator: all }, restart: 1s }
  - { id: alone-4, at: 292s, partition: [{ ids: [validator-03] }, rest], for: 8s }
  - { id: one-5, at: 308s, kill: { ids: [validator-01] }, restart: 4s }
  - { id: halves-5, at: 323s, partition: [{ ids: [validator-01, validator-03, light-client-02] }, rest], for: 5s }
  - { id: payer-5, at: 337s, kill: { ids: [validator-03, light-client-02] }, restart: 1s }
  - { id: alone-5, at: 352s, partition: [{ ids: [validator-00] }, rest], for: 8s }
  - { id: one-6, at: 368s, kill: { ids: [validator-02] }, restart: 4s }
  - { id: halves-6, at: 383s, partition: [{ ids: [validator-02, validator-03, light-client-00] }, rest], for: 5s }
  - { id: two-6, at: 397s, kill: { ids: [validator-03, validator-01] }, restart: 1s }
  - { id: alone-6, at: 412s, partition: [{ ids: [validator-01] }, rest], for: 8s }
  - { id: one-7, at: 428s, kill: { ids: [validator-03] }, restart: 4s }
  - { id: halves-7, at: 443s, partition: [{ ids: [validator-03, validator-01, light-client-01] }, rest], for: 5s }
  - { id: payer-7, at: 457s, kill: { ids: [validator-01, light-client-00] }, restart: 1s }
  - { id: alone-7, at: 472s, partition: [{ ids: [validator-02] }, rest], for: 8s }
  - { id: one-8, at: 488s, kill: { ids: [validator-00] }, restart: 4s }
  - { id: halves-8, at: 503s, partition: [{ ids: [validator-00, validator-01, light-client-02] }, rest], for: 5s }
  - { id: two-8, at: 517s, kill: { ids: [validator-01, validator-02] }, restart: 1s }
  - { id: alone-8, at: 532s, partition: [{ ids: [validator-03] }, rest], for: 8s }
  - { id: one-9, at: 548s, kill: { ids: [validator-01] }, restart: 4s }
  - { id: halves-9, at: 563s, partition: [{ ids: [validator-01, validator-03, light-client-00] }, rest], for: 5s }
  - { id: all-9, at: 577s, kill: { validator: all }, restart: 1s }
  - { id: alone-9, at: 592s, partition: [{ ids: [validator-00] }, rest], for: 8s }
expect:
  - always: nothing is lost or doubled
  - eventually: every transfer is confirmed
  - eventually: every validator has the blocks that were final 3 s before the end
  - sometimes: a validator caught up by blocks
  - sometimes: the ledger was audited
limits: { virtualTime: 13m }
