/** Programs that were written for the aggregator's `Draft` and its exported actions. */
import { expect, it } from 'vitest';
import { aggregator } from '../../src/actors/learning/aggregator.ts';
import type { AggregatorContext, AggregatorEvent } from '../../src/actors/learning/aggregator/context.ts';
import { observe } from '../../src/authoring/actors/define.ts';
import * as former from '../../src/former/aggregator.ts';
import { restoreMember } from '../../src/protocols/learning/round-commit/committee.ts';
import { deedOf, withActions } from '../support/actors/altered-actions.ts';
import { simulate } from '../support/simulations/simulate.ts';

const counts = { bootstrap: 1, aggregator: 3, worker: 3, client: 1 };
const sections = { training: { rounds: 2 } };

it('an aggregator that is made of the former actions, and of one that changes a draft, does the same', () => {
  const restoreSeat = former.step((draft, event) => {
    if (event.type !== 'restored') return;
    const { agreement, committee } = draft.context;
    const options = { ...committee, isDiskUnused: event.isDiskUnused };
    former.settle(draft, restoreMember(agreement, event.records, event.damaged, options, draft.nowUs));
  });
  const actions = Object.fromEntries(Object.entries(former).filter(([, value]) => 'decide' in value));
  expect(Object.keys(actions).filter((name) => !(name in aggregator.machine.implementations.actions))).toEqual([]);
  const today = simulate({ counts, sections });
  const earlier = simulate({ counts, sections, roles: [withActions(aggregator, { ...actions, restoreSeat })] });
  expect(today.of('training-finished')).toHaveLength(1);
  for (const kind of ['leader-elected', 'update-counted', 'round-closed', 'round-evaluated', 'training-finished']) {
    expect(earlier.of(kind)).toEqual(today.of(kind));
  }
});

it('functions change the context of a draft, and add to its commands in order', () => {
  const context = { followers: [], attempts: 0 } as unknown as AggregatorContext;
  const draft = { context, commands: [observe('first', {})], nowUs: 0 } as former.Draft;
  former.patch(draft, { followers: ['client-00'] });
  former.reportEvaluation(draft, 1, { accuracy: 0.5, loss: 2 });
  expect(draft.context).toEqual({ followers: ['client-00'], attempts: 0 });
  expect(context.followers).toEqual([]);
  expect(draft.commands).toMatchObject([{ kind: 'first' }, { kind: 'round-evaluated' }, { to: 'client-00' }]);
});

it('an action ignores an event that is not meant for it', () => {
  const context = { followers: [] } as unknown as AggregatorContext;
  const event = { type: 'linkUp', peer: 'worker-00', at: 0, mono: 0, dice: {} } as unknown as AggregatorEvent;
  expect(deedOf(former.takeUpdate, { context, event })).toEqual({ context, commands: [] });
  expect(deedOf(former.noteFollower, { context, event })).toEqual({ context, commands: [] });
});
