/** A minority of members whose disks hang, are full, slow or fail at random times leaves the others with a leader. */
import { expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import type { AggregatorContext, AggregatorEvent } from '../../../src/actors/learning/aggregator/context.ts';
import type { RoleAction } from '../../../src/authoring/actors/define.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';
import { shortcomingsOnBrokenDisks } from '../../support/committee/broken-disks.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';

const { hearCommittee, standForElection } = honestActions;

it.each(seedsFrom(1, 6))('seed %i', (seed) => {
  expect(shortcomingsOnBrokenDisks(seed)).toEqual([]);
});

/** An action of a member that takes every save for done when it comes to standing for election. */
function carelessly(
  honest: RoleAction<AggregatorContext, AggregatorEvent>,
): RoleAction<AggregatorContext, AggregatorEvent> {
  return altered(honest, (honestly, { context, event }) => {
    const { agreement } = context;
    const { log, voteSequence, voteStored } = agreement;
    const campaigns = event.type !== 'PreVoteRequested' && (!('from' in event) || event.type === 'PreVoteAnswered');
    const claimed = campaigns
      ? { voteStored: voteSequence, log: log.map((entry) => ({ ...entry, stored: true })) }
      : {};
    const deed = honestly({ context: { ...context, agreement: { ...agreement, ...claimed, diskWait: null } }, event });
    const after = deed.context.agreement;
    return {
      ...deed,
      context: { ...deed.context, agreement: { ...after, ...(campaigns ? { voteStored, log } : {}) } },
    };
  });
}

it('a member that stands for election with terms that it cannot save is found', () => {
  const careless = withActions(aggregator, {
    standForElection: carelessly(standForElection),
    hearCommittee: carelessly(hearCommittee),
  });
  const found = seedsFrom(1, 50).find((seed) => shortcomingsOnBrokenDisks(seed, [careless]).length > 0);
  expect(found).toBeDefined();
});
