import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { frequentTasks } from '../../src/actors/learning/frequent-tasks.ts';
import { jobTasks } from '../../src/actors/learning/own-roles/tasks.ts';
import { systems } from '../../src/actors/systems.ts';
import { ThreadTasks } from '../../src/compute/thread-tasks.ts';
import { builtInTasks } from '../../src/kernel/node/tasks.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

test('a thread that began with the frequent tasks finds each task that the registry has, and no other', async () => {
  const registered = createRegistry(systems).tasks;
  const tasks = new ThreadTasks({ roleFiles: [], roleNames: ['worker'] });
  for (const name of [...frequentTasks.map((task) => task.name), ...registered.keys()]) {
    expect(await tasks.find(name)).toBe(registered.get(name));
  }
  await expect(tasks.find('learning/absent')).rejects.toThrow('the task "learning/absent"');
});

test("a thread loads a user's file only for a task that is not Orrery's own", async () => {
  const path = join(temporaryFolder(), 'role.mjs');
  writeFileSync(path, "throw new Error('the file was loaded');");
  const tasks = new ThreadTasks({ roleFiles: [{ name: 'device', path }] });
  for (const task of jobTasks) expect(await tasks.find(task.name, true)).toBe(task);
  await expect(tasks.find('learning/merge', false)).rejects.toThrow('the file was loaded');
});

test("a task of the jobs stays Orrery's own in a user's role, and a changed copy does not", () => {
  const worker = systems.flatMap(({ roles }) => roles).find(({ name }) => name === 'worker');
  const [task] = jobTasks;
  const register = (listed) => createRegistry([], [{ ...worker, tasks: [listed] }]).tasks.get(task.name);
  expect(builtInTasks.has(register(task))).toBe(true);
  expect(builtInTasks.has(register({ ...task, run: () => null }))).toBe(false);
});
