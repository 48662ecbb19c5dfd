/** Layers on a real compute thread: the weights cross to it once, and the results are those of the event loop's thread. */
import { expect, it, onTestFinished } from 'vitest';
import { cachedRunners, computeThreads } from '../../src/compute/task-runners.ts';
import type { FromThread } from '../../src/compute/thread-messages.ts';
import type { Value } from '../../src/kernel/codec.ts';
import type { TaskDefinition } from '../../src/kernel/tasks.ts';
import type { ForwardResult, Past, StepResult } from '../../src/ml/transformer/task-inputs.ts';
import { forwardInput, smallShape, stepAfter, Stepper, StoredModel } from '../support/layer-steps.ts';

it('a thread reads each layer once, and again only after its node has given it up', async () => {
  const model = new StoredModel({ ...smallShape, width: 128, hiddenWidth: 1_024, vocabulary: 128 });
  const { blobs } = model;
  const [span, here, pool] = [model.span(0, 3), new Stepper(blobs), computeThreads(2, [], true)];
  onTestFinished(() => pool.close());
  const runner = cachedRunners(pool)(blobs);
  const wanted: string[] = [];
  const compute = async (task: TaskDefinition, input: Value): Promise<Value> => {
    const job = runner.begin(task, input);
    const hear = (message: FromThread): void => void (message.kind === 'wants' && wanted.push(message.blob));
    pool.threads[0]!.on('message', hear);
    await job.ready();
    pool.threads[0]!.off('message', hear);
    return (job.answer() as { result: Value }).result;
  };
  const weights = span.layers.flat().map(({ blob }) => blob);
  let past: Past | null = null;
  const step = async (token: number): Promise<void> => {
    const request = stepAfter(past, { tokens: [token] });
    const [result] = (await compute(here.tasks.forward, forwardInput(span, request)) as ForwardResult).steps;
    expect(result).toEqual(here.step(span, request));
    past = (result as StepResult).past;
  };
  await compute(here.tasks.load, { span });
  for (let token = 0; token < 10; token += 1) await step(token);
  expect(wanted).toEqual(weights);

  blobs.collect([model.whole, past]);
  await compute(here.tasks.load, { span: model.span(0, 2) });
  expect(blobs.collectionDue).toBe(true);
  await step(10);
  expect([wanted, pool.threads.length]).toEqual([[...weights, weights[2]], 1]);
});
