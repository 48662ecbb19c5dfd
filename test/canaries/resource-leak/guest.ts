/** Enters and leaves eight times; a guest that crashes in between does not sign out. See lobby.ts. */
import { defineRole, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { lobbyProtocol } from './lobby.ts';

type Context = { readonly lobby: string; readonly life: number; readonly turn: number };

const visits = 8;

export default defineRole({
  name: 'guest',
  about: 'Comes and goes.',
  protocols: [lobbyProtocol],
  knows: ['lobby'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ lobby: nodesOf(input, 'lobby')[0]!, life: input.incarnation, turn: 0 }),
    hear: () => ({}),
    tick: {
      everyMs: 400,
      act({ lobby, life, turn }) {
        const visit = life * visits + Math.floor(turn / 2);
        const message = { kind: turn % 2 === 0 ? 'LobbyEntered' : 'LobbyLeft', visit };
        return { context: { turn: turn + 1 }, commands: [send(lobby, message)] };
      },
    },
    done: ({ turn }) => turn >= 2 * visits,
  }),
});
