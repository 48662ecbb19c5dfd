name: greeting
draws: 3
roles: { greeter: { program: ./greeter.bundle, env: { WHO: world } } }
nodes: { greeter: 1 }
expect: [{ sometimes: program-exited }]
limits: { virtualTime: 1s }
