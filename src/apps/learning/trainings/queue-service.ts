/** The live side of the queue of trainings: carries out the orders of a node's steward (actors/learning/queue). */
import { isDeepStrictEqual } from 'node:util';
import * as Schema from 'effect/Schema';
import { trainingQueue } from '../../../actors/learning/queue/queue.ts';
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import type { LoadedNode } from '../../../live/service/load-node.ts';
import type { LiveSteward, OrderHandlers } from '../../../live/service/membership/live-steward.ts';
import type { StewardService } from '../../../live/service/membership/supervise-steward.ts';
import type { NodeEnd } from '../../../live/service/node-end.ts';
import type { MemberHandle } from '../../../live/service/supervisor/member.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import type { SignedList, TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { isAmongPeers, wantsModels } from '../../../protocols/learning/queue/rules.ts';
import {
  declinesRecord,
  leftOperation,
  listRecord,
  resultRecord,
  type OwnResult,
  type Decline,
  type PlayEnd,
  type QueueOrders,
} from '../../../protocols/learning/queue/supervision.ts';
import { trainingOperations } from '../../../protocols/learning/training-operations.ts';
import type { InputOf, ResultOf, RosterOrders } from '../../../protocols/roster/supervision.ts';
import { placingWordsFor } from './network-placing.ts';
import type { Participant } from './participant.ts';
import { readDeclines, readList, readOwnResult, saveDeclines, saveList, saveOwnResult } from './queue-records.ts';
import { storeDeployed, storeSubmission } from './store-submission.ts';
import { foundersOf } from './submission.ts';
import { TrainingFiles } from './training-files.ts';
import { TrainingLoader } from './training-loader.ts';
import { TrainingPlayer } from './training-player.ts';
import { trainingRequests } from './training-requests.ts';
import { pieceQuestion, TrainingTransfers } from './training-transfers.ts';

const isPieceQuestion = Schema.is(trainingOperations['training.read'].input);

export class QueueService implements StewardService {
  readonly extension = trainingQueue;
  readonly records: StewardService['records'];
  readonly #member: MemberHandle;
  readonly #participant: Participant;
  readonly #files: TrainingFiles;
  readonly #loader: TrainingLoader;
  readonly #player: TrainingPlayer;
  readonly #transfers: TrainingTransfers;
  readonly #stopped = Promise.withResolvers<void>();
  readonly #closing = new AbortController();
  #steward!: LiveSteward;
  /** The list as the steward has last saved it. */
  #list: SignedList;
  #deployed: ResultOf<QueueOrders['queue/store-deployed']> | undefined;
  /** Interrupts the latest order that prepares a training, which `#preparing` waits for. */
  #interruption = new AbortController();
  #preparing: Promise<unknown> = Promise.resolve();
  #delivering: Promise<unknown> = Promise.resolve();
  #loaded: LoadedNode | undefined;
  /** At the registrar: the training whose results its own actor has staged. */
  #staged: { readonly number: number; readonly files: TrainingEntry['files'] } | undefined;

  /** `member.loaded` is the idle node. Throws `NodeRefused`. */
  static async open(member: MemberHandle, participant: Participant): Promise<QueueService> {
    const service = new QueueService(member, participant);
    if (participant.membership.isRegistrar) {
      service.#deployed = await storeDeployed(member, participant, service.#files, service.#list.trainings[0]);
    }
    return service;
  }

  private constructor(member: MemberHandle, participant: Participant) {
    const { id, data: folder } = member.configuration;
    const { membership, work } = participant;
    this.#member = member;
    this.#participant = participant;
    this.#list = readList(folder, membership.networkKey);
    this.records = {
      [listRecord]: { value: this.#list, save: (list: SignedList) => this.#saveList(list) },
      [declinesRecord]: { value: readDeclines(folder), save: (declines: Decline[]) => saveDeclines(folder, declines) },
      [resultRecord]: { value: readOwnResult(folder), save: (own: OwnResult) => saveOwnResult(folder, own) },
    };

    const files = (this.#files = new TrainingFiles(folder, work.results ?? []));
    const answers = {
      trainings: (peer: NodeId, question: Value) => this.#passToSteward(peer, 'trainings', question),
      committee: (peer: NodeId, question: Value) => this.#passToSteward(peer, 'committee', question),
      [pieceQuestion]: (_peer: NodeId, question: Value) => this.#answerPiece(question),
    };
    const isFounder = membership.isRegistrar && isAmongPeers(membership.roster);
    this.#transfers = new TrainingTransfers(member, files, wantsModels(id), isFounder);
    this.#loader = new TrainingLoader({ participant, files, folder, log: member.log });
    this.#player = new TrainingPlayer({
      member,
      files,
      answers,
      membership,
      failed: this.#stopped.reject,
    });
  }

