/** What the server can compute from the shares of all clients together. */
import { shareHoldersOf } from '../../../../protocols/learning/secure-sum/rules.ts';
import { seatsIn, type Client, type Clients, type Given, type Seats, type Setting } from './clients.ts';

export interface Exposure {
  /** The lists of survivors for which an honest client revealed anything. */
  readonly lists: readonly Seats[];
  /** The honest clients whose seed and pairwise key can both be restored. */
  readonly bothSecrets: Seats;
  /** The least sets of honest clients whose updates the server can add up without a mask. */
  readonly sums: readonly Seats[];
}

export const nothingExposed: Exposure = { lists: [], bothSecrets: 0, sums: [] };

const has = (seats: Seats, seat: number): boolean => ((seats >> seat) & 1) === 1;

/**
 * A pair's mask goes if the key of either is known, and otherwise only in a sum of two vectors that both contain it.
 */
function sumsOfPairwiseMasks(honest: readonly Client[], seeds: Seats, keys: Seats): Seats[] {
  const everyone = (1 << honest.length) - 1;
  const hidden = honest.map(({ seat, dealers }) => (has(keys, seat) ? 0 : dealers & everyone & ~keys & ~(1 << seat)));
  const isFree = (seat: number): boolean =>
    honest[seat]!.isMasked && has(seeds, seat) && seatsIn(hidden[seat]!).every((other) => has(hidden[other]!, seat));
  const closureOf = (seats: Seats): Seats => {
    const wider = seatsIn(seats).reduce((all, seat) => all | hidden[seat]!, seats);
    return wider === seats ? seats : closureOf(wider);
  };
  return [...new Set(honest.map(({ seat }) => closureOf(1 << seat)))].filter((seats) => seatsIn(seats).every(isFree));
}

export function exposureOf(clients: Clients, setting: Setting, ids: readonly number[]): Exposure {
  const { group } = clients;
  const honest = ids.map((id) => clients.client(id));
  const answers = honest.map((client) => clients.answersOf(client, honest));
  const lists = [...new Set(answers.flat().map(({ list }) => list))];
  const colludersAt = (seat: number): number =>
    shareHoldersOf(group, seat).filter((holder) => holder >= setting.honest).length;
  if (lists.length === 0 && setting.clients - setting.honest < group.sharesNeeded) return nothingExposed;
  const giving = (test: (given: Given) => boolean): number => answers.filter((own) => own.some(test)).length;
  if (setting.options.protocol === 'lightsecagg') {
    const decoded = lists.filter((list) => giving((given) => given.list === list) + colludersAt(0) >= group.threshold);
    const sums = decoded.map((list) => list & ((1 << honest.length) - 1));
    return {
      lists,
      bothSecrets: 0,
      sums: sums.filter((seats) => seatsIn(seats).every((seat) => honest[seat]!.isMasked)),
    };
  }
  const restored = (kind: 'seeds' | 'keys'): Seats =>
    honest.reduce((seats, { seat, dealt }) => {
      const shares = dealt === null ? 0 : giving((given) => has(given[kind], seat)) + colludersAt(seat);
      return shares >= group.sharesNeeded ? seats | (1 << seat) : seats;
    }, 0);
  const seeds = restored('seeds');
  const keys = restored('keys');
  return { lists, bothSecrets: seeds & keys, sums: sumsOfPairwiseMasks(honest, seeds, keys) };
}
