/** In the simulator, every pair of features that is not refused gives the result of the plain run. */
import { test } from 'vitest';
import { sampled } from '../../support/sampled.ts';
import { testSeed } from '../../support/seed.ts';
import { coveringOf, titled } from './covering.ts';
import { expectPlainResult } from './trial.ts';

test.for(titled(sampled(coveringOf('simulated', testSeed), 6)))('%s', ([, one]) => expectPlainResult(one));
