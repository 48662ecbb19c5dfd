name: lora
about: Three sites tune distilgpt2 on their own text. Only the LoRA adapters travel.
nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }
training:
  trainer: python3 train.py
  trainerTimeout: 600s # The first call downloads the model.
  dataset: sites
  sites: { folder: sites, columns: { text: text } } # Each site has a .jsonl or .csv file with a column named text.
  rounds: 3
  localEpochs: 1
  batch: 8
  optimizer: adam
  rate: 0.005
expect:
  - always: one model per round
  - eventually: training finished
  - atEnd: { loss: "<= 3" } # On the held-out texts. Your own text may need another bound.
  - eventually: recovers # After any faults that you add, the client still gets its model.
