/**
 * A session of a tunnel moves between two links, while the server sends.
 *
 *     orrery check examples/session-move.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/tunnels/models/session-move.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('session-move');

export default model;
