/**
 * The ports of one simulated node, over which `OrderExecutor` carries out the orders of its steward.
 *
 * A file is only its digest here. It comes from a reachable peer that has it, needs a disk with room, and is in no backup.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import { assert } from '../../../kernel/assert.ts';
import { encode } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { forEachBlobRef } from '../../../kernel/storage/blobs.ts';
import { whyNoUpdate } from '../../../protocols/learning/learner/releases.ts';
import type { TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { invitedTooLateReason, takesNoCode } from '../../../protocols/learning/queue/rules.ts';
import type { OrderInput, LoadRefusal, SubmittedTraining } from '../../../protocols/learning/queue/supervision.ts';
import type { TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { toAsciiName } from '../../../scenario/name.ts';
import type { SimNode } from '../../../simulator/node/sim-node.ts';
import type { SimSupervisor } from '../../../simulator/supervisor/supervisor.ts';
import { optionsOfLearner } from '../trainings/last-model.ts';
import { OrderExecutor } from '../trainings/order-executor.ts';
import type { FileKind, LoadedTraining, QueuePorts } from '../trainings/queue-ports.ts';
import { SimulatedOwner } from './simulated-owner.ts';
import type { Assignment, Submitted, Trainings } from './trainings.ts';

/** What the nodes of a run share. */
export interface QueueNetwork {
  readonly supervisor: SimSupervisor;
  readonly trainings: Trainings;
  /** The contents of the files of scenarios, by digest. */
  submitted: Readonly<Record<string, Submitted>>;
  hasFile(node: NodeId, kind: FileKind, file: TrainingFile): boolean;
}

type State = {
  /** The training that the node's records belong to, and by fault, that of each backup. */
  readonly recordsOf: number;
  readonly backups: Readonly<Record<string, number>>;
  /** The digests of its files. */
  readonly inputs: readonly string[];
  readonly results: readonly string[];
  /** The ids of the trainings whose results its owner has. */
  readonly delivered: readonly string[];
  /** Of the latest play: the actor's results, and the decliners that it was told of. */
  readonly ownResults: readonly TrainingFile[];
  readonly decliners: readonly NodeId[] | null;
};

const withoutFiles = { inputs: [], results: [], delivered: [] } as const;

/** The simulated `QueuePorts`, with the executor that uses them. */
export class SimulatedPorts implements QueuePorts {
  readonly node: NodeId;
  readonly hasClient: boolean;
  readonly owner: SimulatedOwner;
  readonly executor: OrderExecutor = new OrderExecutor(this);
  state: State = { ...withoutFiles, recordsOf: 1, backups: {}, ownResults: [], decliners: null };
  readonly #network: QueueNetwork;
  readonly #supervisor: SimSupervisor;

  constructor(node: NodeId, network: QueueNetwork) {
    this.node = node;
    this.hasClient = network.trainings.hasClient;
    this.owner = new SimulatedOwner(node, network.trainings.network, network.supervisor.parts);
    this.#network = network;
    this.#supervisor = network.supervisor;
  }

  readonly steward: QueuePorts['steward'] = {
    answerOrder: (order, result) => this.#supervisor.answer(this.node, order, result),
    operate: (name, input) => this.#supervisor.operate(this.node, { id: name, name, input, privateFields: [] }),
  };

