/** A small training on three machines, whose workers are behind tunnels with these routes. */
export const training = {
  name: 'hidden',
  nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 },
  training: {
    model: 'bowl',
    dimensions: 8_000,
    rounds: 2,
    quorum: '100%',
    roundTimeout: 'off',
    joinTimeout: 'off',
  },
  expect: [{ eventually: 'training finished' }],
};

export const tunnelledTraining = (routes: readonly object[], gateway = 0): Record<string, unknown> => ({
  ...training,
  nodes: { ...training.nodes, 'tunnel-client': 2, 'tunnel-server': 1, gateway },
  machines: [
    { worker: '0..1', 'tunnel-client': '0..1' },
    { bootstrap: 0, aggregator: 0, client: 0, 'tunnel-server': 0 },
  ],
  carry: [{ nodes: 'worker', over: 'tunnels' }],
  tunnels: { routes, giveUpAfter: '30s', silenceFloor: '5s' },
});
