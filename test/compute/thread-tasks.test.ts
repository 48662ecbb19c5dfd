import { expect, test } from 'vitest';
import { frequentTasks } from '../../src/actors/learning/frequent-tasks.ts';
import { systems } from '../../src/actors/systems.ts';
import { ThreadTasks } from '../../src/compute/thread-tasks.ts';
import { createRegistry } from '../../src/scenario/registry.ts';

test('a thread that began with the frequent tasks finds each task that the registry has, and no other', async () => {
  const registered = createRegistry(systems).tasks;
  const tasks = new ThreadTasks({ roleFiles: [], roleNames: ['worker'] });
  for (const name of [...frequentTasks.map((task) => task.name), ...registered.keys()]) {
    expect(await tasks.find(name)).toBe(registered.get(name));
  }
  await expect(tasks.find('learning/absent')).rejects.toThrow('the task "learning/absent"');
});
