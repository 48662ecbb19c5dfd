/** What the tests of all systems need to know of the system `mixnet`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

export const cases: SystemCases = {
  tour: {
    witness: 'mix-message-answered',
    text: `
nodes: { mix-directory: 1, mix: 3, mix-client: 2 }
mixnet: { size: 64 B, sendEvery: 400ms }
mix-client: { messages: 2, writeEvery: 1s }
limits: { virtualTime: 10s }
expect:
  - always: a mixed message arrives at most once, intact, at its receiver
  - eventually: every mixed message is answered
`,
  },
  appliedKeys: {
    'mix-client': 'messages writeEvery contacts',
    mixnet: `layers format size delay sendEvery loopEvery mixLoopEvery patience suspectAfter epoch overlap
      lifetime announceEvery tagsMax queueMax`,
  },
  storingScenarios: {
    'scenarios/mix-dies.yaml': ['operate=[{ name: send, input: { to: mix-client-01, text: hello } }]'],
  },
  rolesWithoutStorage: ['mix-observer'],
  rolesWithoutMessages: ['mix-observer'],
  cuts: [
    {
      name: 'mixnet',
      words: {
        nodes: { 'mix-directory': 1, mix: 6, 'mix-client': 2 },
        limits: { virtualTime: '2m' },
        mixnet: { size: '64 B', sendEvery: '400ms' },
        'mix-client': { messages: 2, writeEvery: '1s' },
      },
      goal: { kind: 'mix-message-answered', count: 4 },
      midway: { observe: 'mix-message-written' },
      healsAfter: '10s',
      lasting: { 'mix-00': ['mix', 'mix-client', 'mix-directory'], 'mix-02': ['mix', 'mix-client'] },
      healing: { 'mix-directory-00': ['mix', 'mix-client'], 'mix-client-00': ['mix', 'mix-directory'] },
    },
  ],
  idleCases: [
    idleCase(
      'a mixnet of cover traffic',
      { mix: 1, 'mix-directory': 1, 'mix-client': 3 },
      {
        mixnet: { layers: 1, sendEvery: '2s' },
        'mix-client': { messages: 0 },
      },
      { 'mix-client': { writeEvery: '1ms', contacts: 2 } },
    ),
  ],
};
