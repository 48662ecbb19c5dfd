# yaml-language-server: $schema=../../scenario.schema.json
name: patients-consent
about: Two clinics train on the rows of those patients whose consent names this purpose and this data product.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
dataFolder: data
training:
  # Public rows give the columns, and are the test data.
  dataset: csv:hospitals/west/patients.csv
  label: outcome
  model: softmax
  rounds: 3
  consent:
    purpose: triage
    dataProduct: vitals
    rows: dealt
    # The run judges the consents as of this day, so that it does not change when they expire.
    date: 2030-01-31
    tables:
      # `orrery privacy consent` has written the file of consents.
      - { rows: clinic-a.csv, subjectColumn: patient, consents: clinic-a.jsonl }
      # Without such a file, all patients get a made-up consent, which lasts for the time `retention`.
      - { rows: clinic-b.csv, subjectColumn: patient }
    retention: 2160h
expect:
  - always: no row is used after its consent ended
  - eventually: training finished
