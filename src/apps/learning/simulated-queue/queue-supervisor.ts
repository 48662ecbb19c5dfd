/** Joins the simulator's supervisor to the `OrderExecutor` of each node. */
import { loadingUsMax } from '../../../actors/learning/queue/registrar.ts';
import type { QueueState } from '../../../actors/learning/queue/step.ts';
import type { OwnerOperation, OperationOutcome } from '../../../host/operations.ts';
import { assert, present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { siteAccountHandle, type SiteAccount } from '../../../protocols/learning/private-training/site-budget.ts';
import { currentTrainingOf, type SignedList } from '../../../protocols/learning/queue/list.ts';
import type { QueueOrder } from '../../../protocols/learning/queue/supervision.ts';
import { hasTrainingEnded, type TrainingFile } from '../../../protocols/learning/training-operations.ts';
import type { SupervisedWork } from '../../../simulator/supervisor/invited-network.ts';
import type { SimSupervisor } from '../../../simulator/supervisor/supervisor.ts';
import { noOpenOrders, type OpenOrders } from '../trainings/order-executor.ts';
import { isOwnerOperation } from './job-queue.ts';
import { SimulatedPorts, type QueueNetwork } from './simulated-ports.ts';
import { submitOperation } from './submissions.ts';
import type { Trainings } from './trainings.ts';

type SavedNode = { state: SimulatedPorts['state']; owner: SimulatedPorts['owner']['state']; open: OpenOrders };
type Saved = { submitted: QueueNetwork['submitted']; nodes: SavedNode[] };

const slowTasks: ReadonlySet<string> = new Set(
  ['store', 'summarize', 'download', 'load', 'deliver'].map((name) => `queue/${name}`),
);

/** The queue of trainings, as the simulator's supervisor sees it. */
export class QueueSupervisor implements SupervisedWork {
  readonly #supervisor: SimSupervisor;
  readonly #network: QueueNetwork;
  readonly #ports: ReadonlyMap<NodeId, SimulatedPorts>;

  constructor(supervisor: SimSupervisor, trainings: Trainings) {
    const hasFile: QueueNetwork['hasFile'] = (id, kind, file) => this.#ports.get(id)?.has(kind, file) === true;
    this.#supervisor = supervisor;
    this.#network = { supervisor, trainings, submitted: {}, hasFile };
    this.#ports = new Map(supervisor.ids.map((id) => [id, new SimulatedPorts(id, this.#network)]));
  }

  readonly controls = (id: NodeId): boolean => this.#network.trainings.players.includes(id);
  readonly isSlow = (task: string): boolean => slowTasks.has(task);
  readonly isRepeatable = (operation: string): boolean => operation !== submitOperation;
  readonly backUp = (id: NodeId, fault: string): void => this.#portsOf(id).backUp(fault);
  readonly restore = (id: NodeId, fault: string): void => this.#portsOf(id).restore(fault);
  readonly finished = (id: NodeId): void => void this.#portsOf(id).executor.endPlay('finished');

  #portsOf(id: NodeId): SimulatedPorts {
    return present(this.#ports.get(id), `the ports of ${id}`);
  }

  stewardStarts(id: NodeId): void {
    this.#portsOf(id).executor.open = noOpenOrders;
  }

  carryOut(id: NodeId, order: ComputeCommand): Value | undefined {
    const result = this.#portsOf(id).executor.carryOut(order as QueueOrder);
    assert(!(result instanceof Promise), 'a simulated port returns no promise');
    return result;
  }

  callOwner(id: NodeId, { name, input }: OwnerOperation): OperationOutcome | undefined {
    if (!isOwnerOperation(name) || !this.controls(id)) return undefined;

    const number = Number(input['number']);
    const training = this.#listOf(id)?.trainings[number - 1];
    if (training !== undefined && hasTrainingEnded(training)) return { declined: 'trainingEnded' };

    const { owner, executor } = this.#portsOf(id);
    const outcome = owner.decide(name, number);
    executor.checkAnswer();
    return outcome;
  }

  declinersFor(id: NodeId): readonly NodeId[] | undefined {
    const { executor, state } = this.#portsOf(id);
    return executor.open.play === null ? undefined : (state.decliners ?? undefined);
  }

  observed(id: NodeId, kind: string, data: ValueMap): void {
    const { executor } = this.#portsOf(id);
    executor.observe(kind, data);
    if (kind !== 'budget-charged' || executor.open.play === null) return;

    // A worker tells only what it has spent in one training, so the judge is shown its vault.
    const account = this.#supervisor.nodeOf(id).secrets?.vault.get(siteAccountHandle) as SiteAccount | undefined;
    const steps = account?.charges.reduce((sum, charge) => sum + charge.steps, 0) ?? 0;
    if (steps > 0) this.#supervisor.parts.recorder.observe(id, 'queue-account-read', { steps });
  }

  // For the end of the run, and for the judge.

  #queueAt(id: NodeId): QueueState | undefined {
    return this.#supervisor.stewardOf(id).hosted.charts[0]?.context as QueueState | undefined;
  }

  #listOf(id: NodeId): SignedList | undefined {
    return this.#queueAt(id)?.list;
  }

  /** The registrar waits longer for an owner than a run may stand still. Only the first training has no deadline. */
  listTimedWaits(): [NodeId, ValueMap][] {
    const queue = this.#queueAt(this.#supervisor.network.registrar);
    if (!queue?.turn || queue.turn.number === 1) return [];

    const nowUs = Math.max(0, ...Object.values(queue.attendees).map(({ heardAt }) => heardAt));
    const waitedUs = Math.min(nowUs - queue.turn.loadedAt, loadingUsMax);
    const asking = this.#supervisor.ids.filter((id) => this.#portsOf(id).executor.open.approval !== null);
    return asking.map((id) => [id, { number: queue.turn!.number, waitedUs }]);
  }

  get isPending(): boolean {
    const list = this.#listOf(this.#supervisor.network.registrar);
    return list === undefined || list.trainings.length === 0 || currentTrainingOf(list) !== undefined;
  }

  describeLag(id: NodeId): string | undefined {
    const { registrar } = this.#supervisor.network;
    const list = this.#listOf(registrar);
    if (list === undefined || this.#listOf(id)?.signature !== list.signature) {
      return "lacks the registrar's list of trainings";
    }

    // Restores may have taken the last copy of a model.
    const { members } = this.#supervisor.stateOf(registrar);
    const exists = (file: TrainingFile): boolean =>
      members.some((peer) => this.#network.hasFile(peer, 'results', file));
    const over = list.trainings.slice(0, (currentTrainingOf(list)?.number ?? Infinity) - 1).filter(hasTrainingEnded);
    const missing = over.find((one) => !this.#portsOf(id).state.delivered.includes(one.id) && one.files.every(exists));
    return missing && `lacks the results of training ${missing.number}`;
  }

  save(): Saved {
    const saveNode = ({ state, owner, executor }: SimulatedPorts): SavedNode => ({
      state,
      owner: owner.state,
      open: executor.open,
    });
    return { submitted: this.#network.submitted, nodes: [...this.#ports.values()].map(saveNode) };
  }

  load(saved: Value): void {
    const { submitted, nodes } = saved as Saved;
    this.#network.submitted = submitted;
    for (const [index, ports] of [...this.#ports.values()].entries()) {
      const { state, owner, open } = nodes[index]!;
      ports.state = state;
      ports.owner.state = owner;
      ports.executor.open = open;
    }
  }
}
