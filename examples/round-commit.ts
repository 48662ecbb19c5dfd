/**
 * Three aggregators agree on the model of a round, despite crashes and partitions.
 *
 *     orrery check examples/round-commit.ts
 *
 * The model runs the system's own code, so its source is part of that system: src/apps/learning/models/round-commit.ts.
 */
import { builtInModel } from 'orrery/checker';

const { model, roundCommit } = await builtInModel('round-commit');

export default model;
export { roundCommit };
export type RoundCommitValues = Parameters<typeof roundCommit>[0];
export type Alterations = NonNullable<Parameters<typeof roundCommit>[1]>;
