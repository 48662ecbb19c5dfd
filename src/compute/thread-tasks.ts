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
  #frequent: TasksByName = new Map();
  #ofRoles: TasksByName = new Map();

  constructor(setup: ThreadSetup) {
    this.#setup = setup;
  }

  /** Rejects if no role has such a task. A user's role may replace a built-in task, unless this one `isStock`. */
  async find(name: string, isStock: boolean = this.#setup.roleFiles.length === 0): Promise<TaskDefinition> {
    if (isStock && !this.#frequent.has(name) && !this.#ofRoles.has(name)) {
      this.#frequent = new Map([...this.#frequent, ...(await loadFrequentTasks(name))]);
    }
    const frequent = isStock ? this.#frequent.get(name) : undefined;
    if (frequent !== undefined) return frequent;

    const { roleFiles, roleNames } = this.#setup;
    if (!this.#ofRoles.has(name)) this.#ofRoles = await loadTasksOfRoles({ roleFiles, roleNames });
    // A later run may take this thread over, with other systems.
    if (!this.#ofRoles.has(name)) this.#ofRoles = await loadTasksOfRoles({ roleFiles });
    return present(this.#ofRoles.get(name), `the task "${name}"`);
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
