/** A site compares the same model, whether it does so with its last evaluation or after it has the finished model. */
import { describe, expect, it } from 'vitest';
import {
  beginComparison,
  compareEarlyIfReleased,
  confirmFinalModel,
  recordComparison,
} from '../../../../src/actors/learning/worker/comparing.ts';
import type { WorkerContext } from '../../../../src/actors/learning/worker/context.ts';
import type { WorkerStep } from '../../../../src/actors/learning/worker/step.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import type { ComputeCommand } from '../../../../src/kernel/contract.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';

const blobOf = (name: string) => ({ blob: name, bytes: 8 });
const strategy = { name: 'fedavg', personal: ['layer1.bias'] };
const finished = { round: 3, weights: blobOf('finished') };

function siteOf(metrics: readonly string[], kept?: ValueMap | null): WorkerContext {
  const options = {
    model: { name: 'softmax', inputs: 2, classes: 2 },
    rounds: finished.round,
    trainAlone: 'always',
    strategy,
    sites: {},
    site: { train: blobOf('train'), test: blobOf('test'), samples: 40, testSamples: 10 },
    policy: { ...defaultPolicy, metrics },
  };
  return { presence: { self: 'worker-00' }, options, kept } as never;
}

/** A step that only collects what the site issues and sends. */
function stepOf(state: WorkerContext) {
  const step = {
    state,
    issued: [] as ComputeCommand[],
    sent: [] as string[],
    set: (changes: Partial<WorkerContext>) => void (step.state = { ...step.state, ...changes }),
    issue: (command: ComputeCommand) => void step.issued.push(command),
    send: (to: string, { kind }: { kind: string }) => void step.sent.push(`${kind} to ${to}`),
  };
  return step as typeof step & WorkerStep;
}

const evaluationOf = (round: number): ComputeCommand => ({
  type: 'compute',
  task: 'learning/evaluate',
  key: 'evaluation',
  input: { ...finished, round },
});

describe.each([
  ['personal layers', { personal: blobOf('personal') }, { strategy, values: blobOf('personal') }],
  ['another state', { residual: blobOf('residual') }, undefined],
  ['no state', null, undefined],
])('a site with %s', (_, kept, personal) => {
  const site = siteOf(['loss', 'alone.loss'], kept);

  function compareLate(): ComputeCommand {
    const step = stepOf(site);
    beginComparison(step, 'aggregator-00', finished);
    return step.issued[0]!;
  }

  it('compares the finished model with the personal layers that it has', () => {
    const input = compareLate().input as ValueMap;
    expect(input).toMatchObject({ scoring: { ...finished, test: blobOf('test') }, train: blobOf('train') });
    expect(input['personal']).toEqual(personal);
  });

  it('makes the same comparison early, if its policy releases a figure of it', () => {
    const { task, key, input } = evaluationOf(finished.round);
    const late = compareLate();
    expect(compareEarlyIfReleased(site, evaluationOf(finished.round))).toEqual({
      ...late,
      key,
      input: { ...(late.input as ValueMap), evaluation: { task, input } },
    });
  });
});

it.each([
  [['loss'], 3],
  [['alone.calibrationError'], 3],
  [['alone.loss'], 2],
])('a site that releases %j adds no comparison to the evaluation of round %i of 3', (metrics, round) => {
  expect(compareEarlyIfReleased(siteOf(metrics), evaluationOf(round))).toEqual(evaluationOf(round));
});

it('a site confirms the model at once if it has compared it early, and otherwise only after the comparison', () => {
  const [early, late] = [stepOf(siteOf(['alone.loss'])), stepOf(siteOf([]))];
  recordComparison(early, { comparison: { round: finished.round } });
  for (const step of [early, late]) {
    beginComparison(step, 'aggregator-00', finished);
    confirmFinalModel(step, 'aggregator-01', finished.round);
  }
  expect(early).toMatchObject({ issued: [{ type: 'record' }], sent: ['SiteReported to aggregator-01'] });
  expect(late).toMatchObject({ issued: [{ type: 'compute' }], sent: [] });
  expect(late.state.comparing).toEqual({ ...finished, asker: 'aggregator-01' });
});
