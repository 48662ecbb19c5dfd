/** Every pair of learning options keeps the invariants or is refused. One training tries many pairs at once. */
import { describe, test } from 'vitest';
import { pairsOf, refusalsOf, ways } from '../../../tools/reference/learning-options.ts';
import { testSeed } from '../../support/seed.ts';
import { coveringOf } from './covering.ts';
import { expectAsDocumented, titled, useProject } from './trial.ts';

const folder = useProject();

describe.each(ways)('%s', (way) => {
  const refused = pairsOf(way).filter((pair) => refusalsOf(pair).length > 0);

  test.for(titled(coveringOf(way, testSeed)))('trains with %s', ([, options]) =>
    expectAsDocumented(way, options, folder()),
  );

  test.for(titled(refused))('refuses %s', ([, options]) => expectAsDocumented(way, options, folder()));
});
