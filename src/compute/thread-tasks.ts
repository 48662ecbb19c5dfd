/**
 * Finds the tasks of a compute thread by name, and loads as few modules as that takes.
 *
 * Each thread evaluates its modules again, and its garbage collector scans them. The roles of a system have several
 * times as many as its tasks.
 */
import { present } from '../kernel/assert.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import { systemServices } from '../scenario/system-services.ts';
import type { ThreadSetup } from './thread-messages.ts';

type TasksByName = ReadonlyMap<string, TaskDefinition>;

/** The tasks that one thread has loaded so far. */
export class ThreadTasks {
  readonly #setup: ThreadSetup;
  #loaded: TasksByName = new Map();

  constructor(setup: ThreadSetup) {
    this.#setup = setup;
  }

  /** Rejects if no role has such a task. */
  async find(name: string): Promise<TaskDefinition> {
    const { roleFiles, roleNames } = this.#setup;
    // A user's role may replace a built-in task.
    if (this.#loaded.size === 0 && roleFiles.length === 0) this.#loaded = await loadFrequentTasks(name);
    if (!this.#loaded.has(name)) this.#loaded = await loadTasksOfRoles({ roleFiles, roleNames });
    // A later run may take this thread over, with other systems.
    if (!this.#loaded.has(name)) this.#loaded = await loadTasksOfRoles({ roleFiles });
    return present(this.#loaded.get(name), `the task "${name}"`);
  }
}

async function loadFrequentTasks(wanted: string): Promise<TasksByName> {
  const lists = await Promise.all(
    systemServices.map(async ({ frequentTasks }) => (await frequentTasks?.(wanted)) ?? []),
  );
  return new Map(lists.flat().map((task) => [task.name, task]));
}

async function loadTasksOfRoles({ roleFiles, roleNames }: ThreadSetup): Promise<TasksByName> {
  const { loadSystems } = await import('../scenario/needed-systems.ts');
  const { createRegistry } = await import('../scenario/registry.ts');
  const { importKnownFiles } = await import('../scenario/roles/role-files.ts');
  const { systemsOnDemand } = await import('../scenario/systems-on-demand.ts');
  const own = await importKnownFiles(roleFiles);
  return createRegistry(await loadSystems(systemsOnDemand, roleNames), own).tasks;
}
