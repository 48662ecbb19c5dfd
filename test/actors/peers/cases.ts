/** What the tests of all systems need to know of the system `peers`. */
import { join } from 'node:path';
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

export const cases: SystemCases = {
  tour: { scenario: 'man-in-the-middle' },
  appliedKeys: {
    chat: 'chatsMax unreadMax unsentMax retryAfter giveUpAfter linger groups members messages every close',
    peerWork: `rounds authorizing workers samples model models trainer builtInModels timeoutSeconds requestSeconds
      waitsBySize control csv label ignore categories person consentColumns
      missing decimal seed hidden epochs batch rate bundle`,
    proxy: 'clients fallback',
    sessions: `handshake pattern pinned mode strangers contacts advertise limits identity outsiders dials answers
      probeEvery discovery`,
  },
  storingScenarios: {
    'scenarios/chat-through-storms.yaml': [],
    'scenarios/peers-train.yaml': [],
    'scenarios/proxy-dies.yaml': [],
  },
  rolesWithoutStorage: ['proxy'],
  rolesWithoutSoak: ['proxy'], // It cannot run live.
  cuts: [
    {
      name: 'peer-work',
      words: {
        nodes: { peer: 4 },
        peerWork: { rounds: 4, authorizing: 3, samples: 50 },
        limits: { virtualTime: '3m' },
      },
      goal: { kind: 'peer-round-closed', count: 4 },
      midway: { observe: 'peer-round-closed' },
      healsAfter: '40s',
      lasting: { 'peer-01': ['peer'] },
      healing: { 'peer-00': ['peer'] },
    },
    {
      name: 'chat',
      words: {
        nodes: { peer: 3, proxy: 1 },
        proxy: { clients: ['peer-00'] },
        chat: { groups: 1, members: 3, messages: 3 },
        limits: { virtualTime: '3m' },
      },
      goal: { kind: 'chat-read', count: 18 },
      midway: { observe: 'chat-sent' },
      healsAfter: '40s',
      lasting: {},
      healing: { 'peer-00': ['peer', 'proxy'], 'peer-01': ['peer', 'proxy'] },
    },
  ],
  idleCases: [
    idleCase(
      'peers without a workload',
      { peer: 2, proxy: 1 },
      { sessions: { probeEvery: '1s', pattern: 'XK' } },
      {
        chat: { members: 3, messages: 1, every: '1ms', close: true },
        sessions: { pinned: false },
        proxy: { fallback: 'direct' },
        peerWork: {
          authorizing: 1,
          workers: 1,
          samples: 40,
          model: 'mlp',
          timeoutSeconds: 1,
          control: true,
          seed: 2,
          label: 'kind',
        },
      },
    ),
    idleCase(
      'peers with a table',
      { peer: 2 },
      { dataFolder: join(import.meta.dirname, '../learning/own-roles'), peerWork: { rounds: 1, csv: 'rows.csv' } },
      { peerWork: { samples: 40, hidden: 2 } },
    ),
    idleCase(
      'the compatible handshake',
      { peer: 2 },
      { sessions: { probeEvery: '1s', handshake: 'compatible' } },
      {
        sessions: { pattern: 'IK', pinned: false },
      },
    ),
  ],
};
