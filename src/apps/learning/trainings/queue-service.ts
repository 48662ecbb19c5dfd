/**
 * Connects the queue of trainings to a live node.
 *
 * The node's *steward* is the actor beside it that follows the queue and gives orders
 * (authoring/protocols/roster/supervision.ts). This service stores the steward's records, and supplies the ports
 * through which an `OrderExecutor` carries out those orders.
 */
import { isDeepStrictEqual } from 'node:util';
import * as Schema from 'effect/Schema';
import { trainingQueue } from '../../../actors/learning/queue/queue.ts';
import { registrarKeysOf, workingRoleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { LiveSteward } from '../../../live/service/membership/live-steward.ts';
import type { StewardService } from '../../../live/service/membership/supervise-steward.ts';
import type { NodeEnd } from '../../../live/service/node-end.ts';
import type { MemberHandle } from '../../../live/service/supervisor/member.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import type { SignedList } from '../../../protocols/learning/queue/list.ts';
import { isAmongPeers } from '../../../protocols/learning/queue/rules.ts';
import {
  declinesRecord,
  listRecord,
  restoredRecord,
  resultRecord,
  type OwnResult,
  type Decline,
  type OrderResult,
  type QueueOrder,
} from '../../../protocols/learning/queue/supervision.ts';
import { trainingQueueOperations } from '../../../protocols/learning/training-operations.ts';
import { placingWordsFor } from './network-placing.ts';
import { OrderExecutor } from './order-executor.ts';
import type { Participant } from './participant.ts';
import {
  openRestoredMark,
  readDeclines,
  readList,
  readOwnResult,
  saveDeclines,
  saveList,
  saveOwnResult,
  saveRestoredMark,
} from './queue-records.ts';
import { storeDeployed } from './store-submission.ts';
import { TrainingFiles } from './training-files.ts';
import { TrainingLoader } from './training-loader.ts';
import { TrainingPlayer } from './training-player.ts';
import { trainingRequests } from './training-requests.ts';
import { openFilePort, pieceQuestion } from './training-transfers.ts';

const isPieceQuestion = Schema.is(trainingQueueOperations['training.read'].input);

export class QueueService implements StewardService {
  readonly extension = trainingQueue;
  readonly records: StewardService['records'];
  readonly #member: MemberHandle;
  readonly #participant: Participant;
  readonly #files: TrainingFiles;
  readonly #loader: TrainingLoader;
  readonly #player: TrainingPlayer;
  readonly #executor: OrderExecutor;
  /** The files of which the log has said that they cannot be stored. */
  readonly #warned = new Set<string>();
  readonly #stopped = Promise.withResolvers<void>();
  readonly #closing = new AbortController();
  #steward!: LiveSteward;
  /** The list as the steward has last saved it. */
  #list: SignedList;
  #deployed: OrderResult<'queue/store-deployed'> | undefined;
  /** Interrupts the latest order that prepares a training, which `#preparing` waits for. */
  #interruption = new AbortController();
  #preparing: Promise<unknown> = Promise.resolve();
  #delivering: Promise<unknown> = Promise.resolve();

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
    this.#list = readList(folder, ...registrarKeysOf(membership.roster));
    this.records = {
      [listRecord]: { value: this.#list, save: (list: SignedList) => this.#saveList(list) },
      [declinesRecord]: { value: readDeclines(folder), save: (declines: Decline[]) => saveDeclines(folder, declines) },
      [resultRecord]: { value: readOwnResult(folder), save: (own: OwnResult) => saveOwnResult(folder, own) },
      [restoredRecord]: {
        value: membership.isRegistrar && openRestoredMark(folder),
        save: (isRestored: boolean) => saveRestoredMark(folder, isRestored),
      },
    };

    const files = (this.#files = new TrainingFiles(folder, work.results ?? []));
    const answers = {
      trainings: (peer: NodeId, question: Value) => this.#passToSteward(peer, 'trainings', question),
      committee: (peer: NodeId, question: Value) => this.#passToSteward(peer, 'committee', question),
      [pieceQuestion]: (_peer: NodeId, question: Value) => this.#answerPiece(question),
    };
    this.#loader = new TrainingLoader({
      participant,
      files,
      folder,
      log: member.log,
      storeDeployed: () => present(this.#deployed, 'the deployed scenario'),
      signal: () => this.#interruption.signal,
      checkAnswer: () => this.#executor.checkAnswer(),
    });
    this.#player = new TrainingPlayer({
      member,
      files,
      answers,
      membership,
      executor: () => this.#executor,
      loaded: () => present(this.#loader.loaded, 'the loaded training'),
      leaveTraining: () => this.#leaveTraining(),
      failed: this.#stopped.reject,
    });
    this.#executor = new OrderExecutor({
      node: id,
      hasClient: workingRoleOf(membership.roster) === undefined,
      files: openFilePort({
        member,
        files,
        wantsListedFiles: membership.isRegistrar && isAmongPeers(membership.roster),
        signalFor: (kind) => (kind === 'inputs' ? this.#interruption : this.#closing).signal,
      }),
      scenarios: this.#loader,
      owner: this.#loader,
      actor: this.#player,
      steward: {
        answerOrder: (order, result) => this.#steward.answerOrder(order, result),
        operate: (name, input) => void this.#steward.operate(name, input),
      },
    });
  }

  /** Neither a submission nor a full disk ends the process, which would meet them again after its restart. */
  carryOut(command: ComputeCommand): Promise<Value | undefined> {
    const order = command as QueueOrder;
    const execute = async (): Promise<Value | undefined> => this.#executor.carryOut(order);
    switch (order.task) {
      case 'queue/summarize':
      case 'queue/load':
        return this.#prepare(() => execute().catch((error) => this.#loader.declineFor(order.input.training, error)));
      case 'queue/download':
        return this.#prepare(() => this.#tryToStore('scenario', order.input.training.number, execute()));
      case 'queue/deliver':
        return (this.#delivering = this.#tryToStore('model', order.input.training.number, execute()));
      default:
        return execute();
    }
  }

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

    this.#player.open();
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
      this.#loader.withdrawRequest();
      await stopIdlePrograms();
      await closed;
    }
  }

  #saveList(list: SignedList): void {
    saveList(this.#member.configuration.data, list);
    this.#list = list;
  }

  #prepare<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#interruption = new AbortController();
    return (this.#preparing = task());
  }

  /** Gives false after an error, so that the steward orders the transfer again. */
  #tryToStore<Result>(what: string, number: number, transfer: Promise<Result>): Promise<Result | false> {
    const subject = `the ${what} of training ${number}`;
    return transfer.catch(({ message }: Error) => {
      const line = `cannot store ${subject}, and keeps trying: ${message}`;
      if (!this.#warned.has(subject)) this.#member.log.say('warn', line);
      this.#warned.add(subject);
      return false;
    });
  }

  #leaveTraining(): Promise<void> {
    // The registrar's own results appear in the moment in which the list shows their training as ended.
    const { staged } = this.#player;
    const ended = staged && this.#list.trainings[staged.number - 1];
    const areListed = ended !== undefined && ended.files.length > 0 && isDeepStrictEqual(ended.files, staged!.files);
    if (areListed) this.#executor.ports.files.releaseResults(ended);

    this.#player.staged = undefined;
    this.#interruption.abort();
    return Promise.allSettled([this.#preparing]).then(() => void (this.#loader.loaded = undefined));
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
