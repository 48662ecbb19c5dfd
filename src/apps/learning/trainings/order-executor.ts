/**
 * Carries out a steward's orders about trainings (protocols/learning/queue/supervision.ts), simulated and live.
 *
 * It uses generators in place of async functions: read `yield* wait(x)` as `await x`. They run to their end at once
 * unless a port returns a promise, so the simulator never holds a suspended one.
 */
import { trainingWork } from '../../../actors/learning/training-work.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { trainingFilesOf, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { wantsModels } from '../../../protocols/learning/queue/rules.ts';
import {
  leftOperation,
  type OrderInput,
  type OrderResult,
  type PlayEnd,
  type PlayResult,
  type QueueOrder,
} from '../../../protocols/learning/queue/supervision.ts';
import type { TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { endShownBy, withoutModel } from './last-model.ts';
import type { Awaitable, FileKind, QueuePorts } from './queue-ports.ts';

type Steps<Result> = Generator<unknown, Result, unknown>;

function* wait<Result>(result: Awaitable<Result>): Steps<Result> {
  return (yield result) as Result;
}

function runSteps<Result>(steps: Steps<Result>, received?: unknown): Awaitable<Result> {
  let step = steps.next(received);
  while (step.done !== true) {
    if (step.value instanceof Promise) return step.value.then((result) => runSteps(steps, result));
    step = steps.next(step.value);
  }
  return step.value;
}

/** The orders that wait for an event, as plain values for the simulator's checkpoints. */
export type OpenOrders = {
  /** `queue/play`, with the end of the training once the actor has observed it. */
  readonly play: { readonly key: string; readonly number: number; readonly end?: Omit<PlayResult, 'files'> } | null;
  /** `queue/await-owner`. */
  readonly approval: { readonly key: string; readonly training: TrainingEntry } | null;
};

/** The open orders of a steward that has just started. */
export const noOpenOrders: OpenOrders = { play: null, approval: null };

/** Carries out the orders of one node's steward through that node's ports. */
export class OrderExecutor {
  open: OpenOrders = noOpenOrders;
  readonly ports: QueuePorts;

  constructor(ports: QueuePorts) {
    this.ports = ports;
  }

  /** Gives the result of an order, or undefined if `answerOrder` brings it later. Errors of ports pass through. */
  carryOut({ task, input, key }: QueueOrder): Awaitable<Value | undefined> {
    const { scenarios, files, actor } = this.ports;
    switch (task) {
      case 'queue/store-deployed':
        return scenarios.storeDeployed();
      case 'queue/store':
        return scenarios.store(input);
      case 'queue/summarize':
        return runSteps(this.#summarize(input.training));
      case 'queue/enter':
        return actor.whileStopped(() => runSteps(this.#enter(input)));
      case 'queue/download':
        return runSteps(this.#download(input));
      case 'queue/load':
        return runSteps(this.#load(input.training));
      case 'queue/await-owner':
        this.open = { ...this.open, approval: { key, training: input.training } };
        return void this.checkAnswer();
      case 'queue/play':
        return void this.#play(input, key);
      case 'queue/tell-decliners':
        if (this.open.play !== null) actor.tellDecliners(input.decliners);
        return null;
      case 'queue/stop':
        if (this.open.play !== null) actor.stopAfterRound();
        return null;
      case 'queue/inspect':
        return actor.inspect();
      case 'queue/deliver':
        return runSteps(this.#deliver(input));
      case 'queue/prune':
        files.dropInputsBut(input.kept);
        return null;
      default:
        return void assert(false, `the supervisor of ${this.ports.node} knows no order ${task satisfies never}`);
    }
  }

  // Files.

  *#listMissingInputs(training: TrainingEntry): Steps<TrainingFile[]> {
    const missing = [];
    for (const file of trainingFilesOf(training)) {
      if (!(yield* wait(this.ports.files.hasInput(file)))) missing.push(file);
    }
    return missing;
  }

  /** Asks each peer once, until one has given all of the file. */
  *#fetch(kind: FileKind, file: TrainingFile, peers: readonly NodeId[], training: TrainingEntry): Steps<boolean> {
    for (const peer of peers) if (yield* wait(this.ports.files.fetch(kind, file, peer, training))) return true;
    return false;
  }

  *#summarize(training: TrainingEntry): Steps<OrderResult<'queue/summarize'>> {
    const [lost] = yield* this.#listMissingInputs(training);
    if (lost !== undefined) return { refusal: `the registrar has lost its ${lost.name}: submit it again` };
    return { summary: training.summary ?? (yield* wait(this.ports.scenarios.summarize(training))) };
  }

  *#download({ training, peers }: OrderInput<'queue/download'>): Steps<boolean> {
    for (const file of yield* this.#listMissingInputs(training)) {
      if (!(yield* this.#fetch('inputs', file, peers, training))) return false;
    }
    return true;
  }

  *#deliver({ training, peers, keepsOwn }: OrderInput<'queue/deliver'>): Steps<boolean> {
    const { node, files } = this.ports;
    if (!wantsModels(node)) {
      yield* wait(files.dropResults?.(training));
    } else if (keepsOwn !== true) {
      for (const file of yield* wait(files.listMissingResults(training))) {
        if (!(yield* this.#fetch('results', file, peers, training))) return false;
      }
    }
    files.releaseResults(training);
    return true;
  }

  // Loading, and the owner's approval.

  *#load(training: TrainingEntry): Steps<OrderResult<'queue/load'>> {
    const { scenarios, owner } = this.ports;
    const isApproved = owner.readAnswer(training);
    if (isApproved === false) return yield* wait(scenarios.decline(training, 'its owner has declined it'));

    const loaded = yield* wait(scenarios.load(training, isApproved === true));
    if ('refusal' in loaded) return loaded;

    // The owner is asked first, because a site's refusal also tells something about its data.
    if (loaded.notesForApproval !== undefined && isApproved !== true) {
      yield* wait(owner.postRequest(training, loaded.notesForApproval));
      return { needsApproval: true };
    }
    assert('specification' in loaded, 'approved code awaits nothing');
    if (loaded.siteRefusal !== undefined) return yield* wait(scenarios.decline(training, loaded.siteRefusal));

    const { role, config } = loaded.specification;
    return { nodes: loaded.nodes, ...(role.absentMax && { absentMax: role.absentMax(config) }) };
  }

  /** Ends the order `queue/await-owner` if the owner has answered. */
  checkAnswer(): void {
    const { approval } = this.open;
    if (approval !== null && this.ports.owner.readAnswer(approval.training) !== undefined) this.#closeRequest();
  }

  #closeRequest(): void {
    const { approval } = this.open;
    this.open = { ...this.open, approval: null };
    // Without an open order, a killed process may still have left a request.
    this.ports.owner.withdrawRequest();
    if (approval !== null) this.ports.steward.answerOrder({ task: 'queue/await-owner', key: approval.key }, null);
  }

  // The node's actor.

  *#enter(input: OrderInput<'queue/enter'>): Steps<number> {
    this.#answerPlay({ how: 'interrupted' });
    this.#closeRequest();

    const recorded = this.ports.actor.trainingOfRecords();
    if (recorded >= input.number) return recorded;

    yield* wait(this.ports.actor.emptyRecords(input));
    return input.number;
  }

  #play(input: OrderInput<'queue/play'>, key: string): void {
    assert(this.open.play === null, `${this.ports.node} was ordered to play two trainings at once`);
    this.open = { ...this.open, play: { key, number: input.training.number } };
    this.ports.actor.start(input);
  }

  /** Takes an observation of the playing actor, which may end its training or leave it. */
  observe(kind: string, data: ValueMap): void {
    const { hasClient, actor, steward } = this.ports;
    const { play } = this.open;
    if (play === null) return;

    const end = hasClient ? endShownByClient(kind, data) : endShownBy(actor.specification(), kind, data);
    if (end !== undefined) this.open = { ...this.open, play: { ...play, end } };

    const bringsModel = hasClient ? kind === 'model-received' : end !== undefined;
    if (bringsModel) actor.keepModel?.(String(data['weights']));

    if (kind === trainingWork.leaving) {
      steward.operate(leftOperation, { number: play.number, reason: String(data['reason']) });
    }
  }

  /** Ends the order `queue/play`, because the actor has ended. */
  endPlay(how: 'finished' | 'interrupted' | 'crashed'): Awaitable<void> {
    return how === 'finished' ? runSteps(this.#finishPlay()) : this.#answerPlay({ how });
  }

  *#finishPlay(): Steps<void> {
    const { play } = this.open;
    if (play === null) return;
    if (play.end === undefined && !this.ports.hasClient) return this.#answerPlay(withoutModel);

    const files = yield* wait(this.ports.actor.collectResults(play.number));
    this.#answerPlay({ how: 'finished', round: null, reason: null, ...play.end, files });
  }

  #answerPlay(end: PlayEnd): void {
    const { play } = this.open;
    this.open = { ...this.open, play: null };
    if (play !== null) this.ports.steward.answerOrder({ task: 'queue/play', key: play.key }, end);
  }
}

function endShownByClient(kind: string, { stopped, rounds, reason }: ValueMap): ReturnType<typeof endShownBy> {
  if (kind !== 'client-finished') return undefined;
  const how = stopped === true ? 'stopped' : 'finished';
  return { how, round: Number(rounds), reason: reason === undefined ? null : String(reason) };
}
