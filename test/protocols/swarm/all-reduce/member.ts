/** A step of member 1 in a group of four, with a session that is made by hand. Each part has two numbers. */
import { AllReduceStep } from '../../../../src/protocols/swarm/all-reduce/session.ts';
import { peer, put } from './group.ts';

const places = [0, 1, 2, 3];
export const [values, piece, owed] = [put([1, 2]), put([3, 4]), put([5, 6])];
export const median = { name: 'median', byzantine: 1 };
export const collection = { passed: null, offers: [], awaitsRing: false, dueUs: 100 };
export const offerOf = (member: number, weight = 1) => ({ values, weight, contributors: [member] });

export function memberWith({ settings = {}, ownPart = {}, nowUs = 0, ...changes } = {}) {
  const part = { piece, collection: null, result: null, isPassed: false, hopError: null };
  const session = {
    beginning: { group: 'g', members: places.map((place) => ({ node: peer(place) })), weight: 5, seed: 1 },
    serial: 0,
    me: 1,
    plan: { spans: places.map((place) => ({ offset: 2 * place, length: 2 })), stepUs: 10 },
    usesRing: false,
    phase: 'reducing',
    parts: places.map((place) => (place === 1 ? { ...part, collection, ...ownPart } : part)),
    owed,
    shared: null,
    ring: { stride: 1, unconfirmed: [], dueUs: null },
    sketches: [],
    seen: [],
    jobs: [],
    silent: [],
    invalid: [],
    ...changes,
  };
  return new AllReduceStep(session, {
    nowUs,
    settings: { rule: { name: 'mean' }, compression: null, tolerance: null, topology: 'butterfly', ...settings },
  });
}
