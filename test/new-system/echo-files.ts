/** A whole system, by the paths of its files: a protocol with a section, a role, a verb, and what tests demand. */
export const echoFiles: Readonly<Record<string, string>> = {
  'src/actors/echo/echoer.ts': `/** Each node calls the others again and again, and answers their calls. */
import { described, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import { Count } from '../../authoring/actors/handlers/fields.ts';
import { protocol } from '../../authoring/actors/handlers/protocol.ts';
import { role } from '../../authoring/actors/handlers/role.ts';

const echoProtocol = protocol('echo', {
  messages: { EchoCall: { word: Count }, EchoReply: { word: Count } },
  observations: { 'echo-heard': { word: Count } },
  options: { word: described(withDefault(Count, 1), 'The number that nodes call.') },
});

export const echoer = role('echoer', {
  protocol: echoProtocol,
  knows: ['echoer'],
  start: (node) => node.every('1s', 'call'),
  timers: { call: (node) => node.send(node.known.echoer.filter((id) => id !== node.self), 'EchoCall', { word: node.options.word }) },
  on: {
    EchoCall: ({ word }, node) => node.send(node.from, 'EchoReply', { word }),
    EchoReply: ({ word }, node) => node.observe('echo-heard', { word }),
  },
});
`,

  'src/actors/echo/outline.ts': `/** What the framework knows of the system without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';

export const echoOutline: SystemOutline = { name: 'echo', about: 'Nodes answer each other.' };
`,

  'src/actors/echo/system.ts': `/** Nodes that answer each other. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { echoer } from './echoer.ts';
import { echoOutline } from './outline.ts';

export const echo: SystemDefinition = { ...echoOutline, roles: [echoer] };
`,

  'src/apps/echo/commands.ts': `/** Declares the verb of the system. */
import { examples } from '../../terminal/examples.ts';
import type { Verbs } from '../../terminal/verbs.ts';

export const verbs: Verbs = {
  echo(program, { terminal }) {
    program
      .command('echo <word>')
      .description('print a word twice')
      .addHelpText('after', examples(['a greeting', 'orrery echo hello'], ['a number', 'orrery echo 7']))
      .action((word: string) => terminal.result([word, word].join(' ')));
  },
};
`,

  'test/actors/echo/cases.ts': `/** What the tests of all systems need to know of this one. */
import type { SystemCases } from '../../support/actors/system-cases.ts';

export const cases: SystemCases = {
  tour: { text: 'nodes: { echoer: 2 }\\nlimits: { virtualTime: 3s }\\nexpect:', witness: 'echo-heard' },
  appliedKeys: { echo: 'word' },
  rolesWithoutStorage: ['echoer'],
  rolesWithoutSoak: ['echoer'],
  cuts: [
    {
      name: 'echo',
      words: { nodes: { echoer: 2 }, limits: { virtualTime: '1m' } },
      goal: { kind: 'echo-heard', count: 10 },
      midway: { observe: 'echo-heard' },
      healsAfter: '5s',
      lasting: {},
      healing: { 'echoer-00': ['echoer'] },
    },
  ],
};
`,

  'test/apps/echo/accidents.ts': `/** The commands of the system, for test/end-to-end/accidents. */
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = { readers: ['echo'] };
`,

  'test/apps/echo/tour.test.ts': `import { expect, test } from 'vitest';
import { beginStop } from '../../end-to-end/tour/stop.ts';

test('echo: a word comes back twice', async () => {
  const shell = beginStop();
  expect(await shell.run('echo hello')).toContain('hello hello');
});
`,
};