  readonly files: QueuePorts['files'] = {
    hasInput: (file) => this.has('inputs', file),
    fetch: (kind, file, peer) => {
      const isOffered = this.#supervisor.reaches(this.node, peer) && this.#network.hasFile(peer, kind, file);
      if (isOffered && this.#simNode.diskFault.full !== true) this.#keep(kind, file);
      return this.has(kind, file);
    },
    dropInputsBut: (kept) =>
      this.#set({ inputs: kept.filter((file) => this.has('inputs', file)).map(({ sha256 }) => sha256) }),
    listMissingResults: ({ files }) => files.filter((file) => !this.has('results', file)),
    releaseResults: ({ id }) => this.#set({ delivered: [...new Set([...this.state.delivered, id])] }),
  };

  readonly scenarios: QueuePorts['scenarios'] = {
    // No event of a run may depend on the name of its scenario.
    storeDeployed: () => ({ ...this.#store('first', this.#network.trainings.deployed), id: 'deployed' }),
    store: (input) => {
      const call = this.#network.trainings.findCall(input);
      if (call === undefined) return { declined: { reason: 'badScenario', message: 'only operate submits trainings' } };

      const scenario = this.#network.trainings.resolve(call);
      if ('refusal' in scenario) return { declined: { reason: 'badScenario', message: scenario.refusal } };
      if (this.#simNode.diskFault.full === true) return { declined: { reason: 'notStored', message: 'diskFull' } };
      return { submission: this.#store(toAsciiName(scenario.name), { call, nodes: input.nodes }), takenNames: [] };
    },
    summarize: () => null,
    load: (training) => this.#load(training),
    decline: (_, refusal) => ({ refusal }),
  };

  readonly actor: QueuePorts['actor'] = {
    whileStopped: (task) => {
      this.#supervisor.halt(this.node);
      return task();
    },
    trainingOfRecords: () => this.state.recordsOf,
    emptyRecords: ({ number, hasNeverRun }) => {
      this.#simNode.disk.empty(hasNeverRun);
      this.#supervisor.parts.recorder.observe(this.node, 'world-records-emptied', {});
      this.#set({ recordsOf: number });
    },
    start: (input) => this.#start(input),
    specification: () => this.#simNode.specification.assign!(this.#simNode.assignment!),
    tellDecliners: (decliners) => {
      this.#set({ decliners });
      if (this.#simNode.up) this.#supervisor.tellOwnRoster(this.node);
    },
    stopAfterRound: () => {
      this.#supervisor.halt(this.node);
      this.#supervisor.run(this.node, { ...this.#simNode.assignment, isStopping: true });
    },
    inspect: () => {
      const { role, charts } = this.#simNode.hosted;
      const committee = charts[0] && role.committeeView?.(charts[0].context);
      return { round: this.executor.open.play?.end?.round ?? null, waiting: null, committee: committee ?? null };
    },
    keepModel: (sha256) => {
      const bytes = this.#supervisor.parts.blobs.named(sha256)?.length ?? 0;
      const model = { name: 'model.safetensors', sha256, bytes };
      this.#keep('results', model);
      this.#set({ ownResults: [model] });
    },
    collectResults: () => this.state.ownResults,
  };

  get #simNode(): SimNode {
    return this.#supervisor.nodeOf(this.node);
  }

  #set(changes: Partial<State>): void {
    this.state = { ...this.state, ...changes };
  }

  has(kind: FileKind, { sha256 }: TrainingFile): boolean {
    return this.state[kind].includes(sha256);
  }

  #keep(kind: FileKind, file: TrainingFile): void {
    if (!this.has(kind, file)) this.#set({ [kind]: [...this.state[kind], file.sha256] });
  }

  #store(name: string, submitted: Submitted): SubmittedTraining {
    const bytes = encode(submitted);
    const scenario = { name: 'scenario.json', sha256: toHex(sha256Pure(bytes)), bytes: bytes.length };
    this.#network.submitted = { ...this.#network.submitted, [scenario.sha256]: submitted };
    this.#keep('inputs', scenario);
    return { name, scenario, summary: null };
  }

  backUp(fault: string): void {
    this.#set({ backups: { ...this.state.backups, [fault]: this.state.recordsOf } });
  }

  restore(fault: string): void {
    this.#set({ ...withoutFiles, recordsOf: this.state.backups[fault]! });
    this.owner.loseAnswer();
    if (this.node === this.#supervisor.network.registrar) this.scenarios.storeDeployed();
  }

  #assignmentOf({ id, number, decliners, scenario }: TrainingEntry): Assignment {
    return { ...this.#network.submitted[scenario.sha256]!, id, number, decliners };
  }

  #load(entry: TrainingEntry): LoadedTraining | LoadRefusal {
    if (!this.has('inputs', entry.scenario)) return { refusal: `it has no ${entry.scenario.name}` };

    const assignment = this.#assignmentOf(entry);
    const training = this.#network.trainings.prepare(assignment);
    if ('refusal' in training) return training;
    if (!training.specifications.some(({ id }) => id === this.node)) return { refusal: invitedTooLateReason };

    const specification = this.#network.trainings.specify(this.node, assignment);
    if (training.hasCode === true && this.owner.refusesCode(specification, this.#network.trainings.siteRole)) {
      return { refusal: takesNoCode(this.node) };
    }
    const vault = new Map(Object.entries(this.#simNode.secrets?.settledEntries() ?? {}));
    const refusal = specification.role.whyUnwilling?.(specification.config, vault) ?? null;
    if (refusal !== null) {
      // A run has one owner, and its trace holds the notes as part of the refusal.
      const notes = specification.role.notesIfUnwilling?.(specification.config, vault) ?? [];
      return { refusal: [refusal, ...notes].join('. ') };
    }

    // In rounds, a simulated worker tells the committee of its site's refusal by itself.
    const siteRefusal = this.hasClient ? undefined : whyNoUpdate(optionsOfLearner(specification));
    const notesForApproval = this.owner.mustApprove(specification, training.hasCode) ? [] : undefined;
    return { nodes: assignment.nodes, specification, siteRefusal, notesForApproval };
  }

  #start({ training, hasNeverRun }: OrderInput<'queue/play'>): void {
    assert(this.state.recordsOf === training.number, `${this.node} would play on the records of another training`);

    const assignment = this.#assignmentOf(training);
    const { sections, blobs, hasCode } = this.#network.trainings.loaded(assignment);
    forEachBlobRef(Object.values(sections), (ref) => {
      if (blobs?.has(ref) === true) this.#supervisor.parts.blobs.putHashed(ref, blobs.get(ref));
    });

    const needsApproval = this.owner.mustApprove(this.#network.trainings.specify(this.node, assignment), hasCode);
    const first = hasNeverRun && { firstIncarnation: this.#simNode.hosted.incarnation + 1 };
    this.#set({ ownResults: [], decliners: null });
    this.#supervisor.run(this.node, { ...assignment, ...first, ...(needsApproval && { needsApproval }) });
  }
}
