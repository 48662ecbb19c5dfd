/** The names that earlier programs import from `orrery/actors/swarm/peer/rounds`. */
export { proceed, reviseSearch, match, reduce, rest } from './rounds.ts';
export { finishTraining } from './updates.ts';
