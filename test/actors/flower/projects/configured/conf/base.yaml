defaults:
  - client: slow
  - _self_
rounds: 2
