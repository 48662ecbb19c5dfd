/**
 * Takes the process of a node through the trainings of its network.
 *
 * For each training the node empties its records, loads the scenario, and plays its role until the registrar has
 * signed the end. Before and after, it plays an idle role, which keeps it connected. Its key and its vault stay.
 */
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { countLives } from '../../../live/node/storage/journals.ts';
import { openNodeFolder } from '../../../live/node/storage/open-node-folder.ts';
import type { LoadedNode } from '../../../live/service/load-node.ts';
import { rosterRequests } from '../../../live/service/membership/roster-requests.ts';
import type { NodeEnd } from '../../../live/service/node-end.ts';
import { NodeRefused, refusalOf } from '../../../live/service/node-refused.ts';
import type { MemberHandle } from '../../../live/service/supervisor/member.ts';
import type { Play } from '../../../live/service/supervisor/play.ts';
import { stopIdlePrograms } from '../../../platform/programs/program-pool.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { Attendance } from './attendance.ts';
import { whyTrainingNeeds } from './committee-guard.ts';
import { LastingLinks } from './lasting-links.ts';
import { ModelDelivery } from './model-delivery.ts';
import type { Participant } from './participant.ts';
import { foundersOf } from './submission.ts';
import { TrainingExchange } from './training-exchange.ts';
import { fenceOf } from './training-fence.ts';
import { TrainingFiles } from './training-files.ts';
import { hasBegun, TrainingList, type TrainingEntry } from './training-list.ts';
import { TrainingLoader } from './training-loader.ts';
import { roleOf, TrainingQueue } from './training-queue.ts';
import { beginRecords, trainingOfRecords } from './training-records.ts';
import { trainingRequests } from './training-requests.ts';

/** After so many crashes of its actor, a node sits the training out. A supervisor would restart it for ever. */
const crashesMax = 3;
/** A bootstrap node does not listen for some seconds when a training begins or ends. */
const bootstrapQuietFailures = 5;

/** `member.loaded` is the idle node. Ends only by the signal, or by `NodeRefused`. */
export async function serveTrainings(
  member: MemberHandle,
  participant: Participant,
  signal: AbortSignal,
): Promise<NodeEnd> {
  try {
    // This refuses another node's folder, and one that is in use, before anything changes there.
    openNodeFolder(member.configuration.data, { publicKey: member.loaded.self.publicKey }).close();
    await new TrainingsProcess(member, participant).run(signal);
    return { how: 'stopped', words: '' };
  } catch (error) {
    throw error instanceof FolderRefused ? new NodeRefused(error.message) : (refusalOf(error) ?? error);
  }
}

class TrainingsProcess {
  readonly #member: MemberHandle;
  readonly #participant: Participant;
  readonly #list: TrainingList;
  readonly #files: TrainingFiles;
  readonly #exchange: TrainingExchange;
  readonly #queue: TrainingQueue | undefined;
  readonly #delivery: ModelDelivery;
  readonly #loader: TrainingLoader;
  readonly #linkLog: LastingLinks;
  /** Whether no process has run in the folder before. */
  readonly #isNew: boolean;
  #playing: Play | undefined;

