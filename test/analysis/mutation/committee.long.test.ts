/**
 * Mutants of the aggregator's chart: the scenarios of this folder and the properties of the house kill most.
 *
 * The outcome is the same each time. survivors.md beside it says who survives and why; whoever kills more raises the
 * figures here.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { planHunt } from '../../../src/analysis/hunt/plan.ts';
import { rolesOfPlan } from '../../../src/analysis/hunt/roles.ts';
import { readDeclared } from '../../../src/analysis/mutation/declared.ts';
import { killShare, MutantHunt } from '../../../src/analysis/mutation/hunt-mutants.ts';
import type { Mutant } from '../../../src/analysis/mutation/mutants.ts';

const folder = join(import.meta.dirname, 'scenarios');
const files = readdirSync(folder)
  .filter((name) => name.endsWith('.yaml'))
  .map((name) => join(folder, name));

/**
 * What nobody has declared equivalent, but for the transitions that only trainings of more than 400 workers or with a
 * trainer take.
 */
function undeclared(mutants: readonly Mutant[]): readonly Mutant[] {
  const file = join(import.meta.dirname, 'aggregator-equivalent.txt');
  const declared = readDeclared(readFileSync(file, 'utf8'), file, new Set(mutants.map(({ name }) => name)));
  if (declared.kind === 'refused') throw new Error(declared.message);
  return mutants.filter(({ name }) => !declared.reasons.has(name) && !/isListTask|onlyEvaluationFailed/u.test(name));
}

it('scenarios of this folder kill nine of ten mutants of the aggregator, and nearly all that a run comes to', async () => {
  const planned = await planHunt({ files, overrides: [], seeds: [1, 2, 3], systems, dataFolder: undefined });
  if (planned.kind === 'refused') throw new Error(planned.messages.join('\n'));
  const roles = await rolesOfPlan(planned.plan, systems);
  const { hunted } = await new MutantHunt(planned.plan, {
    role: roles.get('aggregator')!,
    roles,
    dataFolder: undefined,
    choose: undeclared,
    jobs: 1,
    timeMsMax: 60_000,
    memoryMebibytes: 1_024,
    signal: new AbortController().signal,
  }).hunt();
  const survivors = hunted.filter(({ killing }) => killing === null).map(({ mutant }) => mutant.name);
  process.stdout.write(`${hunted.length} hunted, survived:\n${survivors.join('\n')}\n`);
  expect(killShare(hunted)).toBeGreaterThanOrEqual(0.9);
  expect(killShare(hunted.filter(({ reached }) => reached))).toBeGreaterThanOrEqual(0.95);
});
