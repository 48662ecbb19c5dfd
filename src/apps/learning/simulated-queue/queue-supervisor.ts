/**
 * Carries out the orders of the queue (protocols/learning/queue/supervision.ts) in the simulator.
 *
 * A file is only its digest here. It comes from a reachable peer that has it, needs a disk with room, and is in no backup.
 */
import type { QueueState } from '../../../actors/learning/queue/step.ts';
import { trainingWork } from '../../../actors/learning/training-work.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { assert } from '../../../kernel/assert.ts';
import { forEachBlobRef } from '../../../kernel/blobs.ts';
import { toHex } from '../../../kernel/bytes.ts';
import { encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { whyNoUpdate } from '../../../protocols/learning/learner/releases.ts';
import { siteAccountHandle, type SiteAccount } from '../../../protocols/learning/private-training/site-budget.ts';
import { currentOf, inputsOf, type SignedList, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { wantsModels, withoutPlaceWords } from '../../../protocols/learning/queue/rules.ts';
import { leftOperation, type QueueOrders, type Submission } from '../../../protocols/learning/queue/supervision.ts';
import { hasEnded, type TrainingFile } from '../../../protocols/learning/training-operations.ts';
import type { InputOf, ResultOf, RosterOrders } from '../../../protocols/roster/supervision.ts';
import { toAsciiName } from '../../../scenario/name.ts';
import type { SupervisedWork } from '../../../simulator/supervisor/invited-network.ts';
import type { Supervisor } from '../../../simulator/supervisor/supervisor.ts';
import { endShownBy, optionsOfLearner, withoutModel } from '../trainings/last-model.ts';
import { submitOperation } from './submissions.ts';
import type { Assignment, Submitted, Trainings } from './trainings.ts';

type Task = Exclude<keyof QueueOrders, keyof RosterOrders>;
type Input<Name extends Task> = InputOf<QueueOrders[Name]>;
type Result<Name extends Task> = ResultOf<QueueOrders[Name]>;
type Handlers = { [Name in Task]: (id: NodeId, input: Input<Name>, key: string) => Result<Name> | undefined };

/** The open order `queue/play` of a steward's incarnation, and what the actor has said since. */
type Play = {
  readonly key: string;
  readonly incarnation: number;
  readonly round: number | null;
  readonly reason: string | null;
  readonly isStopped: boolean;
  readonly files: readonly TrainingFile[];
  readonly decliners?: readonly NodeId[];
};

type Player = {
  /** The training that its records belong to, and by fault, that of each backup. */
  readonly recordsOf: number;
  readonly backups: Readonly<Record<string, number>>;
  /** The digests of its files. */
  readonly inputs: readonly string[];
  readonly results: readonly string[];
  /** The ids of the trainings whose results its owner has. */
  readonly delivered: readonly string[];
  readonly play: Play | null;
};

type State = {
  readonly players: Readonly<Record<NodeId, Player>>;
  /** The contents of the files of scenarios, by digest. */
  readonly submitted: Readonly<Record<string, Submitted>>;
};

const withoutFiles = { inputs: [], results: [], delivered: [] } as const;
const newPlayer: Player = { ...withoutFiles, recordsOf: 1, backups: {}, play: null };

const slowTasks: ReadonlySet<string> = new Set(
  ['store', 'summarize', 'download', 'load', 'deliver'].map((name) => `queue/${name}`),
);

export class QueueSupervisor implements SupervisedWork {
  readonly #supervisor: Supervisor;
  readonly #trainings: Trainings;
  #state: State = { players: {}, submitted: {} };

  readonly #handlers: Handlers = {
    'queue/store-deployed': () => ({ ...this.#storeDeployed(), id: 'deployed' }),
    'queue/store': (id, input) => this.#submit(id, input),
    'queue/summarize': (id, { training }) => this.#summarize(id, training),
    'queue/enter': (id, input) => this.#enter(id, input),
    'queue/download': (id, { training, peers }) => this.#fetch(id, 'inputs', inputsOf(training), peers),
    'queue/load': (id, { training }) => this.#loadTraining(id, training),
    'queue/play': (id, input, key) => void this.#play(id, input, key),
    'queue/tell-decliners': (id, { decliners }) => this.#tellDecliners(id, decliners),
    'queue/stop': (id) => this.#stop(id),
    'queue/inspect': (id) => this.#inspect(id),
    'queue/deliver': (id, input) => this.#deliver(id, input),
    'queue/prune': (id, { kept }) => this.#prune(id, kept),
  };

  constructor(supervisor: Supervisor, trainings: Trainings) {
    this.#supervisor = supervisor;
    this.#trainings = trainings;
  }

  readonly controls = (id: NodeId): boolean => this.#trainings.players.includes(id);
  readonly isSlow = (task: string): boolean => slowTasks.has(task);
  readonly isRepeatable = (operation: string): boolean => operation !== submitOperation;

  carryOut(id: NodeId, { task, input, key }: ComputeCommand): Value | undefined {
    assert(Object.hasOwn(this.#handlers, task), `the supervisor of ${id} knows no order ${task}`);
    return this.#handlers[task as Task](id, input as never, key);
  }

  #playerOf(id: NodeId): Player {
    return this.#state.players[id] ?? newPlayer;
  }

  #update(id: NodeId, changes: Partial<Player>): void {
    this.#state = { ...this.#state, players: { ...this.#state.players, [id]: { ...this.#playerOf(id), ...changes } } };
  }

  // Files.

  #has(id: NodeId, place: 'inputs' | 'results', { sha256 }: TrainingFile): boolean {
    return this.#playerOf(id)[place].includes(sha256);
  }

  #keep(id: NodeId, place: 'inputs' | 'results', file: TrainingFile): void {
    if (!this.#has(id, place, file)) this.#update(id, { [place]: [...this.#playerOf(id)[place], file.sha256] });
  }

  #isDiskFull(id: NodeId): boolean {
    return this.#supervisor.nodeOf(id).diskFault.full === true;
  }

  #store(name: string, submitted: Submitted): Submission {
    const bytes = encode(submitted);
    const scenario = { name: 'scenario.json', sha256: toHex(sha256Pure(bytes)), bytes: bytes.length };
    this.#state = { ...this.#state, submitted: { ...this.#state.submitted, [scenario.sha256]: submitted } };
    this.#keep(this.#supervisor.network.registrar, 'inputs', scenario);
    return { name, scenario, summary: null };
  }

  /** It does not take the name of the scenario, on which no event of a run may depend. */
  #storeDeployed(): Submission {
    return this.#store('first', this.#trainings.deployed);
  }

  #submit(id: NodeId, input: Input<'queue/store'>): Result<'queue/store'> {
    const call = this.#trainings.findCall(input);
    if (call === undefined) return { declined: { reason: 'badScenario', message: 'only operate submits trainings' } };

    const scenario = this.#trainings.resolve(call);
    if ('refusal' in scenario) return { declined: { reason: 'badScenario', message: scenario.refusal } };
    if (this.#isDiskFull(id)) return { declined: { reason: 'notStored', message: 'diskFull' } };
    return { submission: this.#store(toAsciiName(scenario.name), { call, nodes: input.nodes }), takenNames: [] };
  }

  #summarize(id: NodeId, { scenario }: TrainingEntry): Result<'queue/summarize'> {
    if (this.#has(id, 'inputs', scenario)) return { summary: null };
    return { refusal: `the registrar has lost its ${scenario.name}: submit it again` };
  }

  #fetch(id: NodeId, place: 'inputs' | 'results', files: readonly TrainingFile[], peers: readonly NodeId[]): boolean {
    const sources = this.#isDiskFull(id) ? [] : peers.filter((peer) => this.#supervisor.reaches(id, peer));
    for (const file of files) if (sources.some((peer) => this.#has(peer, place, file))) this.#keep(id, place, file);
    return files.every((file) => this.#has(id, place, file));
  }

  #deliver(id: NodeId, { training, peers, keepsOwn }: Input<'queue/deliver'>): boolean {
    if (wantsModels(id) && keepsOwn !== true && !this.#fetch(id, 'results', training.files, peers)) return false;
    this.#update(id, { delivered: [...new Set([...this.#playerOf(id).delivered, training.id])] });
    return true;
  }

  #prune(id: NodeId, kept: readonly TrainingFile[]): null {
    this.#update(id, { inputs: kept.filter((file) => this.#has(id, 'inputs', file)).map(({ sha256 }) => sha256) });
    return null;
  }

  backUp(id: NodeId, fault: string): void {
    const { backups, recordsOf } = this.#playerOf(id);
    this.#update(id, { backups: { ...backups, [fault]: recordsOf } });
  }

  restore(id: NodeId, fault: string): void {
    this.#update(id, { ...withoutFiles, recordsOf: this.#playerOf(id).backups[fault]! });
    if (id === this.#supervisor.network.registrar) this.#storeDeployed();
  }

  // The node's actor.

  #playOf(id: NodeId): Play | undefined {
    const { play } = this.#playerOf(id);
    return play?.incarnation === this.#supervisor.stewardOf(id).hosted.incarnation ? play : undefined;
  }

  #endPlay(id: NodeId, end: Result<'queue/play'>): void {
    const play = this.#playOf(id);
    if (play !== undefined) this.#supervisor.answer(id, { task: 'queue/play', key: play.key }, end);
    this.#update(id, { play: null });
  }

  #enter(id: NodeId, { number, hasNeverRun }: Input<'queue/enter'>): number {
    this.#supervisor.halt(id);
    this.#endPlay(id, { how: 'interrupted' });

    const { recordsOf } = this.#playerOf(id);
    if (recordsOf >= number) return recordsOf;

    this.#supervisor.nodeOf(id).disk.empty(hasNeverRun);
    this.#supervisor.parts.recorder.observe(id, 'world-records-emptied', {}, true);
    this.#update(id, { recordsOf: number });
    return number;
  }

  #assignmentOf({ id, number, decliners, scenario }: TrainingEntry): Assignment {
    return { ...this.#state.submitted[scenario.sha256]!, id, number, decliners };
  }

  #loadTraining(id: NodeId, entry: TrainingEntry): Result<'queue/load'> {
    if (!this.#has(id, 'inputs', entry.scenario)) return { refusal: `it has no ${entry.scenario.name}` };

    const assignment = this.#assignmentOf(entry);
    const training = this.#trainings.prepare(assignment);
    if ('refusal' in training) return training;
    if (!training.specifications.some((node) => node.id === id)) return { refusal: withoutPlaceWords };

    const { role, config } = this.#trainings.specify(id, assignment);
    const vault = new Map(Object.entries(this.#supervisor.nodeOf(id).secrets?.settledEntries() ?? {}));
    const ofSite = this.#trainings.hasClient ? undefined : whyNoUpdate(optionsOfLearner({ role, config }));
    const refusal = role.whyUnwilling?.(config, vault) ?? ofSite ?? null;
    if (refusal !== null) return { refusal };
    return { nodes: assignment.nodes, ...(role.absentMax && { absentMax: role.absentMax(config) }) };
  }

  #play(id: NodeId, { training, hasNeverRun }: Input<'queue/play'>, key: string): void {
    const node = this.#supervisor.nodeOf(id);
    assert(this.#playOf(id) === undefined, `${id} was ordered to play two trainings at once`);
    assert(this.#playerOf(id).recordsOf === training.number, `${id} would play on the records of another training`);

    const assignment = this.#assignmentOf(training);
    const { sections, blobs } = this.#trainings.loaded(assignment);
    forEachBlobRef(Object.values(sections), (ref) => {
      if (blobs?.has(ref) === true) this.#supervisor.parts.blobs.putHashed(ref, blobs.get(ref));
    });

    const { incarnation } = this.#supervisor.stewardOf(id).hosted;
    this.#update(id, { play: { key, incarnation, round: null, reason: null, isStopped: false, files: [] } });
    this.#supervisor.run(id, { ...assignment, ...(hasNeverRun && { firstIncarnation: node.hosted.incarnation + 1 }) });
  }

  #tellDecliners(id: NodeId, decliners: readonly NodeId[]): null {
    const play = this.#playOf(id);
    if (play === undefined) return null;

    this.#update(id, { play: { ...play, decliners } });
    if (this.#supervisor.nodeOf(id).up) this.#supervisor.tellOwnRoster(id);
    return null;
  }

  declinersFor(id: NodeId): readonly NodeId[] | undefined {
    return this.#playOf(id)?.decliners;
  }

  #stop(id: NodeId): null {
    if (this.#playOf(id) === undefined) return null;

    this.#supervisor.halt(id);
    this.#supervisor.run(id, { ...this.#supervisor.nodeOf(id).assignment, isStopping: true });
    return null;
  }

  #inspect(id: NodeId): Result<'queue/inspect'> {
    const { role, charts } = this.#supervisor.nodeOf(id).hosted;
    const committee = charts[0] && role.committeeView?.(charts[0].context);
    const round = this.#playOf(id)?.round ?? null;
    return { round, waiting: null, committee: (committee ?? null) as Result<'queue/inspect'>['committee'] };
  }

  observed(id: NodeId, kind: string, data: ValueMap): void {
    const play = this.#playOf(id);
    if (play === undefined) return;

    const { specification, assignment } = this.#supervisor.nodeOf(id);
    const end = this.#trainings.hasClient ? undefined : endShownBy(specification.assign!(assignment!), kind, data);
    if (kind === 'model-received' || end !== undefined) {
      const sha256 = String(data['weights']);
      const model = {
        name: 'model.safetensors',
        sha256,
        bytes: this.#supervisor.parts.blobs.named(sha256)?.length ?? 0,
      };
      this.#keep(id, 'results', model);
      const ending = end && { round: end.round, reason: end.reason, isStopped: end.how === 'stopped' };
      this.#update(id, { play: { ...play, ...ending, files: [model] } });
    } else if (kind === 'client-finished') {
      const reason = data['reason'] === undefined ? null : String(data['reason']);
      this.#update(id, {
        play: { ...play, round: Number(data['rounds']), reason, isStopped: data['stopped'] === true },
      });
    } else if (kind === trainingWork.leaving) {
      const input = { number: this.#playerOf(id).recordsOf, reason: String(data['reason']) };
      this.#supervisor.operate(id, { id: leftOperation, name: leftOperation, input, privateFields: [] });
    } else if (kind === 'budget-charged') {
      this.#observeAccount(id);
    }
  }

  /** A worker tells only what it has spent in one training, so the judge is shown its vault. */
  #observeAccount(id: NodeId): void {
    const account = this.#supervisor.nodeOf(id).secrets?.vault.get(siteAccountHandle) as SiteAccount | undefined;
    const steps = account?.charges.reduce((sum, charge) => sum + charge.steps, 0) ?? 0;
    if (steps > 0) this.#supervisor.parts.recorder.observe(id, 'queue-account-read', { steps }, true);
  }

  finished(id: NodeId): void {
    const play = this.#playOf(id);
    if (play === undefined) return;

    const { isStopped, round, reason, files } = play;
    if (!this.#trainings.hasClient && files.length === 0) return this.#endPlay(id, withoutModel);
    this.#endPlay(id, { how: isStopped ? 'stopped' : 'finished', round, reason, files });
  }

  // For the end of the run, and for the judge.

  #listOf(id: NodeId): SignedList | undefined {
    return (this.#supervisor.stewardOf(id).hosted.charts[0]?.context as QueueState | undefined)?.list;
  }

  get isPending(): boolean {
    const list = this.#listOf(this.#supervisor.network.registrar);
    return list === undefined || list.trainings.length === 0 || currentOf(list) !== undefined;
  }

  describeLag(id: NodeId): string | undefined {
    const { registrar } = this.#supervisor.network;
    const list = this.#listOf(registrar);
    if (list === undefined || this.#listOf(id)?.signature !== list.signature) {
      return "lacks the registrar's list of trainings";
    }

    // Restores may have taken the last copy of a model.
    const { members } = this.#supervisor.stateOf(registrar);
    const exists = (file: TrainingFile): boolean => members.some((peer) => this.#has(peer, 'results', file));
    const over = list.trainings.slice(0, (currentOf(list)?.number ?? Infinity) - 1).filter(hasEnded);
    const missing = over.find((one) => !this.#playerOf(id).delivered.includes(one.id) && one.files.every(exists));
    return missing && `lacks the results of training ${missing.number}`;
  }

  save(): Value {
    return this.#state;
  }

  load(saved: Value): void {
    this.#state = saved as State;
  }
}
