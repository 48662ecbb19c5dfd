/**
 * Starts and stops the actor of a live node for each training, as the `ActorPort` of queue-ports.ts.
 *
 * The node's run in one training is a *play* (live/service/supervisor/play.ts). Between trainings, an idle role keeps
 * the node connected.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../../kernel/ids.ts';
import { isOfSlowWork, RunAborted } from '../../../kernel/verdicts/aborts.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { countLives } from '../../../live/node/storage/journals.ts';
import type { TransportOptions } from '../../../live/node/transport/options.ts';
import type { Membership } from '../../../live/service/membership/membership.ts';
import type { ChangingDecliners } from '../../../live/service/network/live-network.ts';
import type { NodeEnd } from '../../../live/service/node-end.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import type { LoadedNode } from '../../../live/service/start/load-node.ts';
import type { MemberHandle } from '../../../live/service/supervisor/member.ts';
import type { Play } from '../../../live/service/supervisor/play.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { isAggregator, isAmongPeers } from '../../../protocols/learning/queue/rules.ts';
import type { Inspection, OrderInput, PlayResult } from '../../../protocols/learning/queue/supervision.ts';
import { LastingLinks } from './lasting-links.ts';
import type { OrderExecutor } from './order-executor.ts';
import type { ActorPort, Awaitable } from './queue-ports.ts';
import { foundersOf } from './submission.ts';
import { fenceOf } from './training-fence.ts';
import type { TrainingFiles } from './training-files.ts';
import { beginRecords, trainingOfRecords } from './training-records.ts';

/** A bootstrap node does not listen for some seconds when a training begins or ends. */
const bootstrapQuietFailures = 5;

/** The next order often follows at once, and saves the start of an idle role. */
const idleAfterMs = 20;

interface PlayerParts {
  /** Its `loaded` is the idle node. */
  readonly member: MemberHandle;
  readonly files: TrainingFiles;
  readonly answers: NonNullable<TransportOptions['answers']>;
  readonly membership: Pick<Membership, 'isRegistrar' | 'roster'>;
  readonly executor: () => OrderExecutor;
  /** The node in the current training. */
  readonly loaded: () => LoadedNode;
  /** Interrupts the orders that prepare the current training, and resolves when they have ended. */
  readonly leaveTraining: () => Promise<void>;
  /** Gets the error that ends a play or the idle role. */
  readonly failed: (error: unknown) => void;
}

export class TrainingPlayer implements ActorPort {
  /** At the registrar: the training whose results its own actor has staged. */
  staged: { readonly number: number; readonly files: PlayResult['files'] } | undefined;
  readonly #parts: PlayerParts;
  readonly #linkLog: LastingLinks;
  /** Ends what the node does now. */
  #interruption = new AbortController();
  /** Settles when that has ended. */
  #ended: Promise<void> = Promise.resolve();
  /** Set while the actor of a training runs. */
  #playing: Play | undefined;
  #isStopOrdered = false;
  #decliners: ChangingDecliners = {};

  constructor(parts: PlayerParts) {
    this.#parts = parts;
    this.#linkLog = new LastingLinks(parts.member.log);
  }

