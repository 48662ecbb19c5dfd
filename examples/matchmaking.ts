/**
 * The peers of a swarm form groups, while messages are lost and waits time out.
 *
 *     orrery check examples/matchmaking.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/swarm/models/matchmaking.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('matchmaking');

export default model;
