/** A hunt of mutants from end to end: what is killed, by what, what survives, and what is refused. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { builtinRoles } from '../../../src/actors/registry.ts';
import { systems } from '../../../src/actors/systems.ts';
import { planHunt } from '../../../src/analysis/hunt/plan.ts';
import { rolesOfPlan } from '../../../src/analysis/hunt/roles.ts';
import { MutantHunt, type MutantResults } from '../../../src/analysis/mutation/hunt-mutants.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { writeScenario } from '../../end-to-end/scenario-files.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const small = (expectation: string): string => `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, dimensions: 4, rounds: 2 }
network: { profile: lan }
expect:
  - sometimes: the committee took a checkpoint
  - ${expectation}
limits: { virtualTime: 30s }
committee: { checkpointEvery: 1 }
`;

/** Hunts the mutants of the worker whose names say one of these words. */
async function hunt(
  text: string,
  words: readonly string[],
  signal = new AbortController().signal,
): Promise<MutantResults> {
  const file = writeScenario(temporaryFolder(), text);
  const planned = await planHunt({ files: [file], overrides: [], seeds: [1, 2], systems, dataFolder: undefined });
  if (planned.kind === 'refused') throw new Error(planned.messages.join('\n'));
  const roles = await rolesOfPlan(planned.plan, systems);
  return new MutantHunt(planned.plan, {
    role: roles.get('worker') as RoleDefinition,
    roles,
    dataFolder: undefined,
    choose: (mutants) => mutants.filter(({ name }) => words.some((word) => name.includes(word))),
    jobs: 2,
    timeMsMax: 60_000,
    memoryMebibytes: 512,
    signal,
  }).hunt();
}

describe('a hunt of mutants', () => {
  it('kills what fails, by the property that it breaks, and leaves what nobody notices', async () => {
    const chosen = [
      'forced false: work.storing → work.resting',
      'forced true: work.submitting → work.resting',
      'no wait for saved',
    ];
    const { all, hunted, coverage, interrupted } = await hunt(small('eventually: training finished'), chosen);
    expect(all.length).toBeGreaterThan(60);
    expect(interrupted).toBe(false);
    expect(
      hunted.map(({ mutant, reached, killing }) => [
        mutant.name,
        reached,
        killing?.verdict ?? null,
        killing?.seed ?? null,
      ]),
    ).toEqual([
      ['worker: guard forced false: work.storing → work.resting on saved if isShardSave', true, 'stalled', 1],
      [
        'worker: guard forced true: work.submitting → work.resting on UpdateReceived if acknowledgesUpdate',
        false,
        null,
        null,
      ],
      ['worker: no wait for saved: shard', true, null, null],
    ]);
    expect(coverage.find(({ role }) => role === 'worker')).toMatchObject({ runs: 2, saves: ['shard'] });
  });

  it('says so where the unmutated role fails already', async () => {
    const impossible = small('always: { attendance: ">= 3" }');
    await expect(hunt(impossible, ['no wait'])).rejects.toThrow(
      /^the unmutated role fails small with seed [12]: fail /u,
    );
  });

  it('ends at once when it is interrupted', async () => {
    const stopped = new AbortController();
    stopped.abort();
    const { hunted, runs, interrupted } = await hunt(small('eventually: training finished'), ['guard'], stopped.signal);
    expect({ hunted, runs, interrupted }).toEqual({ hunted: [], runs: 0, interrupted: true });
  });
});

it('the declared mutants of the aggregator are mutants that there are', async () => {
  const { readFileSync } = await import('node:fs');
  const { mutantsOf } = await import('../../../src/analysis/mutation/mutants.ts');
  const { readDeclared } = await import('../../../src/analysis/mutation/declared.ts');
  const aggregator = builtinRoles.find(({ name }) => name === 'aggregator')!;
  const file = join(import.meta.dirname, 'aggregator-equivalent.txt');
  const names = new Set(mutantsOf(aggregator, []).map(({ name }) => name));
  expect(readDeclared(readFileSync(file, 'utf8'), file, names)).toMatchObject({ kind: 'read' });
});
