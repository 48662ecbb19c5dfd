/**
 * Reads the section of a training from a scenario that Orrery 0.5.0 or an earlier version has stored or deployed.
 *
 * Such a file does not hold all the values that its training began with. Its mark, the *edition*, from 1 to 7, says
 * which defaults it got. The lists of steps below describe that past, so a new default must not be added to them. They
 * call today's functions, and test/protocols/learning/migration.test.ts fails if a change of one reaches a stored file.
 */
import type { DefaultsInput } from '../../authoring/protocols/sections/section-defaults.ts';
import type { SectionMigration } from '../../authoring/protocols/sections/section-migration.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { isModulePath } from '../../kernel/user-code/modules.ts';
import { withDefaultComparison } from './learner/comparison.ts';
import { withSiteDefaults, type SiteDefaults } from './learner/site-defaults.ts';
import { withPrivateDefaults, type PrivateDefaults } from './private-training/defaults.ts';
import { withDefaultPartition } from './training/data.ts';
import { withoutEpochsIfStepsAreSet } from './training/local-work.ts';
import { withDefaultResting } from './training/participation.ts';
import { withSiteNames } from './training/site-feature.ts';
import { withDefaultFigures, withDefaultScore } from './training/site-metrics.ts';
import { federatedRounds, type TrainingWay } from './training/site-options.ts';
import { asStatistics } from './training/statistics.ts';
import { chooseRoundDefaults } from './training/table-defaults.ts';
import { withDefaultTimeouts } from './training/timeouts.ts';

type Step = (section: ValueMap, input: DefaultsInput, edition: number) => ValueMap;

interface WayWithDefaults extends TrainingWay {
  readonly siteDefaults?: SiteDefaults;
  readonly privateDefaults?: PrivateDefaults;
}

function rewrite(written: ValueMap, tell: (sentence: string) => void): ValueMap {
  const { result, trackLowestLoss, ...kept } = written;
  if (result === 'brief') {
    tell('The key result: brief is gone, so this training states its full result, as far as each policy allows.');
  }
  if (trackLowestLoss === false) {
    tell('The key trackLowestLoss: false is gone, so the lowest pooled loss travels with the model.');
  }
  // A brief result had no noised score, so the training has planned no budget for one.
  const isUnscored = result === 'brief' && kept['privacy'] !== undefined;
  return {
    ...(isUnscored && { siteMetrics: 'local' }),
    ...kept,
    ...(kept['model'] === 'quadratic' && { model: 'bowl' }),
  };
}

const since =
  (firstEdition: number, step: Step): Step =>
  (section, input, edition) =>
    edition >= firstEdition ? step(section, input, edition) : section;

const inOrder =
  (steps: readonly Step[]): Step =>
  (written, input, edition) =>
    steps.reduce((section, step) => step(section, input, edition), written);

/**
 * Edition 5 brought defaults for unequal sites, 6 those for plain tables, and 7 the adaptive penalty. No edition has a
 * `minGroup` that follows the number of sites.
 */
function addSiteDefaults({ siteDefaults, ...way }: WayWithDefaults): Step {
  return since(5, (section, input, edition) =>
    withSiteDefaults(section, input, {
      ...way,
      siteDefaults(_, facts) {
        const todays = siteDefaults?.(section, edition >= 6 ? facts : { ...facts, isPlainTable: false }) ?? {};
        const { minGroup: _minGroup, ...defaults } = todays;
        const { adaptivePenalty: __, ...others } = defaults;
        return edition >= 7 ? defaults : others;
      },
    }),
  );
}

/**
 * The stored weights of a trainer hold a tied tensor under each of its names. Before edition 7, those of a model with a
 * base lack the frozen tensors that were drawn at random.
 */
function keepListOfWeights(section: ValueMap, _: DefaultsInput, edition: number): ValueMap {
  const { model, trainer } = section;
  if (trainer !== undefined) return { ...section, tiedTwice: true };
  return edition < 7 && typeof model === 'string' && isModulePath(model) ? { ...section, drawnInBase: true } : section;
}

/** The migration of a section that has only the keys of data and model, as a job on the chain does. */
export const modelMigration: SectionMigration = { rewrite, withDefaults: keepListOfWeights };

/** The migration of the section `training` of federated rounds. */
export const roundsMigration: SectionMigration = {
  rewrite,
  ownKeys: ['drawnInBase'],
  withDefaults: inOrder([
    addSiteDefaults({ ...federatedRounds, siteDefaults: chooseRoundDefaults }),
    since(6, (section, input) => withPrivateDefaults(section, input, federatedRounds)),
    asStatistics,
    withoutEpochsIfStepsAreSet,
    since(6, withDefaultComparison),
    (section, input) => withSiteNames(section, input, federatedRounds.role),
    since(6, withDefaultResting),
    since(6, withDefaultPartition),
    since(6, withDefaultFigures),
    since(6, withDefaultScore),
    withDefaultTimeouts,
    keepListOfWeights,
  ]),
};

const addLearnerDefaults = (way: WayWithDefaults): Step =>
  inOrder([
    since(6, withDefaultComparison),
    (section, input) => withSiteNames(section, input, way.role),
    since(6, withDefaultFigures),
    since(6, withDefaultScore),
    addSiteDefaults(way),
    since(6, (section, input) => withPrivateDefaults(section, input, way)),
  ]);

/** The migration of a swarm, of gossip averaging, or of FedBuff. */
export const makeLearnerMigration = (way: WayWithDefaults): SectionMigration => ({
  rewrite,
  withDefaults: inOrder([addLearnerDefaults(way), keepListOfWeights]),
});

/** The migration of the section `training` of a user's own roles, in which the nodes of `role` train. */
export const makeOwnRolesMigration = (role: string): SectionMigration => ({
  rewrite,
  withDefaults: inOrder([
    (section, input, edition) =>
      section['dataset'] === 'sites' ? addLearnerDefaults({ key: 'training', role })(section, input, edition) : section,
    since(7, (section) => ({ batches: 'per-tag', ...section })),
    keepListOfWeights,
  ]),
});
