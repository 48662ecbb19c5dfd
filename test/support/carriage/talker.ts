/** Counts to its peers over a stream. The planted bug: with `hasty`, a talker takes the end of a link for an answer. */
import { always, Count, protocol, role, Schema, withDefault } from 'orrery';

const talk = protocol('talk', {
  messages: { Ask: { turn: Count }, Answer: { turn: Count } },
  keys: { Ask: ['turn'], Answer: ['turn'] },
  observations: { heard: { from: Schema.String, turn: Count }, answered: { turn: Count }, done: {} },
  options: { hasty: withDefault(Schema.Boolean, false) },
});

const heardFirst = always('an answered turn was heard', {
  protocol: talk,
  memory: { heard: new Set<number>() },
  on: {
    heard: ({ turn }, { memory }) => memory.heard.add(turn).has(turn),
    answered: ({ turn }, { memory }) => memory.heard.has(turn),
  },
});

const turns = 10;

export default role('talker', {
  protocol: talk,
  knows: ['talker'],
  properties: [heardFirst],
  state: { turn: 0 },
  start(node) {
    if (node.self === 'talker-00') node.every('500ms', 'ask');
  },
  timers: {
    ask(node) {
      if (node.state.turn < turns) node.send('talker-01', 'Ask', { turn: node.state.turn });
    },
  },
  on: {
    Ask({ turn }, node) {
      node.observe('heard', { from: node.from, turn });
      node.send(node.from, 'Answer', { turn });
    },
    Answer({ turn }, node) {
      if (turn !== node.state.turn) return;
      node.observe('answered', { turn });
      node.set({ turn: turn + 1 });
      if (turn + 1 === turns) node.observe('done');
    },
    linkDown(_, node) {
      if (node.options.hasty && node.self === 'talker-00') node.observe('answered', { turn: node.state.turn });
    },
  },
});
