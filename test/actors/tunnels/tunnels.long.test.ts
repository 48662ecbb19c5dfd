/** Tunnels in whole runs: under chaos with each policy, and over real sockets. */
import { fileURLToPath } from 'node:url';
import { fc } from '@fast-check/vitest';
import { expect, test } from 'vitest';
import sessionMove from '../../../examples/session-move.ts';
import { policies } from '../../../src/protocols/tunnels/tunnel/options.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { checkedWith } from '../../checker/intruder/attacks.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';

const pathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** With these routes, every policy may send copies. */
const equalRoutes = ['a', 'b', 'c'].map((name) => ({ name, privacy: 2 }));
const settings = policies.flatMap((policy) => [
  { 'tunnels.policy': policy },
  { 'tunnels.policy': policy, 'tunnels.redundant': true, 'tunnels.routes': equalRoutes, 'tunnels.lowBattery': '30%' },
]);

test.each(settings)('a tunnel with %j keeps its promises under chaos', async (setting) => {
  const drawn = [fc.integer({ min: 1, max: 1_000_000 }), fc.constantFrom('1.1', '1.2', 'eight-types')] as const;
  await fc.assert(
    fc.property(...drawn, async (seed, profile) => {
      const { findings } = await runScenario(pathOf('../../../scenarios/tunnels-chaos.yaml'), {
        seed,
        set: { ...setting, 'tunnels.profile': profile },
      });
      expect(findings).toEqual([]);
    }),
    { numRuns: 2, endOnFailure: true },
  );
});

test('a session outlasts the censor over TCP', async () => {
  // Two routes and one fault, so that the run takes the same course on a busy machine.
  const set = [
    'faults=[{ id: censor, at: { observe: tunnel-moved, where: { to: websocket } }, gate: { from: { id: gateway-01 }, to: all } }]',
    'wrap={}',
    'tunnels.routes=[{ name: dear, costPerMb: 1 }, { name: websocket }]',
    'nodes.gateway=2',
    'tunnels.retryAfter=100ms',
    'tunnels.workload.messages=15',
    'limits.virtualTime=300s',
    'expect=[{ eventually: every tunnel delivers all its messages }, { sometimes: a session left a silent route }]',
  ];
  expect(
    endOf(
      await runInWorld(pathOf('../../../scenarios/censor-closes-a-transport.yaml'), { world: 'tcp', pack: 4, set }),
    ),
  ).toBe('pass');
});

test('no order of moves loses a piece, unless the server obeys a move that was overtaken', () => {
  expect(checkedWith(sessionMove, {}).outcome).toBe('pass');
  expect(checkedWith(sessionMove, { turns: false }).failed).toEqual([
    'at rest on a working link, all is delivered and acknowledged',
  ]);
});
