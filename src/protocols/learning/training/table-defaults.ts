/**
 * How federated rounds learn from the tables of sites.
 * docs/reference/topics/sites.md has the measurements.
 *
 * One gradient a round with Adam at the server learns as well as these defaults. It is not used, because an aggregator
 * can recover most rows of a small site from such updates.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { planTableTraining, type SiteDefaultsInput } from '../learner/site-defaults.ts';

/**
 * With `repair: 1`, the server's correction is made anew in each round, from the sites that answered. A missed round
 * therefore moves the model away from that site's rows, and later rounds undo this only as far as their falling rate
 * allows. Published SCAFFOLD bridges an absence better, but needs each round's share of all rows, which aggregators do not know at sites.
 */
const scaffold = { name: 'scaffold', repair: 1 } as const;

/** The least steps of a site in one of the usual number of rounds. */
const stepsMin = 30;

/** These keys belong to other algorithms, with which the defaults have not been measured. */
const keysOfOtherAlgorithms = ['statistics', 'selection', 'serverRate', 'serverRateSchedule', 'workerMomentum'];

function choosesOtherAlgorithm(section: ValueMap): boolean {
  const { strategy = scaffold } = section;
  const name = typeof strategy === 'string' ? strategy : (strategy as ValueMap)['name'];
  return name !== scaffold.name || keysOfOtherAlgorithms.some((key) => section[key] !== undefined);
}

/** The defaults of the section `training` at sites. */
export function chooseRoundDefaults(section: ValueMap, input: SiteDefaultsInput): ValueMap {
  if (!input.isPlainTable || choosesOtherAlgorithm(section)) return {};

  const { defaults, workFactor } = planTableTraining(section, input, { vectorsSent: 2 });
  const hasOwnWork = input.isWritten('localEpochs') || input.isWritten('localSteps');
  const work = { localEpochs: Math.round(workFactor), localStepsMin: Math.round(stepsMin * workFactor) };
  return { ...defaults, ...(!hasOwnWork && work), strategy: scaffold, rateSchedule: 'cosine' };
}