  constructor(member: MemberHandle, participant: Participant) {
    const { configuration, log } = member;
    const { id: self, data } = configuration;
    const { membership, work, duties, installation, deployed } = participant;
    this.#member = member;
    this.#participant = participant;
    this.#linkLog = new LastingLinks(log);
    this.#isNew = countLives(data) === 0;
    this.#list = new TrainingList(data, membership);
    this.#files = new TrainingFiles(data, work.results ?? []);
    const parts = { self, membership, log, list: this.#list, files: this.#files, attendance: new Attendance(data) };
    const links = () => this.#playing?.node?.endpoints;
    const waiting = (): string | null => this.#playing?.waiting ?? null;
    const exchange = new TrainingExchange({ ...parts, registrar: membership.registrar, links, waiting });
    const queue = membership.isRegistrar ? new TrainingQueue({ ...parts, committee: duties?.committee }) : undefined;
    const wantsModels = ![duties?.committee, duties?.entrance].includes(roleOf(self));
    this.#exchange = exchange;
    this.#queue = queue;
    this.#delivery = new ModelDelivery({ ...parts, exchange, wantsModels });
    this.#loader = new TrainingLoader({ ...parts, exchange, queue, participant, folder: data });
    const round = (): number | null => this.#playing?.progress.state.round ?? null;
    const roles = Object.keys(deployed?.scenario.nodes ?? {});
    const requests = trainingRequests({ ...parts, queue, roles, installation, round });
    const guard = { ...parts, links, committee: duties?.committee };
    // These take the place of the roster's plain operations.
    const guarded = rosterRequests(membership, (node) => whyTrainingNeeds(node, guard));
    member.addOperations(guarded);
    member.addOperations(requests);
  }

  async run(stopped: AbortSignal): Promise<void> {
    await this.#loader.submitDeployed(this.#member.configuration);
    const tasks = [
      (signal: AbortSignal) => this.#takeTurns(signal),
      (signal: AbortSignal) => this.#delivery.run(signal),
    ];
    if (this.#queue === undefined) tasks.push((signal) => this.#exchange.follow(signal));
    try {
      await untilFirstEnds(stopped, tasks);
    } finally {
      this.#linkLog.close();
    }
  }

  async #takeTurns(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const { turn } = this.#list;
      const isListBehind = (await this.#leaveEarlier(turn)) > turn;
      if (isListBehind) this.#member.log.say('warn', 'has the records of a later training, and waits for its list');
      await untilFirstEnds(signal, [
        (over) => this.#list.until(() => this.#list.turn !== turn, over),
        async (over) => {
          if (!isListBehind) await this.#takePart(turn, over).finally(stopIdlePrograms);
          if (!over.aborted && this.#list.turn === turn) await this.#idle(over);
        },
      ]);
    }
  }

  /** Removes what earlier trainings have left, but for their results. Gives the training of the records. */
  async #leaveEarlier(turn: number): Promise<number> {
    const { data } = this.#member.configuration;
    const recorded = trainingOfRecords(data);
    if (recorded > turn) return recorded;
    if (recorded < turn) {
      this.#files.stageResults(recorded);
      await beginRecords(data, turn, this.#hasNeverRun(turn));
    }
    this.#files.dropEndedInputs(this.#list.trainings);
    this.#delivery.reach(turn);
    return turn;
  }

  async #takePart(number: number, over: AbortSignal): Promise<void> {
    const loaded = await this.#idleUntilBegun(number, over);
    if (loaded === undefined || over.aborted) return;
    const { log } = this.#member;
    const training = this.#list.numbered(number)!;
    log.say('info', `takes part in training ${number} (${training.name})`);
    const bound = this.#boundTo(training, loaded);
    for (let crashes = 0; crashes < crashesMax && !over.aborted; crashes += 1) {
      const { how, words } = await this.#play(bound, over, this.#reportingLeave(number, over));
      if (how === 'finished') await this.#queue?.finish(number, this.#playing!.progress.state);
      if (how !== 'crashed') return;
      log.say('error', `crashed, which is a bug in its role or in Orrery: ${words}`);
    }
    await this.#exchange.report({ number, reason: 'its actor keeps crashing: see its log' }, over);
  }

  /** Tells the registrar when the actor leaves a training that it has begun. */
  #reportingLeave(number: number, over: AbortSignal): NodeWatcher {
    const warn = (error: Error): void => this.#member.log.say('warn', `cannot report that it left: ${error.message}`);
    return {
      wrote: (entry) => {
        if (entry.entry !== 'observed' || entry.kind !== this.#participant.work.leaving) return;
        this.#exchange.report({ number, reason: String(entry.data['reason']) }, over).catch(warn);
      },
      settled: () => {},
    };
  }

  /** A node that declines stays idle until the training is over. */
  async #idleUntilBegun(number: number, over: AbortSignal): Promise<LoadedNode | undefined> {
    let loaded: LoadedNode | undefined;
    await untilFirstEnds(over, [
      (signal) => this.#idle(signal),
      async (signal) => {
        const ready = await this.#loader.load(number, signal);
        await this.#list.until(() => ready !== undefined && hasBegun(this.#list.numbered(number)!), signal);
        if (!signal.aborted && this.#list.turn === number) loaded = ready;
      },
    ]);
    return loaded;
  }

  /** Whether no earlier process of this node can have run a training. Otherwise empty records may be lost ones. */
  #hasNeverRun(number: number): boolean {
    return this.#isNew || this.#exchange.sawBeforeItBegan(number);
  }

  /** Tells the actor and its host which training this is. */
  #boundTo({ number, id, decliners }: TrainingEntry, loaded: LoadedNode): LoadedNode {
    const { network, specification } = loaded;
    const committee = foundersOf(network.scenario).filter(
      (node) => roleOf(node) === this.#participant.duties?.committee,
    );
    const start = this.#hasNeverRun(number) && { firstIncarnation: countLives(this.#member.configuration.data) };
    const config = { ...specification.config, trainingRun: { number, id, committee, decliners, ...start } };
    return { ...loaded, network: { ...network, fence: fenceOf(id) }, specification: { ...specification, config } };
  }

  async #idle(signal: AbortSignal): Promise<void> {
    const { how, words } = await this.#play(this.#member.loaded, signal);
    if (how === 'crashed') throw new NodeRefused(`cannot wait for a training: ${words}`);
  }

  async #play(node: LoadedNode, signal: AbortSignal, watcher?: NodeWatcher): Promise<NodeEnd> {
    const ended = new AbortController();
    const committee = async (_peer: string, id: unknown) => {
      const context = this.#playing?.node?.context;
      if (context === undefined || id !== node.network.fence?.id) return null;
      return node.specification.role.committeeView?.(context) ?? null;
    };
    const limits = { ...node.transportOptions.limits, bootstrapQuietFailures };
    const transportOptions = { ...node.transportOptions, limits, answers: { ...this.#exchange.answers, committee } };
    const loaded = { ...node, transportOptions, run: this.#member.loaded.run };
    const prepared = (play: Play): void => {
      this.#playing = play;
      if (this.#queue !== undefined) void this.#stopOnRequest(play, ended.signal);
    };
    try {
      return await this.#member.play(loaded, signal, { watcher, prepared, linkLog: this.#linkLog });
    } finally {
      ended.abort();
    }
  }

  async #stopOnRequest(play: Play, ended: AbortSignal): Promise<void> {
    await this.#list.until(() => this.#list.current?.state === 'stopping', ended);
    if (!ended.aborted) play.stopWork();
  }
}

/** Runs tasks side by side. When one has ended, it signals the others, and waits for them. */
async function untilFirstEnds(
  outer: AbortSignal,
  tasks: readonly ((signal: AbortSignal) => Promise<unknown>)[],
): Promise<void> {
  const first = new AbortController();
  const signal = AbortSignal.any([outer, first.signal]);
  const ends = await Promise.allSettled(tasks.map((task) => task(signal).finally(() => first.abort())));
  const failure = ends.find((end) => end.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}
