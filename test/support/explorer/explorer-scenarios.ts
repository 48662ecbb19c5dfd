/** Scenarios for tests and figures of the explorer. */

/**
 * Fifty nodes that hand a token round. No datagram is lost, so that what the last line but one asks for never happens,
 * until somebody takes a message away.
 */
export const carefulRing = `
name: careful-ring
about: A token goes round a ring of fifty, and no datagram is lost.
roles: { ring-starter: ../examples/ring/ring-starter.ts, ring-member: ../examples/ring/ring-member.ts }
nodes: { ring-starter: 1, ring-member: 49 }
ring: { tokens: 1, laps: 3, repeatAfter: 2s }
network: { profile: lan }
expect:
  - always: a token takes each hop once
  - sometimes: a token was repeated
  - eventually: every token came home
`;

/** Real training, as little of it as there can be. */
export const smallTraining = `
name: small-training
about: Two workers train a small model for one round.
nodes: { bootstrap: 2, aggregator: 3, worker: 2, client: 1 }
training: { dataset: digits, model: softmax, rounds: 1 }
network: { profile: lan }
expect:
  - always: one model per round
  - sometimes: a bootstrap learned of a node from another
`;

/** Twenty seconds of training by fifty nodes, in which nobody is asked a second time: one lost message stops it. */
export const forgetful = `
name: forgetful
about: Forty workers train, and a model that was sent once is not sent again.
nodes: { bootstrap: 3, aggregator: 5, worker: 40, client: 2 }
training: { model: bowl, rounds: 5, roundTimeout: off, resendAfter: 1000s }
network: { profile: wan }
expect:
  - always: one model per round
  - sometimes: the committee took a checkpoint
  - eventually: training finished
limits: { virtualTime: 20s }
`;

/**
 * The leader of view 3 misses two validators, and only the unheard validator-00 sees its notarization. Two later
 * leaders lie.
 */
export const forksAndProofs = `
name: forks-and-proofs
nodes: { validator: 7, light-client: 3 }
ledger: { epochBlocks: 6, unbondingBlocks: 40 }
lightClients: { transfers: { payers: 2, count: 16, every: 100ms, amount: 10 } }
wrap:
  validator: [{ ids: [validator-05], as: equivocator }, { ids: [validator-06], as: forger }]
faults:
  - { id: unheard, at: { observe: view-entered, where: { epoch: 0, view: 3 } }, for: 2s,
      link: { from: { id: validator-00 }, to: all, hold: true } }
  - { id: missed, frame: { identity: validator-02#0>validator-01 BlockProposed vote=notarize epoch=0 view=3 /0, verdict: drop } }
  - { id: missed-too, frame: { identity: validator-02#0>validator-03 BlockProposed vote=notarize epoch=0 view=3 /0, verdict: drop } }
limits: { virtualTime: 8s }
expect:
  - sometimes: a notarized block was abandoned
  - sometimes: a double vote was slashed
  - sometimes: an epoch ended
  - sometimes: head-refused
`;
