/**
 * The role `peer`, as it is deployed, with an intruder for a network.
 *
 *     orrery check examples/handshake.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/peers/models/handshake.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('handshake');

export default model;
