/**
 * Resource leak: a lobby remembers every visit, and a guest that crashed never signs out.
 *
 * A lobby has one entry a guest. With the bug, it has one a visit, and forgets a visit only when it is told.
 */
import { defineRole, observe } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, nodesOf, sometimes, switchOf } from '../stage.ts';

const bounded = always(
  'a lobby holds no more than there are guests',
  ['lobby-entered'],
  () => ({}),
  (_, observation) => {
    const { held, guests } = observation.data as { held: number; guests: number };
    if (held <= guests) return satisfied;
    return violated(`the lobby holds ${held} entries for ${guests} guests`, factOf(observation, `${held} entries`));
  },
);

export const lobbyProtocol = defineProtocol({
  name: 'lobby',
  about: 'Guests come and go.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of guests', byzantine: 'none' },
  messages: [
    defineMessage('LobbyEntered', { visit: CountSchema }, ['visit']),
    defineMessage('LobbyLeft', { visit: CountSchema }, ['visit']),
  ],
  records: { 'lobby-entered': 'a guest entered, with the number of entries in the lobby' },
  section: switchOf('lobby', 'A lobby for guests.'),
  invariants: [bounded],
  phrases: [sometimes('a guest came', 'lobby-entered')],
  measures: [],
});

type Context = { readonly planted: boolean; readonly guests: number; readonly held: readonly string[] };

export default defineRole({
  name: 'lobby',
  about: 'Remembers who is there.',
  protocols: [lobbyProtocol],
  knows: ['guest'],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({ planted: isPlanted(input, 'lobby'), guests: nodesOf(input, 'guest').length, held: [] }),
    hear({ planted, guests, held }, { type, from, message }) {
      if (type !== 'LobbyEntered' && type !== 'LobbyLeft') return {};
      const entry = planted ? `${from} ${message['visit']!}` : from;
      const others = held.filter((one) => one !== entry);
      if (type === 'LobbyLeft') return { context: { held: others } };
      const now = [...others, entry];
      return { context: { held: now }, commands: [observe('lobby-entered', { held: now.length, guests })] };
    },
  }),
});
