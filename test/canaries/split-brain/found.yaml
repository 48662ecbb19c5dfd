# "one candidate leads a term" is broken at 2.400020 s, candidate-01.
# - 2.400020 s candidate-01: candidate-01 leads term 1
# Found in split-brain with seed 1 and made smaller by `orrery shrink`: from 4 faults and 3 nodes to
# 1 fault and 2 nodes.
# There: npx orrery run test/canaries/split-brain/split-brain.yaml --seed 1
# Here: npx orrery run test/canaries/split-brain/found.yaml
# 3 removals tried, none fails the same way: 3 pass.
name: split-brain-shrunk
about: '"one candidate leads a term" is broken: candidate-02 and candidate-01 lead term 1.'
seed: 1
roles: { candidate: ./candidate.ts }
nodes: { candidate: [ 1, 2 ] }
faults:
  - { id: gate-candidate-02, at: 2s, for: 500ms, gate: { from: { id: candidate-02 }, to: { id: candidate-01 } } }
expect:
  - always: one candidate leads a term
  - sometimes: somebody leads
limits: { virtualTime: 1m }
