/** A role with bugs that no fault on a frame can bring about. */
import { always, protocol, role, Schema, withDefault } from 'orrery';

const race = protocol('race', {
  messages: { Hello: {} },
  observations: { checked: { isWrong: Schema.Boolean }, greeted: {} },
  transport: 'datagram',
});

const nothingIsWrong = always('nothing is wrong', {
  protocol: race,
  on: { checked: ({ isWrong }) => !isWrong, greeted: (_, { at }) => at % 1_000_000 > 0 },
});

/** The first node greets the second after one second, and the second greets the first after five. */
export const racer = role('racer', {
  protocol: race,
  knows: ['racer'],
  properties: [nothingIsWrong],
  options: {
    bug: withDefault(Schema.Literals(['none', 'late timer', 'three copies', 'rare numbers', 'no time']), 'none'),
  },
  state: { hasGreeted: false, greetings: 0, isLucky: false },
  start: (node) => node.after(node.self === 'racer-00' ? '1s' : '5s', 'greet'),
  timers: {
    greet(node) {
      node.set({ hasGreeted: true, isLucky: node.options.bug === 'rare numbers' && node.random() < 0.002 });
      node.send(node.self === 'racer-00' ? 'racer-01' : 'racer-00', 'Hello', {});
    },
  },
  on: {
    Hello(_, node) {
      const { bug } = node.options;
      const { hasGreeted, greetings, isLucky } = node.state;
      node.set({ greetings: greetings + 1 });

      if (bug === 'no time') node.observe('greeted', {});
      const isWrong =
        (bug === 'late timer' && node.self === 'racer-00' && !hasGreeted) ||
        (bug === 'three copies' && greetings === 2) ||
        (isLucky && node.random() > 0.998);
      node.observe('checked', { isWrong });
    },
  },
});
