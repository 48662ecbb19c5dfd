/** Every feature gives the result of the plain run in live worlds, and deployed. */
import { test } from 'vitest';
import { sampled } from '../../support/sampled.ts';
import { testSeed } from '../../support/seed.ts';
import { coveringOf, titled } from './covering.ts';
import { expectPlainResult } from './trial.ts';

test.for(titled(sampled(coveringOf('live', testSeed), 4)))('%s', ([, one]) => expectPlainResult(one));
