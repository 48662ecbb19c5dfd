/** Whether the running Node has the internals that programs are simulated with. */
import { librarySource, realBinding, realModule, type Members } from './internals.ts';
import { routeCallbacks } from './isolate.ts';

const testedMajor = 26;
const advice = `run Orrery with an official build of Node ${testedMajor}`;

/** What every process needs, by binding. A member that only some programs need is refused when they use it. */
const neededMembers: Readonly<Record<string, string>> = {
  async_context_frame: 'getContinuationPreservedEmbedderData setContinuationPreservedEmbedderData',
  async_wrap: 'constants async_hook_fields async_id_fields getPromiseHooks setPromiseHooks',
  errors: 'setPrepareStackTraceCallback',
  module_wrap: 'setImportModuleDynamicallyCallback',
  options: 'getCLIOptionsValues getCLIOptionsInfo',
  task_queue: 'setPromiseRejectCallback',
  util: 'privateSymbols',
};
const neededModules = ['internal/per_context/primordials', 'internal/process/task_queues', 'internal/timers'];

export interface Internals {
  readonly major: number;
  /** These throw where the inspector is missing or forbidden. */
  binding(name: string): Members;
  hasModule(id: string): boolean;
  prepare(): void;
}

function lackOf(node: Internals): string | undefined {
  if (node.major < testedMajor) return 'it is too old';
  try {
    for (const [binding, names] of Object.entries(neededMembers)) {
      const name = names.split(' ').find((one) => node.binding(binding)[one] === undefined);
      if (name !== undefined) return `it lacks ${binding}.${name}`;
    }
    const id = neededModules.find((one) => !node.hasModule(one));
    if (id !== undefined) return `it lacks the module ${id}`;
    node.prepare();
    return undefined;
  } catch (error) {
    return `its internals cannot be read through the inspector (${(error as Error).message})`;
  }
}

export interface Fit {
  /** The end of a sentence about a program. */
  readonly refusal?: string;
  readonly warning?: string;
}

/** Whether programs can be simulated on this Node: a refusal, a warning for an untested version, or neither. */
export function fitOf(node: Internals): Fit {
  const lack = lackOf(node);
  if (lack !== undefined) {
    return { refusal: `cannot be simulated on this Node ${node.major}, because ${lack}: ${advice}` };
  }
  if (node.major === testedMajor) return {};
  return { warning: `programs are not tested on Node ${node.major}: if one behaves oddly, ${advice}` };
}

function prepare(): void {
  if (typeof realModule('internal/errors')['prepareStackTraceCallback'] !== 'function') {
    throw new TypeError('its library has no prepareStackTraceCallback');
  }
  routeCallbacks();
}

let fit: Fit | undefined;

/** Why the running Node cannot simulate programs. It warns once of one that was not tested. */
export function refusalOfNode(): string | undefined {
  if (fit !== undefined) return fit.refusal;
  const major = Number.parseInt(process.versions.node, 10);
  fit = fitOf({ major, binding: realBinding, hasModule: (id) => librarySource(id) !== undefined, prepare });
  if (fit.warning !== undefined) process.emitWarning(fit.warning);
  return fit.refusal;
}
