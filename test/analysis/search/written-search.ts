/** The context of a mutator with a real schedule, but with a simulation that only notes the faults that it is given. */
import { strikingKinds } from '../../../src/analysis/search/node-faults.ts';
import { Random } from '../../../src/analysis/search/random.ts';
import { FaultSchedule } from '../../../src/analysis/search/schedule.ts';
import { chaosKinds } from '../../../src/scenario/chaos/words.ts';

export const nodes = ['peer-00', 'peer-01', 'peer-02', 'peer-03', 'peer-04'];
export const origin = { eventClass: 0, salt: 1 };

const kinds = chaosKinds().filter(({ name }) =>
  ['kill', 'powerOff', 'pause', 'partition', 'link', 'disk'].includes(name),
);
const strength = { loss: 1, break: 1, slowDisk: 5 };

/** Faults may strike the first three nodes. Further parts replace those of the bounds. */
export function makeContext({ nowUs = 100, seed = 1, ...parts } = {}) {
  const bounds = {
    kinds,
    topology: { all: nodes, struck: nodes.slice(0, 3), transports: new Set(['datagram']), strength },
    nodesByRole: new Map([['peer', nodes]]),
    roles: [{ role: 'peer', nodes, atOnceMax: 3 }],
    strength,
    lastingUs: { max: 10_000 },
    untilUs: 100_000,
    delayUsMax: 10_000,
    strikeUsMin: 10,
    strikesMax: Infinity,
    recoveryUs: 20,
    ...parts,
  };
  const makeNode = (id, index) => ({
    id,
    index,
    role: 'peer',
    status: 'up',
    hosted: { role: {} },
    disk: { busyUntil: 0 },
  });
  const defined = [];
  const simulation = {
    world: { now: nowUs },
    nodes: new Map(nodes.map((id, index) => [id, makeNode(id, index)])),
    parts: {
      timeline: { now: nowUs, push() {}, entries: () => [], waiting: () => [] },
      chance: { fixedKey: () => 0 },
      faults: { rules: [], define: (fault) => defined.push(fault), begin() {}, withMates: (some) => some },
    },
  };
  const schedule = new FaultSchedule({ seed, mutations: [], lastNumber: 0 }, simulation, bounds, []);
  return {
    defined,
    schedule,
    simulation,
    bounds,
    kinds: strikingKinds(bounds),
    random: new Random(seed),
    timeoutUs: 1_000,
  };
}
