/**
 * The voting rules of Simplex, for three honest validators and a Byzantine one.
 *
 *     orrery check examples/simplex.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/chain/models/simplex.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('simplex');

export default model;
