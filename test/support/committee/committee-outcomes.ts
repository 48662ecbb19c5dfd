/** What a small committee can come to, explored whole: for comparisons of the networks that a proof may assume. */
import type { CommitteeBounds, Network } from '../../../src/apps/learning/models/round-commit/actions.ts';
import { Committee, type State } from '../../../src/apps/learning/models/round-commit/committee.ts';
import { keyOfMemory } from '../../../src/apps/learning/models/round-commit/memories.ts';
import { canonicalSeat, firstSeat } from '../../../src/apps/learning/models/round-commit/seat.ts';
import { encode } from '../../../src/kernel/codec.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';

const members = [0, 1, 2].map((place) => makeNodeId('aggregator', place));
const quiet: CommitteeBounds = {
  terms: 2,
  candidacies: 0,
  heartbeats: 0,
  refusals: 0,
  crashes: 0,
  cuts: 0,
  proposals: 0,
  network: 'echoes',
  disks: 'prompt',
};

/** All that members with their disks, and the promises about them, can come to, whatever is on its way then. */
function outcomesOf(bounds: Partial<CommitteeBounds>, begins: 'fresh' | 'led'): ReadonlySet<string> {
  const options = { electionTimeout: 0, heartbeatEvery: 0, checkpointEvery: 5, quorum: 2, trustDisk: true };
  const committee = new Committee(members, { ...quiet, ...bounds }, options);
  const fresh = committee.begin(
    members.map((node) => firstSeat(node, members)),
    [],
  );
  const first = begins === 'fresh' ? fresh : committee.settled(fresh, 0);
  const seatKeys: string[] = [];
  const keyOf = (state: State): string => {
    const seats = members.map(
      (_, place) => (seatKeys[state[place]!] ??= toHex(encode(canonicalSeat(committee.seatAt(state, place))))),
    );
    const term = Math.min(...members.map((_, place) => committee.seatAt(state, place).state.term));
    const { memories } = committee.parts;
    return [...seats, keyOfMemory(memories.memory(memories.electionsSince(state.at(-2)!, term)))].join(' ');
  };
  const seen = new Set([String(first)]);
  const outcomes = new Set([keyOf(first)]);
  const waiting = [first];
  for (let state = waiting.pop(); state !== undefined; state = waiting.pop()) {
    for (const action of committee.actions(state)) {
      const next = committee.next(state, action);
      if (next === null || seen.has(String(next))) continue;
      seen.add(String(next));
      outcomes.add(keyOf(next));
      waiting.push(next);
    }
  }
  return outcomes;
}

/** Outcomes of another network, and those among them that echoes never come to. */
export function outcomesBeside(network: Network, bounds: Partial<CommitteeBounds>, begins: 'fresh' | 'led' = 'led') {
  const elsewhere = outcomesOf({ ...bounds, network }, begins);
  const echoed = outcomesOf({ ...bounds, network: 'echoes' }, begins);
  return { outcomes: elsewhere.size, missing: [...elsewhere].filter((outcome) => !echoed.has(outcome)) };
}