  readonly orders: OrderHandlers<Omit<QueueOrders, keyof RosterOrders>> = {
    'queue/store-deployed': () => present(this.#deployed, 'the deployed scenario'),
    'queue/store': (input) => storeSubmission(input, this.#participant, this.#files),
    'queue/summarize': ({ training }) => this.#prepare((signal) => this.#loader.summarize(training, signal)),
    'queue/enter': (input) => this.#enter(input),
    'queue/download': (input) => this.#prepare((signal) => this.#transfers.download(input, signal)),
    'queue/load': ({ training }) => this.#prepare((signal) => this.#load(training, signal)),
    'queue/play': (input) => this.#play(input),
    'queue/tell-decliners': ({ decliners }) => this.#player.tellDecliners(decliners),
    'queue/stop': () => this.#player.stopTraining(),
    'queue/inspect': () => this.#player.inspect(),
    'queue/deliver': (input) => (this.#delivering = this.#transfers.deliver(input, this.#closing.signal)),
    'queue/prune': ({ kept }) => this.#files.dropInputsBut(kept),
  };

  async run(steward: LiveSteward, signal: AbortSignal): Promise<NodeEnd> {
    const { membership } = this.#participant;
    const self = this.#member.configuration.id;
    this.#steward = steward;
    this.#member.addOperations(
      trainingRequests({
        placingFor: (nodes) => placingWordsFor(nodes, this.#participant),
        self,
        steward,
        membership,
        files: this.#files,
        list: () => this.#list,
      }),
    );

    this.#player.start();
    signal.addEventListener('abort', () => this.#stopped.resolve());
    try {
      if (!signal.aborted) await this.#stopped.promise;
      return { how: 'stopped', words: '' };
    } finally {
      steward.close();
      this.#interruption.abort();
      this.#closing.abort();
      const closed = this.#player.close();
      await Promise.allSettled([closed, this.#preparing, this.#delivering]);
      await stopIdlePrograms();
      await closed;
    }
  }

  #saveList(list: SignedList): void {
    saveList(this.#member.configuration.data, list);
    this.#list = list;
  }

  #prepare<Result>(task: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    this.#interruption = new AbortController();
    return (this.#preparing = task(this.#interruption.signal));
  }

  #enter(input: InputOf<QueueOrders['queue/enter']>): Promise<number> {
    // The registrar's own results appear in the moment in which the list shows their training as ended.
    const ended = this.#staged && this.#list.trainings[this.#staged.number - 1];
    if (ended !== undefined && isDeepStrictEqual(ended.files, this.#staged!.files)) this.#transfers.release(ended);

    this.#staged = undefined;
    this.#loaded = undefined;
    this.#interruption.abort();
    return this.#player.enter(input, this.#preparing);
  }

  async #load(training: TrainingEntry, signal: AbortSignal): Promise<ResultOf<QueueOrders['queue/load']>> {
    const loaded = await this.#loader.load(training, signal);
    if ('refusal' in loaded) return loaded;

    if (!signal.aborted) this.#loaded = loaded;
    const { role, config } = loaded.specification;
    return { nodes: foundersOf(loaded.network.scenario), ...(role.absentMax && { absentMax: role.absentMax(config) }) };
  }

  async #play(input: InputOf<QueueOrders['queue/play']>): Promise<PlayEnd> {
    const { number } = input.training;
    const reportLeaving: NodeWatcher['wrote'] = (entry) => {
      if (entry.entry !== 'observed' || entry.kind !== this.#participant.work.leaving) return;
      void this.#steward.operate(leftOperation, { number, reason: String(entry.data['reason']) });
    };

    const loaded = present(this.#loaded, `the loaded training ${number}`);
    const end = await this.#player.play(input, loaded, { wrote: reportLeaving, settled: () => {} });
    const { isRegistrar } = this.#participant.membership;
    if (isRegistrar && 'files' in end && end.files.length > 0) this.#staged = { number, files: end.files };
    return end;
  }

  async #passToSteward(id: NodeId, topic: string, question: Value): Promise<Value> {
    const publicKey = this.#participant.membership.keyOf(id);
    return publicKey === undefined ? null : this.#steward.answer({ id, publicKey }, topic, question);
  }

  async #answerPiece(question: Value): Promise<Value> {
    if (!isPieceQuestion(question)) return null;
    const training = this.#list.trainings[question.number - 1];
    return (training && (await this.#files.pieceOf(training, question.file, question.offset))) ?? null;
  }
}