  /** Stops the node's actor, runs a task, and then leaves the node idle. */
  #switchTo<Result>(task: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    this.#interruption.abort();
    this.#interruption = new AbortController();
    const { signal } = this.#interruption;
    const result = this.#ended.then(() => task(signal)).finally(stopIdlePrograms);
    this.#ended = result.then(() => this.#idle(signal));
    this.#ended.catch(this.#parts.failed);
    return result;
  }

  /** Starts the idle role, because the steward may need its peers before it gives any order. */
  open(): void {
    void this.#switchTo(async () => {});
  }

  whileStopped(task: () => Awaitable<number>): Promise<number> {
    const left = this.#parts.leaveTraining();
    return this.#switchTo(() => left.then(task));
  }

  trainingOfRecords(): number {
    return trainingOfRecords(this.#parts.member.configuration.data);
  }

  async emptyRecords({ number, hasNeverRun }: OrderInput<'queue/enter'>): Promise<void> {
    this.#parts.files.stageResults(this.trainingOfRecords());
    await beginRecords(this.#parts.member.configuration.data, number, hasNeverRun);
  }

  start(order: OrderInput<'queue/play'>): void {
    const { log } = this.#parts.member;
    const executor = this.#parts.executor();
    const loaded = this.#parts.loaded();
    const wrote: NodeWatcher['wrote'] = (entry) => {
      if (entry.entry === 'observed') executor.observe(entry.kind, entry.data);
    };
    const prepared = (play: Play): void => {
      this.#playing = play;
      play.watch({ wrote, settled: () => {} });
      if (this.#isStopOrdered) play.stopWork();
    };

    this.#isStopOrdered = false;
    this.#decliners = {};
    void this.#switchTo(async (signal) => {
      if (signal.aborted) return;

      const { how, words, abort } = await this.#run(this.#bind(order, loaded), signal, { prepared });
      this.#playing = undefined;
      // A site that lacks disk or memory must not decline the training, since it can go on after a restart.
      if (abort !== undefined && !isOfSlowWork(abort)) throw new RunAborted(abort);
      if (how === 'crashed') {
        log.say('error', abort?.message ?? `crashed, which is a bug in its role or in Orrery: ${words}`);
      }
      await executor.endPlay(how === 'finished' || how === 'crashed' ? how : 'interrupted');
    });
  }

  specification(): LoadedNode['specification'] {
    return this.#playing!.loaded.specification;
  }

  /** A peer's files stay where its owner finds them, because the registrar may be down for long. */
  async collectResults(number: number): Promise<PlayResult['files']> {
    const { files, membership } = this.#parts;
    if (!membership.isRegistrar) return isAmongPeers(membership.roster) ? files.describeResults() : [];

    files.stageResults(number);
    this.staged = { number, files: await files.describeStaged(number) };
    return this.staged.files;
  }

  tellDecliners(nodes: readonly NodeId[]): void {
    this.#decliners.nodes = nodes;
    this.#decliners.onChange?.();
  }

  stopAfterRound(): void {
    this.#isStopOrdered = true;
    this.#playing?.stopWork();
  }

  inspect(): Inspection {
    const play = this.#playing;
    const context = play?.node?.context;
    const committee = context === undefined ? null : play!.loaded.specification.role.committeeView?.(context);
    return { round: play?.progress.state.round ?? null, waiting: play?.waiting ?? null, committee: committee ?? null };
  }

  async close(): Promise<void> {
    this.#interruption.abort();
    await this.#ended.finally(() => this.#linkLog.close());
  }

  /** Tells the actor and its host which training this is. */
  #bind({ training, hasNeverRun }: OrderInput<'queue/play'>, loaded: LoadedNode): LoadedNode {
    const { number, id, decliners } = training;
    const { network, specification } = loaded;
    const committee = foundersOf(network.scenario).filter(isAggregator);
    const start = hasNeverRun && { firstIncarnation: countLives(this.#parts.member.configuration.data) };
    const config = { ...specification.config, trainingRun: { number, id, committee, decliners, ...start } };
    return {
      ...loaded,
      network: { ...network, fence: fenceOf(id), decliners: this.#decliners },
      specification: { ...specification, config },
    };
  }

  async #idle(signal: AbortSignal): Promise<void> {
    await sleep(idleAfterMs);
    if (signal.aborted) return;

    const { how, words, abort } = await this.#run(this.#parts.member.loaded, signal);
    if (abort !== undefined) throw new RunAborted(abort);
    if (how === 'crashed') throw new NodeRefused(`cannot wait for a training: ${words}`);
  }

  #run(...[node, signal, options]: Parameters<MemberHandle['play']>): Promise<NodeEnd> {
    const { member, answers } = this.#parts;
    const limits = { ...node.transportOptions.limits, bootstrapQuietFailures };
    const transportOptions = { ...node.transportOptions, limits, answers };
    return member.play({ ...node, transportOptions, run: member.loaded.run }, signal, {
      ...options,
      linkLog: this.#linkLog,
    });
  }
}
