name: listener
draws: 3
roles: { listener: ../src/listener.ts }
nodes: { gossiper: 2, listener: 1 }
expect: [{ sometimes: overheard }]
