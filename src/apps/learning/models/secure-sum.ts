/**
 * The clients of a secure sum (src/protocols/learning/secure-sum) against a server that lies. Their real acts run in
 * real vaults, on the simulator's stand-ins for cryptography. Clients are named by their seats.
 *
 * The server takes the clients in turn. It may send each one the shares of any dealers, any list of survivors and the
 * request to mask, in any order and as often as it likes. Then it asks all of them for their shares, with every subset
 * of the signatures that it has. Taking turns loses nothing: clients hear only the server, and up to that last step no
 * request needs another client's answer.
 *
 * A second sum of the round follows, as a new attempt or as the same one, and any clients may restart before it. A
 * client that restarts within a sum is one that the server asks nothing more.
 */
import { defineModel } from '../../../checker/model-file.ts';
import type { Model, ModelProperty } from '../../../checker/model.ts';
import { safeThreshold, type SecureSumOptions } from '../../../protocols/learning/secure-sum/options.ts';
import {
  Clients,
  seatsIn,
  seatsText,
  type Advertised,
  type Client,
  type Seats,
  type Setting,
} from './secure-sum/clients.ts';
import { exposureOf, nothingExposed, type Exposure } from './secure-sum/exposure.ts';

export type State = {
  readonly sum: number;
  /** The honest client that the server talks to. After the last one, all have been asked for their shares. */
  readonly turn: number;
  readonly clients: readonly number[];
  /** The clients whose updates were in an unmasked sum before this one. */
  readonly summed: Seats;
};

export type Action = { readonly text: string; readonly to: State };

const union = (sets: readonly Seats[]): Seats => sets.reduce((all, seats) => all | seats, 0);

function clientText({ dealt, dealers, isMasked, signed }: Client): string {
  if (dealt === null) return 'out';
  if (signed.length > 0) return `signed ${signed.map(([list]) => seatsText(list)).join(' and ')}`;
  return isMasked ? 'masked' : dealers === 0 ? 'dealt' : `holds ${seatsText(dealers)}`;
}

/** One action for each attempt and each set of clients whose restart makes a difference. */
function secondSums(clients: Clients, state: State, summed: Seats): Action[] {
  return [1, 2].flatMap((attempt) => {
    const [kept, restarted] = [false, true].map((restarts) =>
      state.clients.map((id, seat) => clients.advertise(seat, id, 2, attempt, restarts)),
    ) as [Advertised[], Advertised[]];
    const differing = union(kept.map(({ id }, seat) => Number(id !== restarted[seat]!.id) << seat));
    const actions: Action[] = [];
    for (let restarts = 0; restarts <= differing; restarts += 1) {
      if ((restarts & ~differing) !== 0) continue;
      const advertised = kept.map((one, seat) => ((restarts >> seat) & 1 ? restarted[seat]! : one));
      const text = `${restarts === 0 ? '' : `clients ${seatsText(restarts)} restart, and `}the server opens attempt ${attempt} again`;
      actions.push({ text, to: { sum: 2, turn: 0, clients: clients.deal(advertised, 2, attempt), summed } });
    }
    return actions;
  });
}

function propertiesOf(
  { options }: Setting,
  threshold: number,
  exposure: (state: State) => Exposure,
): ModelProperty<State>[] {
  const least = threshold - options.colluders;
  const twice = (state: State): Seats =>
    union(exposure(state).sums.map((seats, index, all) => seats & (state.summed | union(all.slice(0, index)))));
  const bothSecrets: ModelProperty<State> = {
    name: 'the server never can restore both secrets of an honest client',
    kind: 'always',
    holds: (state) => exposure(state).bothSecrets === 0,
    because: (state) =>
      `it has enough shares of the seeds and of the keys of ${seatsText(exposure(state).bothSecrets)}`,
  };
  return [
    ...(options.protocol === 'lightsecagg' ? [] : [bothSecrets]),
    {
      name: 'no update is in two unmasked sums',
      kind: 'always',
      holds: (state) => twice(state) === 0,
      because: (state) => `the updates of ${seatsText(twice(state))} are`,
    },
    {
      name: 'an unmasked sum has threshold − colluders honest updates',
      kind: 'always',
      holds: (state) => exposure(state).sums.every((seats) => seatsIn(seats).length >= least),
      because: (state) =>
        `the server can unmask ${exposure(state).sums.map(seatsText).join(' and ')}, and a sum needs ${least}`,
    },
    {
      name: 'shares are revealed for one list of survivors only',
      kind: 'always',
      holds: (state) => exposure(state).lists.length <= 1,
      because: (state) => `clients revealed shares for ${exposure(state).lists.map(seatsText).join(' and ')}`,
    },
    { name: 'a sum is unmasked', kind: 'sometimes', holds: (state) => exposure(state).sums.length > 0 },
  ];
}

