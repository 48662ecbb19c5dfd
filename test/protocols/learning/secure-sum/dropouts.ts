/** Sums from which clients drop out. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { stages, totalsOf, workers, type Conduct, type Parties, type Stage } from './parties.ts';

export const seeds = fc.nat(1_000_000);
const isBeforeVector = (stage: Stage): boolean => stages.indexOf(stage) <= stages.indexOf('mask');

export function expectExact(parties: Parties, drops: NonNullable<Conduct['drops']>): void {
  const lost = new Set(stages.filter(isBeforeVector).flatMap((stage) => drops[stage] ?? []));
  const survivors = parties.sum.clients.filter((client) => !lost.has(client)).sort();
  expect(totalsOf(parties.run({ drops }))).toEqual([{ survivors, total: parties.totalOf(survivors) }]);
  expect(parties.refusals).toEqual([]);
}

/** So many clients, each with the stage at which it drops out. */
export const scattered = (most: number) =>
  fc
    .tuple(
      fc.shuffledSubarray(workers(40), { minLength: most, maxLength: most }),
      fc.array(fc.constantFrom(...stages), { minLength: most, maxLength: most }),
    )
    .map(([clients, at]) =>
      Object.fromEntries(stages.map((stage) => [stage, clients.filter((_, index) => at[index] === stage)])),
    );
