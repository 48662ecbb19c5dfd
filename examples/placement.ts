/**
 * Servers divide the layers of a language model, while one joins and one dies.
 *
 *     orrery check examples/placement.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/inference/models/placement.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('placement');

export default model;
