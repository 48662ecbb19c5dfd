/** The machines of a network with invitations. */
import { expect, test } from 'vitest';
import { placingUnder, upstreamOf } from '../../../../src/authoring/protocols/roster/placing.ts';
import type { RosterEntry, SignedRoster } from '../../../../src/authoring/protocols/roster/signed-roster.ts';
import { MachineRoutes } from '../../../../src/kernel/network/machines.ts';

test('the roster decides which sites have a carrier, also against the order of the scenario', () => {
  const [registrar, server, client] = ['client-00', 'tunnel-server-00', 'tunnel-client-00'];
  const scenario = {
    machines: [
      [registrar, server],
      [client, 'worker-00'],
    ],
    carry: [{ nodes: ['worker-00'], over: 'tunnels', carriers: [client, server] }],
  };
  const founders = [{ id: registrar }, { id: server, beside: registrar }];
  const invitation = { key: '', expires: '' };
  const invited = [
    { id: 'worker-00', invitation },
    { id: 'worker-01', invitation },
    { id: client, invitation, beside: 'worker-01' },
  ];
  const under = (nodes: readonly RosterEntry[]) => placingUnder({ nodes } as SignedRoster, scenario);

  const ways = new MachineRoutes(under(founders));
  ways.extend(under([...founders, ...invited]));
  expect(ways.between('worker-00', registrar)).toEqual({ kind: 'direct' });
  expect(ways.between('worker-01', registrar)).toEqual({
    kind: 'carried',
    over: 'tunnels',
    entry: client,
    exit: server,
  });
  expect([client, server].map((node) => upstreamOf(node, registrar, ways))).toEqual(['worker-01', registrar]);
});
