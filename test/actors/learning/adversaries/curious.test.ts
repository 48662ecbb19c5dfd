/** What a curious aggregator gives to its attacks. Whole runs are in curious.long.test.ts. */
import { describe, expect, it } from 'vitest';
import { observe, send } from '../../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { InputEvent } from '../../../../src/kernel/contract.ts';
import { blobNamed } from '../../../support/actors/stepped-actor.ts';
import { adversaryOf, overheard, SteppedLiar } from '../../../support/learning/stepped-liar.ts';

const [shard, weights, update, total, test] = [
  blobNamed('a'),
  blobNamed('b'),
  blobNamed('c'),
  blobNamed('d'),
  blobNamed('e'),
];
const submission = (round: number): InputEvent => ({
  ...overheard('worker-00', round, update),
  type: 'UpdateSubmitted',
});
const end = observe('training-finished', { rounds: 2 });

function inRoundTwo(training: ValueMap): SteppedLiar {
  const curious = new SteppedLiar('curious', { config: { training: { model: 'softmax', test, ...training } } });
  const accepted = send('worker-00', { kind: 'JoinAccepted', attempt: 1, shard, samples: 1, kept: false } as never);
  const opened = send('worker-00', { kind: 'RoundOpened', round: 2, weights, witness: null } as never);
  for (const command of [accepted, opened]) expect(curious.says(command)).toEqual([command]);
  return curious;
}

describe('a curious aggregator', () => {
  it("attacks a worker's plain update of the open round, once", () => {
    const curious = inRoundTwo({});
    for (const event of [1, 2, 2].map(submission)) {
      expect(curious.hears(event)).toEqual({ give: [{ copy: 0, event }], say: [] });
    }
    expect(curious.says(end)).toMatchObject([
      end,
      { input: { test, victims: [{ shard, views: [{ weights, update, isTotal: false }] }] } },
    ]);
    expect(curious.says(end)).toEqual([end]);
  });

  it("has only the total of the worker's group behind masks, also when the training is stopped", () => {
    const curious = inRoundTwo({ secureAggregation: {} });
    const totals = [
      { survivors: ['worker-02', 'worker-03'], total: test },
      { survivors: ['worker-00', 'worker-01'], total },
    ];
    curious.hears(submission(2));
    curious.hears({ type: 'vaultDone', ticket: 'sum', results: [{ kind: 'unmasked', totals }] });
    const [, attack] = curious.says(observe('training-stopped', { round: 2 }));
    expect(attack).toMatchObject({
      input: { victims: [{ shard, views: [{ weights, update: total, isTotal: true }] }] },
    });
  });

  it('reports nothing if no sum was unmasked', () => {
    const curious = inRoundTwo({ secureAggregation: {} });
    curious.hears(submission(2));
    expect(curious.says(end)).toEqual([end]);
  });

  it.each([
    [{ model: 'cnn' }, 1, 'softmax or mlp'],
    [{ model: 'mlp', predict: 'numbers' }, 1, 'softmax or mlp'],
    [{ model: 'mlp', clientTest: 0.2 }, 1, 'every dealt row'],
    [{ model: 'mlp', consent: { withdrawals: [] } }, 1, 'every dealt row'],
    [{ model: 'mlp' }, 3, 'one aggregator'],
  ])('refuses %o with %i aggregators, where its figures would be too low', (training, nodes, reason) => {
    expect(adversaryOf('curious').refuses!({ training }, { options: {}, liars: 1, nodes })).toContain(reason);
  });
});
