/**
 * Aggregators add and remove members, despite elections and crashes.
 *
 *     orrery check examples/committee-change.ts --symmetry
 *
 * The model runs the system's own code, so its source is part of that system:
 * src/apps/learning/models/committee-change.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model } = await builtInModel('committee-change');

export default model;
