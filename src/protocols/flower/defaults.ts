/** The keys of a scenario that a Flower project gets where its user writes none. */

/**
 * A wait for a message's default TTL of 12 hours is no stall, so a run stops only after a day, or once nothing can
 * change any more.
 */
export const projectDefaults = {
  nodes: { superlink: 1, supernode: 4 },
  limits: { virtualTime: '24h', stalledAfter: 'certain' },
  expect: [{ eventually: 'the ServerApp ends' }],
} as const;

/**
 * The `chaos` of a hunt. No node stays dead, because an app may rightly wait for it. Outages may last well beyond the
 * minute after which a node is offline, and the slowest calls exceed the hour for which Flower's strategies wait.
 */
export const projectChaos = {
  until: '3m',
  atOnce: { supernode: 'all' },
  kinds: ['kill', 'leave', 'pause', 'compute', 'slow'],
  strikes: '2..8',
  together: '70%',
  lasting: '15s..170s',
  at: ['flower-pushed', 'flower-collected', 'flower-node-started'],
  strength: { fail: '100%', slow: 600 },
} as const;
