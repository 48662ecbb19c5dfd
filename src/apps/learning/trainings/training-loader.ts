/** Loads a training with a node's own data and code, as far as its owner allows. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ValueMap } from '../../../kernel/codec.ts';
import { summaryFile } from '../../../live/service/data-summary.ts';
import { loadNodeOf, type LoadedNode } from '../../../live/service/load-node.ts';
import { type NodeLog, logNotes } from '../../../live/service/node-log.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { nodeIdsOf } from '../../../live/service/roster.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import { inputsOf, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { withoutPlaceWords } from '../../../protocols/learning/queue/rules.ts';
import { workingRoleOf } from '../../../protocols/roster/signed-roster.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { SiteNode } from '../node/complete-node.ts';
import { ReleaseLog } from '../node/release-log.ts';
import { digestOfTraining, readAnswer, removeRequest, saveRequest } from './approval.ts';
import { admitScenario, withoutPlace } from './installed-code.ts';
import type { Participant } from './participant.ts';
import { sha256OfFile } from './pieces.ts';
import { makeSummary, TrainingRefused, wordsOf } from './submission.ts';
import type { TrainingFiles } from './training-files.ts';

interface LoaderParts {
  readonly participant: Participant;
  /** The node's own folder. */
  readonly folder: string;
  readonly files: TrainingFiles;
  readonly log: NodeLog;
}

type Refusal = { readonly refusal: string };

/** How often the node looks for its owner's answer. */
const approvalCheckMs = 250;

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

  /** The order `queue/summarize`. */
  async summarize(training: TrainingEntry, signal: AbortSignal): Promise<Pick<TrainingEntry, 'summary'> | Refusal> {
    const { participant, files } = this.#parts;
    try {
      for (const file of inputsOf(training)) {
        if ((await sha256OfFile(files.inputPath(file))) === file.sha256) continue;
        return { refusal: `the registrar has lost its ${file.name}: submit it again` };
      }
      if (training.summary !== null) return { summary: training.summary };

      const scenario = await admitScenario(this.#wordsOf(training), false, await participant.installation());
      const summary = await makeSummary(scenario, participant.dataFolders, signal);
      return { summary: summary === undefined ? null : files.putInput(summaryFile, summary) };
    } catch (error) {
      return this.#decline(training, error, signal);
    }
  }

  /** The order `queue/load`. */
  async load(training: TrainingEntry, signal: AbortSignal): Promise<LoadedNode | Refusal> {
    try {
      const loaded = await this.#loadApproved(training, signal);
      if (loaded.siteRefusal !== undefined) throw refusalOfSite(loaded.siteRefusal);
      return loaded;
    } catch (error) {
      return this.#decline(training, error, signal);
    }
  }

  /** No submission ends the process, which would meet it again after its restart. */
  async #decline({ number, name }: TrainingEntry, error: unknown, signal: AbortSignal): Promise<Refusal> {
    if (signal.aborted) return { refusal: 'it was interrupted' };

    const { participant, folder, log } = this.#parts;
    const [first, ...details] = (error instanceof Error ? error.message : String(error)).split('\n').map(withoutPlace);
    log.say('warn', `declines training ${number} (${name}): ${first}`);
    for (const line of details) log.say('warn', line);
    await stopIdlePrograms();

    const reason = error instanceof TrainingRefused ? error.reason : 'it cannot load the training: see its log';
    const { registrar, isRegistrar } = participant.membership;
    try {
      if (!isRegistrar) new ReleaseLog(folder, number).append({ what: 'refusal', reason, to: registrar });
      return { refusal: reason };
    } catch (failure) {
      if (!(failure instanceof NodeRefused)) throw failure;
      log.say('warn', failure.message);
      // The true reason may tell something of the rows.
      return { refusal: 'it cannot write its log of releases' };
    }
  }

  #wordsOf({ scenario }: TrainingEntry): ValueMap {
    return wordsOf(readFileSync(this.#parts.files.inputPath(scenario), 'utf8'), 'the scenario');
  }

  /** Throws `TrainingRefused`, or the signal's reason if that fires before the owner answers. */
  async #loadApproved(training: TrainingEntry, signal: AbortSignal): Promise<SiteNode> {
    const { folder, files, log } = this.#parts;
    const { number, name } = training;
    const digest = digestOfTraining(training);
    // A process that was killed while it waited has left its request.
    removeRequest(folder);
    const loaded = await this.#loadNode(training);
    const { notesForApproval: notes } = loaded;
    if (notes === undefined || readAnswer(folder, digest) === true) return loaded;

    if (readAnswer(folder, digest, (words) => log.say('warn', words)) === undefined) {
      const scenario = readFileSync(files.inputPath(training.scenario), 'utf8');
      saveRequest(folder, { number, name, digest, scenario, notes });
      log.say('warn', `training ${number} (${name}) waits for this site's owner: run orrery node training approve`);
      await stopIdlePrograms();
      while (!signal.aborted && readAnswer(folder, digest) === undefined) await sleep(approvalCheckMs);
      removeRequest(folder);
    }
    signal.throwIfAborted();
    // The owner may have corrected the data or the policy in the meantime.
    if (readAnswer(folder, digest) === true) return this.#loadNode(training);
    throw refusalOfSite('its owner has declined it');
  }

  async #loadNode(training: TrainingEntry): Promise<SiteNode> {
    const { participant, files } = this.#parts;
    const { membership, dataFolders } = participant;
    const summaryPath = training.summary && files.inputPath(training.summary);
    const installation = await participant.installation();
    const scenario = await admitScenario(this.#wordsOf(training), summaryPath !== null, installation);
    const hasPlace = nodeIdsOf(scenario.scenario.nodes).includes(installation.node);
    if (!hasPlace && workingRoleOf(membership.roster) !== undefined) throw refusalOfSite(withoutPlaceWords);

    const options = { membership, dataFolders, summaryPath, config: { trainingRun: { number: training.number } } };
    const loading = await loadNodeOf(scenario, installation.configuration, options);
    if (loading.kind === 'refused') throw new TrainingRefused(loading.problems.map(withoutTrainersWords));
    logNotes(this.#parts.log, loading.node.notes.map(withoutPlace));
    return loading.node;
  }
}
