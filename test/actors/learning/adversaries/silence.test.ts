import { expect, it } from 'vitest';
import { observe, send } from '../../../../src/authoring/actors/define.ts';
import { blobNamed } from '../../../support/actors/stepped-actor.ts';
import { claimed, SteppedLiar, submitted, trained, training } from '../../../support/learning/stepped-liar.ts';

const liar = new SteppedLiar('silence');
const keptBack = [{ type: 'act', what: 'kept an update back' }];

it('keeps its update back, and the digest of it', () => {
  expect(liar.says(submitted(1, blobNamed('a')))).toEqual(keptBack);
  expect(liar.says(claimed(1, blobNamed('a')))).toEqual(keptBack);
});

it('joins, trains and says that it lives', () => {
  const join = send('aggregator-00', { kind: 'JoinRequested', attempt: 1, holding: null });
  for (const command of [
    join,
    training(1),
    send('aggregator-00', { kind: 'HeartbeatSent', sequence: 1 }),
    observe('update-sent', {}),
  ]) {
    expect(liar.says(command)).toEqual([command]);
  }
  const event = trained(1, blobNamed('a'));
  expect(liar.hears(event)).toEqual({ give: [{ copy: 0, event }], say: [] });
});
