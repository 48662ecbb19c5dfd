/** The state of an aggregator that is made by hand: one of two members, in round 5 of term 2, with four workers. */
import { makeRosterTree } from '../../../../src/actors/learning/roster-tree.ts';
import { makeNodeTable } from '../../../../src/actors/learning/roster.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { firstMember } from '../../../../src/protocols/learning/round-commit/committee.ts';
import { firstLedger } from '../../../../src/protocols/learning/round-commit/ledger.ts';

export const [self, other] = ['aggregator-00', 'aggregator-01'];
export const worker = (index: number): string => makeNodeId('worker', index);
export const blob = (name: string, bytes = 8) => ({ blob: name, bytes });

/** The ledger's rows of so many workers. */
export const admitted = (count: number, removed = '') =>
  Array.from({ length: count }, (_, index) => ({ worker: worker(index), among: count, removed }));

/** The row of a worker that has 10 samples and is awaited. */
export const awaited = (index: number, fields = {}) => ({
  node: worker(index),
  cut: 'known',
  samples: 10,
  suspected: false,
  update: null,
  leaving: null,
  failure: null,
  previous: null,
  opened: null,
  knownRound: 0,
  pulse: { heardUs: 0 },
  ...fields,
});

/** The row of a worker whose update was accepted. */
export const delivered = (index: number) => awaited(index, { update: { update: blob(`u${index}`), samples: 10 } });

/** The entry of a part for the update of `delivered`. */
export const countedOf = (index: number) => ({ worker: worker(index), digest: `u${index}`, samples: 10 });

/** A complete part of the open round, with the updates of these workers. */
export const partOf = (node: string, indices: number[], fields = {}) => ({
  node,
  term: 2,
  version: 3,
  round: 5,
  attempt: 0,
  life: 0,
  complete: true,
  counted: indices.map(countedOf),
  sum: indices.length === 0 ? null : blob(`sum of ${node}`),
  samples: 10 * indices.length,
  fingerprint: 0,
  ...fields,
});

/** The changes under `options`, `agreement` and `ledger` replace single fields of these. */
export function aggregatorWith({
  options = {},
  agreement = {},
  ledger = {},
  workers = [],
  parts = [],
  ...others
} = {}) {
  const members = [self, other];
  return {
    options: {
      model: { name: 'softmax', inputs: 1, classes: 2 },
      rounds: 9,
      seed: 7,
      quorum: 0.75,
      roundTimeout: 1_000,
      aggregate: { name: 'mean' },
      ...options,
    },
    agreement: {
      ...firstMember(self, members, 0),
      term: 2,
      leader: other,
      bulletin: { version: 3, serving: members },
      ...agreement,
    },
    ledger: { ...firstLedger(), round: 4, model: blob('m4'), modelBefore: blob('m3'), workers: admitted(4), ...ledger },
    committee: { quorum: 2 },
    declaredWorkers: 4,
    openRound: 5,
    assignedUnder: { term: 2, version: 3 },
    workers: makeRosterTree(workers),
    parts: makeNodeTable(parts),
    claims: makeRosterTree([]),
    proofs: makeNodeTable([]),
    fetches: makeNodeTable([]),
    publicKeys: {},
    offered: null,
    offers: [],
    requested: { term: 0, round: 0, attempt: 0 },
    making: null,
    merging: null,
    verifying: null,
    keyCount: 0,
    heldUpdates: [],
    lacking: [],
    partRequests: 0,
    overdue: false,
    stopReason: null,
    ...others,
  };
}
