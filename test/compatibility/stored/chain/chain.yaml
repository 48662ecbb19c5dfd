# Written by orrery chain init. `ledger` is the genesis: any change of it makes another chain.
name: chain
about: Validators keep a ledger.
draws: 2
nodes:
  validator: 1
simplex:
  delta: 1s
  emptyBlockAfter: 1s
chain:
  keepBlocks: 2048
  snapshotEvery: 4
ledger:
  unbondingBlocks: 300000
  balances:
    alice: 1000000
    bob: 0
    validator-00: 1000000
  epochBlocks: 2
  validators:
    - validator-00
  balance: 0
  keys:
    alice:
      account: fbae58e748bd7aa122d804bf07c6b7ae89f589f77783a1c8a962c8a5448b2466
    bob:
      account: 7d1c345fb0e4e627ab60effdd9e8e91b105f743358c250e011240be8f03fb1e8
    council-a:
      account: defeeed56b5ae339c4211a3a202125dedfe6bf388f995fa9324790bf7e4f790d
    council-b:
      account: 392d7a0db726a3a03fe84fc36c131bc2c9f57688545a40369b2602f597339ebc
    council-c:
      account: 50232d472deaaca473182c8c071a2d10a2b71581ad49476c3060b9c88a6efe6b
    council-d:
      account: c279fc4264b18ec3ae35a203355ce8a0f4e3ea21c0d22df2f49d41eba187b1fb
    council-e:
      account: 10ba5b9227449defa1582eb3cfc9b34416a7a43a02fb1600877f4cb7687c8a1c
    validator-00:
      account: f18b22ca37bd3ec437112f0689f221af1bd6a32201fea1c7b7fece077d3257c6
      vote: cea4028bd76e4db6a2bb0718055ce4351a0f7d18c46f62e9dee9ef7c62c37800
expect:
  - sometimes: a transfer was finalized
