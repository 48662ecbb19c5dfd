/** Pairs of learning options without any third one: a seeded sample, or every pair under `--all`. */
import { describe, test } from 'vitest';
import { pairsOf, ways } from '../../../tools/reference/learning-options.ts';
import { sampled } from '../../support/sampled.ts';
import { expectAsDocumented, titled, useProject } from './trial.ts';

const folder = useProject();

describe.each(ways)('%s', (way) => {
  test.for(titled(sampled(pairsOf(way), 60, way)))('%s', ([, options]) => expectAsDocumented(way, options, folder()));
});
