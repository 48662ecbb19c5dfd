/** The project in which accidents happen, and the description of a command that writes into it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../tidy/sources.ts';

export interface Writer {
  readonly line: string;
  /** Runs first. A text that it returns is added to the line. */
  readonly prepare?: (folder: string) => Promise<string | void> | void;
  /** Commands that make its input. */
  readonly after?: readonly string[];
  /** A command that succeeds only on a whole result. */
  readonly usedBy?: string;
  readonly exitCode?: number;
  /** A server has done its work when its output matches. */
  readonly until?: RegExp;
  readonly edit?: readonly [file: string, before: string, after: string];
  readonly refusesEdit?: boolean;
  /** It refuses to do its work a second time. */
  readonly isOnce?: boolean;
  /** It may move what is in its way to another name. */
  readonly movesAside?: boolean;
  /** Results that take the place of a user's file, as in earlier releases. The command says where that file is kept. */
  readonly replaces?: RegExp;
  /** Existing files that it is meant to change. */
  readonly updates?: RegExp;
  /** Results whose names or sizes differ from run to run. */
  readonly varying?: RegExp;
}

const training = `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, rounds: 2 }
expect: [{ sometimes: round-closed }]
`;

const ticker = `import { Count, always, protocol, role } from 'orrery';
const ticking = protocol('ticking', { messages: {}, observations: { ticked: { count: Count } } });
const tickerOf = (name, countMax) => role(name, {
  protocol: ticking,
  concludes: true,
  properties: [always(name + ' stays in range', { protocol: ticking, on: { ticked: ({ count }) => count <= countMax } })],
  state: { count: 0 },
  start: (node) => node.every('20ms', 'tick'),
  timers: {
    tick(node) {
      node.set({ count: node.state.count + 1 });
      node.observe('ticked', { count: node.state.count });
      if (node.state.count === 3) node.finish();
    },
  },
});
export const sound = tickerOf('sound', 3);
export const faulty = tickerOf('faulty', 2);
`;

const ticking = (role: string): string =>
  `name: ${role}\nroles: { ${role}: ./ticker.ts }\nnodes: { ${role}: 1 }\nexpect: [{ sometimes: ticked }]\n`;

const model = `import { defineModel } from 'orrery/checker';
export default defineModel({
  name: 'count', about: 'Counts to three.', parameters: {},
  build: () => ({
    init: () => [0],
    actions: (count) => (count < 3 ? ['add'] : []),
    next: (count) => count + 1,
    actionText: String,
    properties: [{ kind: 'always', name: 'is small', holds: (count) => count < 2 }],
  }),
});
`;

export const projectFiles: Readonly<Record<string, string>> = {
  'package.json': '{ "name": "mine", "type": "module" }\n',
  'small.yaml': training,
  'ticker.ts': ticker,
  'sound.yaml': ticking('sound'),
  'faulty.yaml': ticking('faulty'),
  'sweep.yaml': JSON.stringify({
    name: 'sweep',
    about: 'Ticks by nodes.',
    scenario: 'sound.yaml',
    seeds: 1,
    small: { seeds: 1 },
    axes: { nodes: { path: 'nodes.sound', values: [1, 2] } },
    measures: [{ measure: 'count', with: { of: 'ticked' }, as: 'ticks' }],
    charts: [{ chart: 'study-lines', title: 'Ticks', x: 'nodes', y: 'ticks' }],
  }),
  'model.ts': model,
  'factorial.asm': readFileSync(join(repositoryRoot, 'examples/contracts/factorial.asm'), 'utf8'),
};
