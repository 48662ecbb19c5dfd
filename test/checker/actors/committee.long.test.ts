/**
 * The shipped committee, complete: every order of deliveries, saves and computations in which one
 * aggregator, two workers, a client and a bootstrap can close one round, with a crash at any moment.
 *
 * One timer may fire, which the election takes; whatever nodes then wait for in vain is left waiting.
 */
import { describe, expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import type { AggregatorContext, AggregatorEvent } from '../../../src/actors/learning/aggregator/context.ts';
import { rowOf } from '../../../src/actors/learning/roster.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';
import { smallCommittee } from './committee-system.ts';
import { exploreSystem } from './explored.ts';

const { receiveUpdate } = honestActions;

const statesMax = 2_000_000;

describe('one round of the smallest committee', () => {
  it.each([
    { crashing: [] },
    { crashing: ['aggregator-00'] },
    { crashing: ['worker-01'] },
    { crashing: ['client-00'] },
  ])('keeps every promise, whenever $crashing crashes', ({ crashing }) => {
    const budgets = { firings: 1, crashes: crashing.length };
    const explored = exploreSystem(smallCommittee({ budgets, crashing }), { statesMax });
    expect(explored.end).toBe('complete');
    expect([...explored.found.keys()]).toEqual(['the client has its model']);
    process.stdout.write(`${explored.unique} states with a crash of ${crashing.join() || 'nobody'}\n`);
  });

  it('shows that a repeated update is counted twice, where that is planted', () => {
    const countingAgain = altered<AggregatorContext, AggregatorEvent>(receiveUpdate, (honestly, { context, event }) => {
      const deed = honestly({ context, event });
      const row = event.type === 'UpdateSubmitted' ? rowOf(context.workers, event.from) : undefined;
      if (event.type !== 'UpdateSubmitted' || event.message.round !== context.openRound) return deed;
      if (row === undefined || row.update === null || row.update === 'refused') return deed;
      const { rows, place } = deed.context.workers;
      return { ...deed, context: { ...deed.context, workers: { rows: [...rows, row], place } } };
    });
    const planted = withActions(aggregator, { receiveUpdate: countingAgain });
    const explored = exploreSystem(smallCommittee({ budgets: { firings: 2 } }, [planted]), { statesMax });
    expect(explored.end).toBe('violation');
    expect([...explored.found.keys()]).toContain(
      'every counted update was sent for that round by an admitted worker, once',
    );
  });
});
