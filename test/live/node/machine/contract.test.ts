/** The contract of transports, between members of one machine and between passengers. */
import { expect, it } from 'vitest';
import { LiveMembers } from '../../../support/carriage/live-members.ts';
import { transportCases } from '../../../support/live/transport-contract.ts';

/** Partitions strike links, blobs come with their frame, a pause is the machine's, and a killed node's frames may all arrive. */
const ofLinks = /may not talk|blobs|^takes nothing|^is given up|is aborted/u;

/** Passengers learn of an absent peer by the carrier's patience; member-transport.test.ts has their back-pressure. */
const ofNeighbours = /is not there|^reads no frame/u;

const cases = [
  ...transportCases.filter(({ name }) => !ofLinks.test(name)).map((one) => ({ ...one, way: 'local' as const })),
  ...transportCases
    .filter(({ name }) => !ofLinks.test(name) && !ofNeighbours.test(name))
    .map((one) => ({ ...one, way: 'carried' as const })),
];

it.each(cases)('a $way transport $name', async ({ way, nodes, name, run }) => {
  const members = new LiveMembers(way, nodes);
  const limits = { dialTimeoutMs: name.includes('is not there') ? 10 : 600_000 };
  // The queue between two members is that of the receiver.
  const queue = name.startsWith('reads no frame') ? { sendQueueFramesMax: 50 } : {};
  const start: LiveMembers['start'] = (index, changes) =>
    members.start(index, { ...changes, limits: { ...limits, ...queue, ...changes?.limits } });
  await expect(run({ start, startAll: () => members.startAll() })).resolves.toBeUndefined();
});
