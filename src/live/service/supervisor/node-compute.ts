/** Where a deployed node computes: a thread, the program of its scenario, and an accelerator if it has one. */
import { createAccelerator } from '../../../compute/backends.ts';
import { ProgramRunner } from '../../../compute/program-runner.ts';
import { computeThreads, inlineRunnerOfOneNode, runnersOfOneNode } from '../../../compute/task-runners.ts';
import type { TaskRunner } from '../../../host/task-runner.ts';
import type { TaskPlacement } from '../../../kernel/node/tasks.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import type { Accelerator } from '../../../scenario/services.ts';
import { programOfTasks } from '../../../scenario/subprocesses/programs.ts';
import type { NodeStatus } from '../../node/control/answers.ts';
import type { NodeLog } from '../monitoring/node-log.ts';
import type { LoadedNode } from '../start/load-node.ts';

/** Outlasts the incarnations of one scenario. */
export class NodeCompute {
  readonly runnerFor: (blobs: BlobStore) => TaskRunner;
  readonly #pool: ReturnType<typeof computeThreads>;
  readonly #program: ProgramRunner;
  #accelerator: Accelerator | undefined;

  constructor(loaded: LoadedNode) {
    // One thread: nodes that share a machine share its processors.
    this.#pool = computeThreads(1, loaded.ownRoles, true, Object.keys(loaded.network.scenario.nodes));
    this.#program = new ProgramRunner(loaded.program ?? programOfTasks(loaded.specification.role.tasks));
    const exact = this.#program.beside(isWithoutFile(loaded) ? inlineRunnerOfOneNode : runnersOfOneNode(this.#pool));
    this.runnerFor = (blobs) => this.#accelerator?.beside(exact(blobs), blobs) ?? exact(blobs);
  }

  /** Takes a device, unless the node has one already, or has no data. Throws `BackendUnavailable`. */
  async accelerate({ network, isWithoutData }: LoadedNode, log: NodeLog): Promise<void> {
    if (this.#accelerator !== undefined || isWithoutData) return;
    const accelerator = await createAccelerator((placement) => {
      const level = 'device' in placement ? 'info' : 'warn';
      log.say(level, `trains on ${placementWords(placement)}`, { data: { numerics: accelerator.numerics } });
    });
    this.#accelerator = accelerator;
    await accelerator.open(network.sections, network.registry);
  }

  /** The fields of the status of a node that uses WebGPU. */
  get status(): Pick<NodeStatus, 'numerics' | 'trainsOn'> {
    if (this.#accelerator === undefined) return {};
    return { numerics: this.#accelerator.numerics, trainsOn: placementWords(this.#accelerator.placement) };
  }

  async close(): Promise<void> {
    await this.#accelerator?.close();
    await this.#program.close();
    await this.#pool.close();
  }
}

/** Threads load tasks from files, so they lack those of a role that a program gave as an object alone. */
const isWithoutFile = ({ specification: { role, isOwn }, ownRoles }: LoadedNode): boolean =>
  isOwn === true && !ownRoles.some(({ name }) => name === role.name);

const placementWords = (placement: TaskPlacement): string =>
  'device' in placement
    ? `WebGPU (${placement.device})`
    : `WebAssembly until a device is there, because ${placement.failure}`;
