/**
 * The groups of a secure sum, their graphs and their thresholds. Each client computes them itself, from its own
 * options.
 */
import { childKey, drawUniform, numberedKey, seedKey } from '../../../kernel/draws.ts';
import { compareText, type NodeId } from '../../../kernel/ids.ts';
import { shareHoldersMax, safeThreshold, type SecureSumOptions } from './options.ts';

/**
 * A client masks one vector in a round, in one of its attempts. A vector has `length` little-endian words of 64 bits.
 */
export type Sum = {
  readonly round: number;
  readonly attempt: number;
  readonly clients: readonly NodeId[];
  readonly length: number;
  /** What the vectors are computed from. Clients that are told different things here cannot be in one sum. */
  readonly about: { readonly [name: string]: string | number };
};

export type SumGroup = {
  /** In the order of the ring. A member's index is its *seat*. */
  readonly members: readonly NodeId[];
  readonly length: number;
  readonly colluders: number;
  /** How many members must stay to the end. */
  readonly threshold: number;
  /** The neighbours on each side of a seat; null if all members are neighbours. */
  readonly reach: number | null;
  /** How many shares restore a secret. */
  readonly sharesNeeded: number;
};

/**
 * Shuffles the clients by a draw that depends only on the round and their ids, and deals them into groups. The server
 * therefore cannot choose a client's neighbours by reordering `clients` or by starting another attempt.
 */
export function formSumGroups(
  options: SecureSumOptions,
  { round, clients, length }: Pick<Sum, 'round' | 'clients' | 'length'>,
): SumGroup[] {
  const { groups, colluders, neighbours = Infinity } = options;
  const key = numberedKey(seedKey(0, 0), round >>> 0);
  const ring = [...new Set(clients)]
    .map((client) => ({ client, rank: drawUniform(childKey(key, client), 0) }))
    .sort((a, b) => a.rank - b.rank || compareText(a.client, b.client))
    .map(({ client }) => client);
  return Array.from({ length: groups }, (_, group) => {
    const members = ring.filter((_client, index) => index % groups === group);
    const threshold = Math.max(options.threshold, safeThreshold(members.length, colluders));
    if (neighbours >= members.length - 1) {
      return { members, length, colluders, threshold, reach: null, sharesNeeded: threshold };
    }
    return {
      members,
      length,
      colluders,
      threshold,
      reach: neighbours / 2,
      sharesNeeded: safeThreshold(neighbours + 1, colluders),
    };
  });
}

/**
 * The seats that hold shares of a seat's secrets: itself and its neighbours in a Harary graph (Bell et al., CCS 2020).
 */
export function shareHoldersOf({ members, reach }: SumGroup, seat: number): number[] {
  if (reach === null) return [...members.keys()];
  return Array.from({ length: 2 * reach + 1 }, (_, index) => (seat - reach + index + members.length) % members.length);
}

/** The seats (indices in the group) of those `clients` that are members of the group, in ascending order. */
export function seatsOf({ members }: SumGroup, clients: readonly NodeId[]): number[] {
  const chosen = new Set(clients);
  return [...members.keys()].filter((seat) => chosen.has(members[seat]!));
}

/**
 * Whether a sum may go on with only these seats present. At least `threshold` must be present. On a sparse graph, each
 * seat also needs `sharesNeeded` present holders, so that its secrets can be restored, and every `reach` seats in a row
 * need more than `colluders` present ones. The honest clients are then connected wherever the colluders sit, so the
 * server cannot unmask the sum of a subset of them.
 */
export function isSumQuorum(group: SumGroup, seats: readonly number[]): boolean {
  const { members, threshold, reach, colluders, sharesNeeded } = group;
  if (seats.length < threshold) return false;
  const isPresent = new Uint8Array(members.length);
  for (const seat of seats) isPresent[seat] = 1;
  // before[i]: how many of the first i seats are present, going round the ring twice.
  const before = new Uint16Array(2 * members.length + 1);
  for (let seat = 0; seat < 2 * members.length; seat += 1) {
    before[seat + 1] = before[seat]! + isPresent[seat % members.length]!;
  }
  const countFrom = (first: number, length: number): number => before[first + length]! - before[first]!;
  if (countFrom(0, members.length) < threshold) return false;
  if (reach === null) return members.length <= shareHoldersMax;
  return members.every(
    (_, first) => countFrom(first, 2 * reach + 1) >= sharesNeeded && countFrom(first, reach) > colluders,
  );
}
