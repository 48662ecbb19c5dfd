/** The entry point orrery/protocols. test/authoring/actors/handlers/worlds.test.ts has a role that talks with built-in nodes. */
import { protocol, role } from 'orrery';
import * as entry from 'orrery/protocols';
import { runScenario } from 'orrery/testing';
import { expect, expectTypeOf, test } from 'vitest';
import { systemCases } from './support/actors/system-cases.ts';

const { typedProtocol: _, ...builtIn } = entry;
const visits = protocol('visits', { transport: 'datagram', messages: {}, observations: { arrived: {} } });

const networks = systemCases.flatMap(({ system, cuts = [] }) =>
  cuts.slice(0, 1).flatMap(({ words }) => {
    const nodes = Object(words['nodes']);
    const used = system.roles.filter(({ name }) => name in nodes).flatMap(({ protocols }) => protocols);
    const spoken = Object.values(builtIn).filter(({ name }) => used.some((other) => other.name === name));
    return spoken.length === 0 ? [] : [{ name: system.name, words, spoken }];
  }),
);

test.each(networks)('a role with the protocols of $name starts among its nodes', async ({ name, words, spoken }) => {
  const visitor = role('visitor', { protocol: [visits, ...spoken], start: (node) => node.observe('arrived') });
  const { operate: _later, ...network } = words;
  const scenario = { ...network, name, expect: [{ sometimes: 'arrived' }], limits: { virtualTime: '100ms' } };
  const { findings, sometimes } = await runScenario(scenario, { roles: [visitor], set: { 'nodes.visitor': 1 } });
  expect([findings.filter((finding) => finding.class === 'crash'), sometimes['arrived']]).toEqual([[], 1]);
});

test('the compiler knows the kinds of every protocol', () => {
  type KindsOf<Each> = Each extends { fields: { messages: infer Messages } } ? keyof Messages : never;
  expectTypeOf<string>().not.toExtend<KindsOf<(typeof builtIn)[keyof typeof builtIn]>>();
  expect(Object.keys(builtIn.peerWork.fields.messages.GetLogs)).toEqual(['id', 'lines', 'miner']);
});
