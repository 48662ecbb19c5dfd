/**
 * The rules of the market, for one job with a cheating worker.
 *
 *     orrery check examples/market.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/market/models/market.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('market');

export default model;
