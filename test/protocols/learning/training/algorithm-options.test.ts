/** Which keys of a training cannot go with what a strategy declares, and what a trainer is asked at its start. */
import { expect, it } from 'vitest';
import { refuseUnfitForAlgorithm } from '../../../../src/protocols/learning/training/algorithm-options.ts';
import { trainerProgram, withNoiseRequest } from '../../../../src/protocols/learning/training/trainer.ts';

function refuse(declared, keys) {
  const algorithm = {
    functions: [],
    sums: [],
    replies: [],
    broadcast: [],
    addressed: [],
    workerState: [],
    data: {},
    ...declared,
  };
  const strategy = { name: 'own', personal: [], updateVectors: 1, algorithm };
  refuseUnfitForAlgorithm({ aggregate: 'mean', compression: 'off', ...keys }, strategy, { train: null }, {});
}

const replies = { replies: [{ name: 'r' }] };
const [local, predicts, addressed] = [{ functions: ['local'] }, { functions: ['predict'] }, { addressed: ['a'] }];
const [sgd, fedAvg] = [{ privacy: { mechanism: 'dp-sgd' } }, { privacy: { mechanism: 'dp-fedavg' } }];

it.each([
  ['noise is added only to sums', replies, sgd],
  ['which masks would hide', replies, { secureAggregation: {} }],
  ['only sums are compressed', replies, { compression: 'int8' }],
  ['no tool that applies a rule', { ...replies, isInTrainer: true }, { aggregate: 'median' }],
  ['no tool that applies a rule', { ...replies, isInTrainer: true }, { preAggregate: [] }],
  ['whose steps get no noise', local, sgd],
  ['clip there', local, { gradientNormMax: 1 }],
  ['has no sum named update', local, { aggregate: 'fltrust' }],
  ["one worker's part of a masked sum", addressed, fedAvg],
  ["one worker's part of a masked sum", addressed, { secureAggregation: {} }],
  ['scores the weights alone', predicts, { clientMetrics: true }],
  ['needs rows that Orrery reads itself', { ...predicts, data: null }, {}],
])('"%s" is the refusal of a strategy with %j beside %j', (reason, declared, keys) => {
  expect(() => refuse(declared, keys)).toThrow(reason);
});

it.each([
  [replies, { aggregate: 'median' }],
  [{ ...replies, isInTrainer: true }, {}],
  [local, fedAvg],
  [addressed, sgd],
  [predicts, {}],
  [{}, { ...sgd, clientMetrics: true }],
])('a strategy with %j is accepted beside %j', (declared, keys) => {
  expect(() => refuse(declared, keys)).not.toThrow();
});

it('a trainer is asked whether it adds noise only under DP-SGD', () => {
  expect([sgd, fedAvg, {}].map((raw) => withNoiseRequest({ head: {} }, raw).head)).toEqual([sgd, {}, {}]);
});

it('under DP-FedAvg, the user is told of untrained tensors that have no kind', () => {
  const tensors = [
    { name: 'weight', shape: [1], trainable: true },
    { name: 'mean', shape: [1], trainable: false },
  ];
  const adviceUnder = (keys) =>
    trainerProgram({ trainer: 'python train.py', model: 'mlp', dataset: 'digits', ...keys }).advise({ tensors });
  expect([adviceUnder(fedAvg), adviceUnder(sgd)]).toEqual([[expect.stringContaining('without a kind: "mean".')], []]);
});
