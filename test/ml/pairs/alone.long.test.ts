/**
 * A seeded sample of the pairs of learning options, without any third one. pairs.test.ts trains every pair among
 * others, and tries each refused pair alone.
 */
import { describe, test } from 'vitest';
import { pairsOf, refusalsOf, ways } from '../../../tools/reference/learning-options.ts';
import { sweep } from '../../support/sampled.ts';
import { expectAsDocumented, titled, useProject } from './trial.ts';

const folder = useProject();

describe.each(ways)('%s', (way) => {
  const allowed = pairsOf(way).filter((pair) => refusalsOf(pair).length === 0);
  const drawn = sweep([...allowed.keys()], { secondsEach: 0.05, secondsMax: 3 }, way).map((index) => allowed[index]!);

  test.for(titled(drawn))('%s', ([, options]) => expectAsDocumented(way, options, folder()));
});
