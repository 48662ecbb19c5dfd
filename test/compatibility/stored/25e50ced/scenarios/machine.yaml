name: machine
draws: 3
roles: { tally: ../src/tally.ts }
nodes: { tally: 3 }
machines: [[tally-00, tally-01, tally-02]]
expect: [{ sometimes: summed }]
