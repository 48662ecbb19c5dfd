/** The chaos that a search assumes, from a written run without faults. */
import { expect, test } from 'vitest';
import { assumedChaos } from '../../../src/analysis/search/assumed-chaos.ts';

const nameNodes = (role, count) => Array.from({ length: count }, (_, place) => `${role}-0${place}`);
const roles = new Map([
  ['store', { protocols: [] }],
  ['proxy', { protocols: [] }],
  ['client', { protocols: [], concludes: true }],
]);

/** A command is its node, its type, and the receiver of its frame. */
function assume({ stores = 3, commands = [], seconds = 1, limitSeconds = 100, ...parts }) {
  const nodes = { store: nameNodes('store', stores), proxy: nameNodes('proxy', 2), client: nameNodes('client', 1) };
  const execute = async (_, { witness }) => {
    for (const [node, type, to] of commands) witness.command(0, node, { type }, to && { to });
    return { virtualUs: seconds * 1e6 };
  };
  const scenario = { nodes, virtualTimeMaxUs: limitSeconds * 1e6, ...parts };
  return assumedChaos(
    { kind: 'map', entries: new Map() },
    scenario,
    { execute },
    { registry: { roles, sections: new Map() } },
  );
}

const saves = [['store-00', 'save']];

test.each([
  [{}, { store: 1, proxy: 1 }],
  [{ commands: saves, stores: 1 }, { store: 1 }],
  [{ commands: saves, stores: 4 }, { store: 1 }],
  [{ commands: saves, stores: 5 }, { store: 2 }],
  [
    {
      commands: [
        ['proxy-00', 'send', 'proxy-01'],
        ['store-00', 'send', 'store-00'],
        ['client-00', 'send', 'store-00'],
      ],
    },
    { proxy: 1 },
  ],
  [
    { commands: saves, stores: 1, machines: [['store-00', 'proxy-00', 'proxy-01']] },
    { store: 1, proxy: 2 },
  ],
  [{ commands: saves, stores: 2, machines: [['store-00', 'proxy-00', 'proxy-01']] }, { store: 1 }],
])('the run %j lets faults strike %j at once', async (run, atOnce) => {
  expect((await assume(run)).atOnce).toEqual(atOnce);
});

test.each([
  [{ seconds: 1 }, '10s'],
  [{ seconds: 51 }, '40s'],
  [{ limitSeconds: 5 }, '4s'],
  [{ seconds: 50, calls: { ending: { settleUs: 10e6 } } }, '32s'],
  [{ seconds: 50, calls: { ending: { settleUs: 10e6, probes: { watchesProgress: true } } } }, '24s'],
  [{ limitSeconds: 0.25 }, '200ms'],
])('the faults of the run %j end by %s', async (run, until) => {
  expect((await assume(run)).until).toBe(until);
});

test('a limit that leaves no room for a fault is refused', async () => {
  await expect(assume({ limitSeconds: 0.24 })).rejects.toThrow('limits.virtualTime leaves no time');
});
