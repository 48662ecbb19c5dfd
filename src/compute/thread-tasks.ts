/**
 * Finds the tasks of a compute thread by name, and loads as few modules as that takes.
 *
 * Every module costs each thread time, because the thread evaluates it again and its garbage collector scans it. A
 * system's roles import several times as many modules as its tasks do. So a thread first looks among the frequently used
 * tasks, which a system can load without its roles, and loads roles only for other tasks.
 */
import { present } from '../kernel/assert.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import { systemServices } from '../scenario/system-services.ts';
import type { ThreadSetup } from './thread-messages.ts';

type TasksByName = ReadonlyMap<string, TaskDefinition>;

/** The tasks that one thread has loaded so far. */
export class ThreadTasks {
  readonly #setup: ThreadSetup;
  #tasksLoadedWithoutRoles: TasksByName = new Map();
  #tasksOfRoles: TasksByName = new Map();

  constructor(setup: ThreadSetup) {
    this.#setup = setup;
  }

  /**
   * Finds a task, and rejects if no role has one of that name. `isBuiltIn` says that the task runs no code of the user.
   * Any other task is looked up in the roles, because a user's role may replace a built-in task of the same name.
   */
  async find(name: string, isBuiltIn: boolean = this.#setup.roleFiles.length === 0): Promise<TaskDefinition> {
    if (isBuiltIn) {
      const isLoaded = this.#tasksLoadedWithoutRoles.has(name) || this.#tasksOfRoles.has(name);
      if (!isLoaded) {
        this.#tasksLoadedWithoutRoles = new Map([...this.#tasksLoadedWithoutRoles, ...(await loadFrequentTasks(name))]);
      }
      const task = this.#tasksLoadedWithoutRoles.get(name);
      if (task !== undefined) return task;
    }

    const { roleFiles, roleNames } = this.#setup;
    if (!this.#tasksOfRoles.has(name)) this.#tasksOfRoles = await loadTasksOfRoles({ roleFiles, roleNames });
    // If the roles that the thread started with lack the task, a later run has taken the thread over: load all systems.
    if (!this.#tasksOfRoles.has(name)) this.#tasksOfRoles = await loadTasksOfRoles({ roleFiles });
    return present(this.#tasksOfRoles.get(name), `the task "${name}"`);
  }
}

/** Loads the frequently used tasks, without any role, of each system that may have the task `wanted`. */
async function loadFrequentTasks(wanted: string): Promise<TasksByName> {
  const lists = await Promise.all(
    systemServices.map(async ({ frequentTasks }) => (await frequentTasks?.(wanted)) ?? []),
  );
  return new Map(lists.flat().map((task) => [task.name, task]));
}

/** Loads the tasks of the user's role files and of the systems that `roleNames` need, by default of all systems. */
async function loadTasksOfRoles({ roleFiles, roleNames }: ThreadSetup): Promise<TasksByName> {
  const { loadSystems } = await import('../scenario/needed-systems.ts');
  const { createRegistry } = await import('../scenario/registry.ts');
  const { importKnownFiles } = await import('../scenario/roles/role-files.ts');
  const { systemsOnDemand } = await import('../scenario/systems-on-demand.ts');
  const own = await importKnownFiles(roleFiles);
  return createRegistry(await loadSystems(systemsOnDemand, roleNames), own).tasks;
}
