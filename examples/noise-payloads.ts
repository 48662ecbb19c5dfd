/**
 * The table of payload security in the Noise specification, checked against Orrery's implementation.
 *
 *     orrery check examples/noise-payloads.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/peers/models/noise-payloads.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model, side } = await builtInModel('noise-payloads');

export default model;
// A counterexample's scenario takes its role from this file.
export { side };
