name: carried-talk
about: Two talkers of three count over a carrier of plain datagrams.
roles: { courier: ./courier.ts, talker: ./talker.ts }
nodes: { talker: 3, courier: 3 }
network: { latency: 20ms }
machines: [{ talker: all, courier: all }]
carry: [{ nodes: talker, over: couriers }]
expect:
  - eventually: done
limits: { virtualTime: 20s }