export const model = defineModel({
  name: 'secure-sum',
  about: 'The real clients of a secure sum keep their updates from a server that lies at every step.',
  parameters: {
    protocol: {
      about: 'secagg+ has a ring of two neighbours',
      default: 'secagg',
      oneOf: ['secagg', 'secagg+', 'lightsecagg'],
    },
    clients: { about: 'how many clients there are, with those that collude', default: 4, min: 3, max: 5 },
    colluders: { about: 'how many clients collude with the server', default: 0, min: 0, max: 2 },
    threshold: { about: 'raised to the least safe one, as each client does', default: 2, min: 2, max: 5 },
    sums: { about: 'how many sums the server may open in the round', default: 2, min: 1, max: 2 },
    bug: {
      about:
        'trusting: every signature is accepted; unplanned: the options allow for no colluders; forgetful: a restart loses the disk',
      default: 'none',
      oneOf: ['none', 'trusting', 'unplanned', 'forgetful'],
    },
  },
  build({ protocol, clients: count, colluders, threshold, sums, bug }): Omit<Model<State, Action>, 'name' | 'about'> {
    const planned = bug === 'unplanned' ? 0 : colluders;
    const options = {
      protocol,
      colluders: planned,
      threshold: Math.max(threshold, safeThreshold(count, planned)),
      groups: 1,
      stepTimeout: 1,
      ...(protocol === 'secagg+' && { neighbours: 2 * (planned + 1) }),
    } as SecureSumOptions;
    const honest = count - colluders;
    const setting = { options, clients: count, honest, bug };
    const clients = new Clients(setting);
    let last: readonly [State | null, Exposure] = [null, nothingExposed];
    const exposure = (state: State): Exposure => {
      if (state.turn < honest) return nothingExposed;
      if (last[0] !== state) last = [state, exposureOf(clients, setting, state.clients)];
      return last[1];
    };
    return {
      assumptions: [
        `${honest} honest clients and ${colluders} colluding, threshold ${options.threshold}, ${sums} sums in one round.`,
        'The clients of a sum get the same keys. The server forges nothing, and uses the shares and signatures of a sum only within it.',
      ],
      init(): State[] {
        const advertised = Array.from({ length: honest }, (_, seat) => clients.advertise(seat, undefined, 1, 1, false));
        return [{ sum: 1, turn: 0, clients: clients.deal(advertised, 1, 1), summed: 0 }];
      },
      actions(state: State): Action[] {
        const { turn } = state;
        if (turn === honest) return state.sum < sums ? secondSums(clients, state, union(exposure(state).sums)) : [];
        const text =
          turn + 1 < honest ? `the server turns to client ${turn + 1}` : 'the server asks all clients for their shares';
        const requests = clients
          .movesOf(state.clients[turn]!)
          .map((move) => ({ text: move.text, to: { ...state, clients: state.clients.with(turn, move.to) } }));
        return [...requests, { text, to: { ...state, turn: turn + 1 } }];
      },
      next: (_: State, { to }: Action) => to,
      fingerprint(state, words) {
        for (const word of [state.sum, state.turn, state.summed, ...state.clients]) words.word(word);
      },
      properties: propertiesOf(setting, options.threshold, exposure),
      actionText: ({ text }) => text,
      describe: (state) => ({
        sum: String(state.sum),
        turn: state.turn < honest ? `client ${state.turn}` : 'over',
        ...Object.fromEntries(state.clients.map((id, seat) => [`client ${seat}`, clientText(clients.client(id))])),
        revealed: exposure(state).lists.map(seatsText).join(' and ') || 'nothing',
        unmasked: exposure(state).sums.map(seatsText).join(' and ') || 'nothing',
      }),
    };
  },
});
