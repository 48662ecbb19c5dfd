import { expect, test } from 'vitest';
import {
  defaultCarrierLimits,
  type CarrierLimits,
  type Refusal,
} from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { Gate } from '../../../../src/apps/tunnels/carriers/gate.ts';

const ticket = Uint8Array.of(1);
const neighbours = [
  ['192.0.2.1', '::ffff:192.0.2.200', '192.0.3.1'],
  ['2001:db8:0:100::1', '2001:db8:0:1ff::2', '2001:db8:0:200::1'],
];

function gateWith(limits: Partial<CarrierLimits>): { gate: Gate; refusals: Refusal[] } {
  const refusals: Refusal[] = [];
  const refused = (reason: Refusal): void => void refusals.push(reason);
  return {
    gate: new Gate({ admit: async () => () => undefined, refused, limits: { ...defaultCarrierLimits, ...limits } }),
    refusals,
  };
}

test.each(neighbours)('%s and %s share their limits, and %s has its own', async (...addresses) => {
  const cases = [
    [{ sessionsOfNetworkMax: 1 }, 'too-many-sessions'],
    [{ attemptsOfNetwork: { perSecond: 0, burst: 1 } }, 'too-many-attempts'],
  ] as const;
  for (const [limits, reason] of cases) {
    const { gate, refusals } = gateWith(limits);
    const entries = await Promise.all(addresses.map((address) => gate.judge(ticket, address)));
    expect([entries.map(Boolean), refusals]).toEqual([[true, false, true], [reason]]);
  }
  const { gate } = gateWith({ connectionsOfNetworkMax: 1 });
  const dropped: string[] = [];
  const connections = addresses.map((address) => gate.connect(address, () => dropped.push(address)));
  expect(dropped).toEqual([addresses[1]]);
  for (const connection of connections) connection?.closed();
  expect(gate.connect(addresses[1]!, () => undefined)).toBeDefined();
});

test('an owner that fails refuses, and takes no place', async () => {
  const refusals: Refusal[] = [];
  const limits = { ...defaultCarrierLimits, sessionsMax: 1 };
  const gate = new Gate({
    admit: () => Promise.reject(new Error('broken')),
    refused: (reason) => refusals.push(reason),
    limits,
  });
  for (let tries = 0; tries < 2; tries++) expect(await gate.judge(ticket, '192.0.2.1')).toBeUndefined();
  expect(refusals).toEqual(['bad-ticket', 'bad-ticket']);
});
