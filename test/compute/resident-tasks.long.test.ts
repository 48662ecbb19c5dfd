/**
 * Layers on a real compute thread: the weights cross to it once, and the results are those of the event loop's thread.
 */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { act, compute as computeCommand, roleSetup, type RoleEvent } from '../../src/authoring/actors/define.ts';
import { cachedRunners, computeThreads, runnersOfOneNode } from '../../src/compute/task-runners.ts';
import type { FromThread } from '../../src/compute/thread-messages.ts';
import type { Value } from '../../src/kernel/codec.ts';
import type { TaskDefinition } from '../../src/kernel/node/tasks.ts';
import { unconducted, type NodeReport } from '../../src/live/node/host/orders.ts';
import { startRosterNode } from '../../src/live/service/start/roster-node.ts';
import type { SpanWeights } from '../../src/ml/transformer/manifest.ts';
import type { ForwardResult, Past, StepResult } from '../../src/ml/transformer/task-inputs.ts';
import { inferenceTasks } from '../../src/ml/transformer/tasks.ts';
import { roleOf } from '../support/actors/planted-role.ts';
import { forwardInput, smallShape, stepAfter, Stepper, StoredModel } from '../support/inference/layer-steps.ts';
import { secretOf } from '../support/live/live-nodes.ts';
import { memoryNetwork } from '../support/live/memory-network.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const model = new StoredModel({ ...smallShape, width: 128, hiddenWidth: 1_024, vocabulary: 128 });

it('a thread reads each layer once, and again only after its node has given it up', async () => {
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
    const [result] = ((await compute(here.tasks.forward, forwardInput(span, request))) as ForwardResult).steps;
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

type Holder = { span: SpanWeights };

const loading = (span: SpanWeights) =>
  act<Holder, RoleEvent>(() => ({
    context: { span },
    commands: [computeCommand('inference/load', String(span.layers.length), { span })],
  }));

/** Loads two blocks, and then gives up the second. */
const holder = roleOf(
  roleSetup<Holder, RoleEvent>().createMachine({
    context: { span: model.span(1, 3) },
    initial: 'both',
    states: {
      both: {
        on: {
          restored: { actions: loading(model.span(1, 3)) },
          computed: { target: 'one', actions: loading(model.span(1, 2)) },
        },
      },
      one: { on: { computed: 'done' } },
      done: { type: 'final' },
    },
  }),
);

it('a live node frees the blobs of a layer that it has given up, although no new blob comes', async () => {
  const [folder, id, pool] = [temporaryFolder(), 'bootstrap-00', computeThreads(1, [], true)];
  onTestFinished(() => pool.close());
  const network = await memoryNetwork(folder);
  const tasks = new Map(inferenceTasks.map((task) => [task.name, task]));
  const weights = model.span(1, 3).layers.flat();
  const ended = Promise.withResolvers<NodeReport>();
  const life = await startRosterNode(
    { ...network, registry: { ...network.registry, tasks } },
    {
      specification: { id, role: holder, config: {} },
      folder: join(folder, id),
      folderOptions: { secret: secretOf(id) },
      standing: unconducted,
      transportOptions: { listen: [] },
      runnerFor(blobs) {
        for (const ref of weights) blobs.put(model.blobs.get(ref));
        return runnersOfOneNode(pool)(blobs);
      },
      report: (report) => void (report.kind === 'ended' && ended.resolve(report)),
    },
  );
  onTestFinished(() => life.folder.close());
  expect(await ended.promise).toMatchObject({ how: 'finished' });
  expect(weights.map((ref) => life.blobs.has(ref))).toEqual([true, false]);
});
