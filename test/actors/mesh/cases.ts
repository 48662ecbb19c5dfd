/** What the tests of all systems need to know of the system `mesh`. */
import { idleCase } from '../../scenario/idle-case.ts';
import type { SystemCases } from '../../support/actors/system-cases.ts';

const radio = { width: 10, height: 10, restFor: '1s' };
const texts = { messages: 3, sendFrom: '2s', sendUntil: '3s' };

export const cases: SystemCases = {
  tour: {
    witness: 'a private message crossed three links',
    text: `
nodes: { phone: 8 }
network: { profile: bluetooth }
radio: { width: 80, height: 5, range: 25 }
mesh: { messages: 8, posts: 1, sendFrom: 20s, sendUntil: 25s }
limits: { virtualTime: 40s }
expect:
  - always: 99% of the reachable recipients get their private messages
  - always: 99% of the reachable phones get the posts
`,
  },
  appliedKeys: {
    mesh: `neighbours ttl lifetime attempts retryAfter copies carries carriesPerSender syncEvery messages posts sendFrom
      sendUntil size long longSize`,
  },
  storingScenarios: { 'test/protocols/mesh/letters.yaml': [] },
  rolesWithoutSoak: ['phone'],
  cuts: [
    {
      name: 'mesh',
      words: {
        nodes: { phone: 4 },
        network: { profile: 'bluetooth' },
        radio: { width: 10, height: 5, range: 25 },
        mesh: { messages: 6, posts: 1, sendFrom: '20s', sendUntil: '25s' },
        limits: { virtualTime: '3m' },
      },
      goal: { kind: 'mesh-acknowledged', count: 6 },
      midway: { observe: 'mesh-sent' },
      healsAfter: '30s',
      lasting: {},
      healing: { 'phone-00': ['phone'] },
    },
  ],
  idleCases: [
    idleCase(
      'silent phones that stand still',
      { phone: 2 },
      {
        radio: { ...radio, walk: { share: '0%' } },
        mesh: { messages: 0, posts: 0 },
      },
      {
        mesh: { sendFrom: '1s', sendUntil: '2s', size: '40 B', long: '50%', longSize: '50 B' },
        radio: { strays: '50%' },
        'radio.walk': { pause: '1ms', slowest: 9, fastest: 99 },
      },
    ),
    idleCase(
      'short texts without couriers',
      { phone: 3 },
      { radio, mesh: { ...texts, long: '0%', copies: 'off' } },
      {
        mesh: { longSize: '50 B', carries: 1, carriesPerSender: 1 },
      },
    ),
    idleCase(
      'fixed links',
      { phone: 3 },
      { radio: { step: '500ms' }, mesh: { ...texts, neighbours: 'line' } },
      {
        radio: {
          width: 9_000,
          height: 9_000,
          range: 1,
          places: [{ x: 1, y: 1, radius: 1 }],
          strays: '50%',
          walk: { share: '50%' },
          links: 1,
          opens: 1,
        },
      },
    ),
    idleCase('long texts', { phone: 2 }, { radio, mesh: { ...texts, long: '100%' } }, { mesh: { size: '40 B' } }),
  ],
};
