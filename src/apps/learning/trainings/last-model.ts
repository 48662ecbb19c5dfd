/**
 * Tells from a learner's observations whether it has the final model of its training. The simulated and the live queue
 * of trainings both use it.
 */
import type { NodeSpecification } from '../../../host/node.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { learnerOptionsOf, type LearnerOptions } from '../../../protocols/learning/learner/options.ts';
import { guardsRows } from '../../../protocols/learning/learner/site.ts';
import type { PlayResult } from '../../../protocols/learning/queue/supervision.ts';

type Learner = Pick<NodeSpecification, 'role' | 'config'>;

/** The options of the scenario's section that configures this node's training, such as `training` or `swarm`. */
export function optionsOfLearner({ role, config }: Learner): LearnerOptions {
  return learnerOptionsOf(config, role.protocols.find(({ outcome }) => outcome !== undefined)!.section!.key);
}

/** How a training has ended, if this observation brings its last model. */
export function endShownBy(
  node: Learner,
  kind: string,
  { round, stopped }: ValueMap,
): Omit<PlayResult, 'files'> | undefined {
  if (kind !== 'model-received' && kind !== 'round-evaluated') return undefined;

  // Without sites, noise or consents, a learner shows its last model only by evaluating it.
  const options = optionsOfLearner(node);
  if (kind === 'round-evaluated' && (guardsRows(options) || round !== options.rounds)) return undefined;

  const reason = stopped === undefined ? null : String(stopped);
  return { how: reason === null ? 'finished' : 'stopped', round: Number(round), reason };
}

/** The result of a learner or parameter server that has shown no last model. */
export const withoutModel: PlayResult = {
  how: 'stopped',
  round: null,
  reason: 'the node has ended without the last model: see its log',
  files: [],
};
