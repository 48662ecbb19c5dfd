/** Fetches, checks and loads a training when its turn has come, and tells the registrar the outcome. */
import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import type { ValueMap } from '../../../kernel/codec.ts';
import { summaryFile } from '../../../live/service/data-summary.ts';
import { loadNodeOf, type LoadedNode } from '../../../live/service/load-node.ts';
import type { NodeConfiguration } from '../../../live/service/node-configuration.ts';
import { logNotes } from '../../../live/service/node-log.ts';
import { stopIdlePrograms } from '../../../platform/programs/program-pool.ts';
import { hasEnded, type TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { readText } from '../../../scenario/load.ts';
import type { Problem } from '../../../scenario/problems.ts';
import { ReleaseLog } from '../node/release-log.ts';
import { digestOfTraining, readAnswer, removeRequest, saveRequest } from './approval.ts';
import { admitScenario, withoutPlace } from './installed-code.ts';
import type { Participant } from './participant.ts';
import { sha256OfFile } from './pieces.ts';
import { foundersOf, makeSummary, TrainingRefused, travellingText, wordsOf } from './submission.ts';
import { pause, type ExchangeParts, type TrainingExchange } from './training-exchange.ts';
import { inputsOf, type TrainingEntry } from './training-list.ts';
import type { TrainingQueue } from './training-queue.ts';

interface LoaderParts extends Pick<ExchangeParts, 'list' | 'files' | 'log'> {
  readonly participant: Participant;
  /** The node's own folder. */
  readonly folder: string;
  readonly exchange: TrainingExchange;
  readonly queue: TrainingQueue | undefined;
}

/** `orrery deploy` adds such changes, which lead to the code on the coordinator's machine. */
const leadsToDeployedCode = (change: string): boolean => isAbsolute(/^roles\.[^=]+="?(.*)/u.exec(change)?.[1] ?? '');

/** The error of a trainer may quote data. It becomes output, which only this node's log gets. */
function withoutTrainersWords(problem: Problem): Problem {
  const { path, message, output } = problem;
  if (output === undefined || path === '') return problem;
  return { ...problem, message: 'it does not start', output: [message, ...output] };
}

const refusalOfSite = (message: string): TrainingRefused =>
  new TrainingRefused([{ at: { file: 'site' }, path: '', message }]);

export class TrainingLoader {
  readonly #parts: LoaderParts;

  constructor(parts: LoaderParts) {
    this.#parts = parts;
  }

  /** At its first start, the registrar makes training 1 of its own scenario. */
  async submitDeployed({ scenario: file, set }: NodeConfiguration): Promise<void> {
    const { list, files, queue, participant, log } = this.#parts;
    if (queue === undefined || participant.deployed === undefined) return;
    const read = await readText(file);
    if (read.kind === 'refused') throw new TrainingRefused(read.problems);
    const changes = set.filter((change) => !leadsToDeployedCode(change));
    const text = travellingText(wordsOf(read.text, file, changes));
    const first = list.numbered(1);
    if (first === undefined) {
      const summary = await files.copyInput(summaryFile, join(dirname(file), summaryFile));
      queue.add(participant.deployed.scenario.name, text, summary);
    } else if (files.putInput(first.scenario.name, text).sha256 !== first.scenario.sha256) {
      log.say('warn', `${file} has changed, but training 1 stays as it was: use orrery node training submit`);
    }
  }

  /** Undefined if the node declines, or if the signal fires first. On the registrar, it lets the training begin. */
  async load(number: number, signal: AbortSignal): Promise<LoadedNode | undefined> {
    const { list, queue, exchange, log } = this.#parts;
    try {
      await list.until(() => list.numbered(number) !== undefined, signal);
      if (queue !== undefined && !signal.aborted) await this.#announce(list.numbered(number)!, queue, signal);
      await list.until(() => list.numbered(number)?.state !== 'queued', signal);
      const training = list.numbered(number);
      if (training === undefined || hasEnded(training)) return undefined;
      log.say('info', `loads training ${number} (${training.name}), with any data and trainer of this node`);
      for (const file of inputsOf(training)) await this.#fetch(number, file, signal);
      if (signal.aborted) return undefined;
      const loaded = await this.#loadApproved(training, signal);
      if (loaded === undefined) return undefined;
      if (loaded.siteRefusal !== undefined) throw refusalOfSite(loaded.siteRefusal);
      log.say('info', `is ready for training ${number}`);
      await exchange.report({ number, reason: null }, signal);
      await queue?.begin(number, foundersOf(loaded.network.scenario), signal);
      return loaded;
    } catch (error) {
      if (!signal.aborted) await this.#decline(number, error, signal);
      return undefined;
    }
  }

  /** No submission ends the process, which would meet it again after its restart. */
  async #decline(number: number, error: unknown, signal: AbortSignal): Promise<void> {
    const { list, queue, exchange, folder, log } = this.#parts;
    const [first, ...details] = (error instanceof Error ? error.message : String(error)).split('\n').map(withoutPlace);
    log.say('warn', `declines training ${number} (${list.numbered(number)?.name}): ${first}`);
    for (const line of details) log.say('warn', line);
    const reason = error instanceof TrainingRefused ? error.reason : 'it cannot load the training: see its log';
    await stopIdlePrograms();
    queue?.fail(number, reason);
    if (list.numbered(number)?.state === 'failed') return;
    new ReleaseLog(folder, number, log).append({
      what: 'refusal',
      reason,
      to: this.#parts.participant.membership.registrar,
    });
    await exchange.report({ number, reason }, signal);
  }

  /** The registrar makes the summary of a submission that came without one. */
  async #announce(training: TrainingEntry, queue: TrainingQueue, signal: AbortSignal): Promise<void> {
    const { participant, files } = this.#parts;
    if (training.state !== 'queued') return;
    for (const file of inputsOf(training)) {
      if ((await sha256OfFile(files.inputPath(file))) === file.sha256) continue;
      return queue.fail(training.number, `the registrar has lost its ${file.name}: submit it again`);
    }
    if (training.summary !== null) return queue.announce(training.number, training.summary);
    const scenario = await admitScenario(this.#wordsOf(training), false, await participant.installation());
    const summary = await makeSummary(scenario, participant.dataFolders, signal);
    queue.announce(training.number, summary === undefined ? null : files.putInput(summaryFile, summary));
  }

  async #fetch(number: number, file: TrainingFile, signal: AbortSignal): Promise<void> {
    const { files, exchange } = this.#parts;
    const path = files.inputPath(file);
    if ((await sha256OfFile(path)) === file.sha256) return;
    for (let retries = 0; !signal.aborted; retries += 1) {
      if (await exchange.fetch(number, file, path, signal)) return;
      await pause(retries, signal);
    }
  }

  #wordsOf({ scenario }: TrainingEntry): ValueMap {
    return wordsOf(readFileSync(this.#parts.files.inputPath(scenario), 'utf8'), 'the scenario');
  }

  /** Undefined if the signal fires before the owner answers. Throws `TrainingRefused`. */
  async #loadApproved(training: TrainingEntry, signal: AbortSignal): Promise<LoadedNode | undefined> {
    const { folder, files, log } = this.#parts;
    const { number, name } = training;
    const digest = digestOfTraining(training);
    // A process that was killed while it waited has left its request.
    removeRequest(folder);
    const loaded = await this.#loadNode(training);
    const { notesForApproval: notes } = loaded;
    if (notes === undefined || readAnswer(folder, digest) === true) return loaded;

    if (readAnswer(folder, digest) === undefined) {
      const scenario = readFileSync(files.inputPath(training.scenario), 'utf8');
      saveRequest(folder, { number, name, digest, scenario, notes });
      log.say('warn', `training ${number} (${name}) waits for this site's owner: run orrery node training approve`);
      await stopIdlePrograms();
      while (!signal.aborted && readAnswer(folder, digest) === undefined) await pause(0, signal);
      removeRequest(folder);
    }
    if (signal.aborted) return undefined;
    // The owner may have corrected the data or the policy in the meantime.
    if (readAnswer(folder, digest) === true) return this.#loadNode(training);
    throw refusalOfSite('its owner has declined it');
  }

  async #loadNode(training: TrainingEntry): Promise<LoadedNode> {
    const { participant, files } = this.#parts;
    const { membership, dataFolders } = participant;
    const summaryPath = training.summary && files.inputPath(training.summary);
    const installation = await participant.installation();
    const scenario = await admitScenario(this.#wordsOf(training), summaryPath !== null, installation);
    const options = { membership, dataFolders, summaryPath, trainingRun: { number: training.number } };
    const loading = await loadNodeOf(scenario, installation.configuration, options);
    if (loading.kind === 'refused') throw new TrainingRefused(loading.problems.map(withoutTrainersWords));
    logNotes(this.#parts.log, loading.node.notes.map(withoutPlace));
    return loading.node;
  }
}
