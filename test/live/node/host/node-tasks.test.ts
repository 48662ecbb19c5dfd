import { expect, test } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import type { TaskDefinition } from '../../../../src/kernel/node/tasks.ts';
import { NodeJournal } from '../../../../src/live/node/host/node-journal.ts';
import { NodeTasks } from '../../../../src/live/node/host/node-tasks.ts';

const task: TaskDefinition = { name: 'step', version: 1, work: () => 1, small: () => true, run: () => 0 };

test('a faulty device fails attempts with the same key independently', async () => {
  const life = { entry: 'life', node: 'node-00', role: 'node', incarnation: 0, configuration: '', code: '' } as const;
  let answer = Promise.withResolvers<string>();
  const tasks = new NodeTasks({
    tasks: new Map([[task.name, task]]),
    root: seedKey(1, 0),
    runner: { begin: () => ({ answer: () => ({ result: 0 }), ready: () => Promise.resolve() }) },
    journal: new NodeJournal({ append: () => {}, flush: () => {}, close: () => {} }, () => 0, life),
    inform: ({ type }) => answer.resolve(type),
    failed: (error) => answer.reject(error),
  });
  tasks.fault('flaky', { fail: 0.3 });
  let failures = 0;
  for (let attempt = 0; attempt < 200; attempt += 1) {
    answer = Promise.withResolvers();
    tasks.begin(
      { type: 'compute', task: task.name, key: 'same', input: null },
      { node: life.node, incarnation: 0, number: attempt },
    );
    if ((await answer.promise) === 'computeFailed') failures += 1;
  }
  expect(failures).toSatisfy((count: number) => count > 40 && count < 80);
});
