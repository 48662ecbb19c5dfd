/**
 * A session of a tunnel that moves between two links, while the server sends. The outbox is that of the real ends.
 *
 * The client may move at any time, so every false alarm is covered. A link may fall silent in one direction, or close
 * and be replaced.
 */
import { defineModel } from '../../../checker/model-file.ts';
import {
  acknowledge,
  duePieces,
  emptyOutbox,
  withPiece,
  type Outbox,
} from '../../../protocols/tunnels/tunnel/delivery.ts';

type Link = {
  /** To the server: an acknowledgement, with the turn of a move or 0. To the client: the numbers of pieces. */
  readonly up: readonly { readonly next: number; readonly turn: number }[];
  readonly down: readonly number[];
  readonly sent: number;
  readonly silent: 'up' | 'down' | null;
};

type State = {
  readonly links: readonly Link[];
  readonly client: { readonly link: number | null; readonly turn: number; readonly expected: number };
  readonly server: { readonly link: number | null; readonly turn: number; readonly outbox: Outbox };
  readonly failures: number;
  readonly sawGap: boolean;
  readonly sawRepeat: boolean;
};

type Action = {
  readonly what: 'write' | 'move' | 'up' | 'down' | 'silence up' | 'silence down' | 'close';
  readonly link: number;
};

const newLink: Link = { up: [], down: [], sent: 0, silent: null };

const withLink = (state: State, link: number, changes: Partial<Link>): State => ({
  ...state,
  links: state.links.with(link, { ...state.links[link]!, ...changes }),
});

function serverSends(state: State): State {
  const { link, outbox } = state.server;
  const due = link === null ? [] : duePieces(outbox, state.links[link]!.sent).map(({ seq }) => seq);
  return due.length === 0
    ? state
    : withLink(state, link!, { down: [...state.links[link!]!.down, ...due], sent: due.at(-1)! + 1 });
}

function clientHears(state: State, link: number): State {
  const {
    up,
    down: [seq, ...down],
  } = state.links[link]!;
  const { expected } = state.client;
  const next = seq === expected ? expected + 1 : expected;
  const seen = { sawGap: state.sawGap || seq! > expected, sawRepeat: state.sawRepeat || seq! < expected };
  return {
    ...withLink(state, link, { down, up: [...up, { next, turn: 0 }] }),
    client: { ...state.client, expected: next },
    ...seen,
  };
}

function serverHears(state: State, link: number, countsTurns: boolean): State {
  const [heard, ...up] = state.links[link]!.up;
  const { next, turn } = heard!;
  const move = turn > (countsTurns ? state.server.turn : 0) ? { link, turn } : {};
  const { outbox } = acknowledge(state.server.outbox, next)!;
  return serverSends({ ...withLink(state, link, { up }), server: { ...state.server, ...move, outbox } });
}

function after(state: State, { what, link }: Action, countsTurns: boolean): State {
  const { client, server, failures } = state;
  if (what === 'up') return serverHears(state, link, countsTurns);
  if (what === 'down') return clientHears(state, link);
  if (what === 'write') {
    const outbox = withPiece(server.outbox, { type: 'end', seq: server.outbox.next, flow: 1 });
    return serverSends({ ...state, server: { ...server, outbox } });
  }
  if (what === 'move') {
    const turn = client.turn + 1;
    const up = [...state.links[link]!.up, { next: client.expected, turn }];
    return { ...withLink(state, link, { up }), client: { ...client, link, turn } };
  }
  if (what !== 'close') {
    return { ...withLink(state, link, { silent: what === 'silence up' ? 'up' : 'down' }), failures: failures + 1 };
  }
  const off = <End extends { readonly link: number | null }>(end: End): End =>
    end.link === link ? { ...end, link: null } : end;
  return { ...withLink(state, link, newLink), client: off(client), server: off(server), failures: failures + 1 };
}

const deliveries = ({ links }: State): Action[] =>
  links.flatMap((one, link) =>
    (['up', 'down'] as const)
      .filter((way) => one[way].length > 0 && one.silent !== way)
      .map((what) => ({ what, link })),
  );

/** The client is on a link that works, and nothing can arrive. */
const isAtRest = (state: State): boolean =>
  state.client.link !== null && state.links[state.client.link]!.silent === null && deliveries(state).length === 0;

export const model = defineModel({
  name: 'session-move',
  about: 'A session of a tunnel moves between two links, and loses nothing.',
  parameters: {
    pieces: { about: 'the pieces that the server sends', default: 2, min: 1, max: 8 },
    moves: { about: 'the most moves of the client', default: 3, min: 1, max: 8 },
    failures: { about: 'the most failures of links', default: 1, min: 0, max: 4 },
    turns: { about: 'whether the server ignores a move that a later one has overtaken', default: true },
  },
  build: ({ pieces, moves, failures, turns }) => ({
    init: (): State[] => [
      {
        links: [newLink, newLink],
        client: { link: null, turn: 0, expected: 0 },
        server: { link: null, turn: 0, outbox: emptyOutbox },
        failures: 0,
        sawGap: false,
        sawRepeat: false,
      },
    ],
    actions: (state: State): Action[] => [
      ...deliveries(state),
      ...(state.server.outbox.next < pieces ? [{ what: 'write', link: 0 } as const] : []),
      ...[0, 1].flatMap((link) =>
        [
          ...(state.client.turn < moves && state.client.link !== link ? (['move'] as const) : []),
          ...(state.failures < failures ? (['silence up', 'silence down', 'close'] as const) : []),
        ].map((what) => ({ what, link })),
      ),
    ],
    next: (state: State, action: Action) => after(state, action, turns),
    properties: [
      { name: 'the client never sees a gap', kind: 'always', holds: ({ sawGap }: State) => !sawGap },
      {
        name: 'at rest on a working link, all is delivered and acknowledged',
        kind: 'always',
        holds: (state: State) =>
          !isAtRest(state) ||
          (state.client.expected === state.server.outbox.next && state.server.outbox.pieces.length === 0),
      },
      { name: 'a piece arrives twice', kind: 'sometimes', holds: ({ sawRepeat }: State) => sawRepeat },
    ],
    actionText: ({ what, link }: Action) => (what === 'write' ? 'the server writes' : `link ${link}: ${what}`),
  }),
});
