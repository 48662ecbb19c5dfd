/** Bugs planted in the committee and found by chaos: what shrinking leaves of 18 nodes and their faults. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import type { AggregatorContext, AggregatorEvent } from '../../../src/actors/learning/aggregator/context.ts';
import { applyRaftOutcome } from '../../../src/actors/learning/aggregator/raft-member.ts';
import { actionsOf, type EventOf } from '../../../src/actors/learning/aggregator/step.ts';
import { builtinRoles } from '../../../src/actors/registry.ts';
import { shrinkScenario } from '../../../src/analysis/shrink/shrink.ts';
import { tell } from '../../../src/analysis/shrink/tell.ts';
import { restoreMember } from '../../../src/protocols/learning/round-commit/committee.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import { openScenario, resolveScenario } from '../../../src/scenario/resolve.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { systemsOf } from '../../support/actors/systems-of.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';

const { hearCommittee } = honestActions;

const text = readFileSync(fileURLToPath(new URL('../../../scenarios/committee-chaos.yaml', import.meta.url)), 'utf8');
const never = new AbortController().signal;
const seedsMax = 20;

/** Who restores takes the oldest checkpoint of its disk. */
const { restoringOldest } = actionsOf({
  restoringOldest: (step, event: EventOf<'restored'>) => {
    const { agreement, committee } = step.state;
    applyRaftOutcome(
      step,
      restoreMember(
        agreement,
        event.records,
        event.damaged,
        committee,
        step.mono,
        (found) => [...found].sort((a, b) => a.checkpoint.index - b.checkpoint.index)[0],
      ),
    );
  },
});

/** Two members are enough for a commit. */
const countingTwo = altered<AggregatorContext, AggregatorEvent>(hearCommittee, (honestly, { context, event }) => {
  if (event.type === 'PreVoteAnswered' || event.type === 'VoteAnswered') return honestly({ context, event });
  const { quorum } = context.agreement;
  const deed = honestly({ context: { ...context, agreement: { ...context.agreement, quorum: 2 } }, event });
  return { ...deed, context: { ...deed.context, agreement: { ...deed.context.agreement, quorum } } };
});

it.each([
  ['a restored member takes its newest checkpoint', { restoreSeat: restoringOldest }, { faults: 2, nodes: 6 }],
  ['a committed entry is on the disks of a majority', { hearCommittee: countingTwo }, { faults: 1, nodes: 8 }],
])(
  '"%s": a few nodes and faults are left, and the file that tells of them is the same run',
  async (property, actions, most) => {
    const planted = withActions(aggregator, actions);
    const registry = createRegistry(
      systemsOf(builtinRoles.map((role) => (role.name === 'aggregator' ? planted : role))),
    );
    const scenarioOf = (words: string, seed?: number) => {
      const opened = openScenario(words, 'committee.yaml');
      const resolution =
        opened.kind === 'opened' ? resolveScenario(opened.root, registry, seed === undefined ? {} : { seed }) : opened;
      if (resolution.kind === 'refused') throw new Error(resolution.problems[0]!.message);
      return resolution.scenario;
    };
    for (let seed = 1; seed <= seedsMax; seed += 1) {
      const result = await shrinkScenario({
        scenario: scenarioOf(text, seed),
        registry,
        files: new Map(),
        interrupted: never,
        timeOver: never,
        onProgress: () => {},
      });
      if (result.kind !== 'shrunk') continue; // Not every seed finds the bug.
      const { shape, after, removals, before, scenario, execution } = result;
      const [from, to] = [before, after].map(({ faults, nodes }) => `${faults} faults and ${nodes} nodes`);
      process.stdout.write(`seed ${seed}: ${from} became ${to} in ${result.tries} runs\n`);
      expect([shape.class, shape.property, removals?.same]).toEqual(['fail', property, 0]);
      expect([after.faults <= most.faults, after.nodes <= most.nodes]).toEqual([true, true]);
      const told = scenarioOf(tell(scenario, registry, ['A story.']));
      const again = await new TrialRunner().execute(told, { registry, files: new Map() });
      expect(again.hashes.trace).toBe(execution.hashes.trace);
      return;
    }
    expect.fail(`none of ${seedsMax} seeds breaks "${property}"`);
  },
);
