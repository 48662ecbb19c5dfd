/**
 * Loads a training with a live node's own data and code, and asks the node's owner for approval. It is the
 * `ScenarioPort` and the `OwnerPort` of queue-ports.ts.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { workingRoleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { sectionsOfSummary, summaryFile } from '../../../live/service/data/data-summary.ts';
import { type NodeLog, logNotes } from '../../../live/service/monitoring/node-log.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { loadNodeOf, type LoadedNode } from '../../../live/service/start/load-node.ts';
import { stopIdlePrograms } from '../../../platform/subprocesses/program-pool.ts';
import type { TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import { invitedTooLateReason } from '../../../protocols/learning/queue/rules.ts';
import type { LoadRefusal } from '../../../protocols/learning/queue/supervision.ts';
import type { TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { federatedRounds, findWayOfRole } from '../../../protocols/learning/training/site-options.ts';
import type { Problem } from '../../../scenario/problems.ts';
import { yamlText } from '../../../scenario/text/yaml-text.ts';
import type { SiteNode } from '../node/complete-node.ts';
import { describeMissingModule } from '../node/missing-module.ts';
import { ReleaseLog } from '../node/release-log.ts';
import { admitAtRegistrar, admitTraining } from './admit-code.ts';
import { digestOfTraining, readAnswer, removeRequest, saveRequest, readShownCode } from './approval.ts';
import { withoutPlace } from './installed-code.ts';
import type { Participant } from './participant.ts';
import type { AwaitedCode, LoadedTraining, OwnerPort, ScenarioPort } from './queue-ports.ts';
import { storeSubmission } from './store-submission.ts';
import { foundersOf, makeSummary, TrainingRefused, wordsOf } from './submission.ts';
import { splitCode, digestOfCode } from './submitted-code.ts';
import type { TrainingFiles } from './training-files.ts';

interface LoaderParts {
  readonly participant: Participant;
  /** The node's own folder. */
  readonly folder: string;
  readonly files: TrainingFiles;
  readonly log: NodeLog;
  readonly storeDeployed: ScenarioPort['storeDeployed'];
  /** The signal that interrupts the present order. */
  readonly signal: () => AbortSignal;
  readonly checkAnswer: () => void;
}

/** How often the node looks for its owner's answer. */
const approvalCheckMs = 250;

/** The error of a trainer may quote data. It becomes output, which only this node's log gets. */
function withoutTrainersWords(problem: Problem): Problem {
  const { path, message, output } = problem;
  if (output === undefined || path === '') return problem;
  const words = [message, ...output];
  return { ...problem, message: describeMissingModule(words) ?? 'it does not start', output: words };
}

const refusalOfSite = (message: string): TrainingRefused =>
  new TrainingRefused([{ at: { file: 'site' }, path: '', message }]);

/** Loads a node's trainings. The methods may throw anything, which `declineFor` turns into a refusal. */
export class TrainingLoader implements ScenarioPort, OwnerPort {
  /** The node in the current training, once that is loaded. */
  loaded: LoadedNode | undefined;
  readonly #parts: LoaderParts;
  #answerCheck: NodeJS.Timeout | undefined;
  /** The digest of the code that the next request shows. */
  #shownCode: string | undefined;

  constructor(parts: LoaderParts) {
    this.#parts = parts;
  }

  readonly storeDeployed: ScenarioPort['storeDeployed'] = () => this.#parts.storeDeployed();
  readonly store: ScenarioPort['store'] = (input) => storeSubmission(input, this.#parts.participant, this.#parts.files);
  readonly decline: ScenarioPort['decline'] = (training, reason) => this.declineFor(training, refusalOfSite(reason));

  async summarize(training: TrainingEntry): Promise<TrainingEntry['summary']> {
    const { participant, files, signal } = this.#parts;
    const scenario = await admitAtRegistrar(this.#wordsOf(training), await participant.installation(), {
      hasSummary: false,
    });
    const summary = await makeSummary(scenario, participant.dataFolders, signal());
    return summary === undefined ? null : files.putInput(summaryFile, summary);
  }

  /** Logs why the node declines a training, and gives what the registrar may know of that. */
  async declineFor({ number, name }: TrainingEntry, error: unknown): Promise<LoadRefusal> {
    this.loaded = undefined;
    if (this.#parts.signal().aborted) return { refusal: 'it was interrupted' };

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

  /** An approval names the digests of a training's files, so a file that has changed since its download is refused. */
  #readInput(file: TrainingFile): Buffer {
    const bytes = readFileSync(this.#parts.files.inputPath(file));
    if (hash('sha256', bytes) === file.sha256) return bytes;
    throw refusalOfSite(`its copy of ${file.name} has changed since the registrar signed it`);
  }

  #wordsOf({ scenario }: TrainingEntry): ValueMap {
    return wordsOf(decodeText(this.#readInput(scenario)).text, 'the scenario');
  }

  async load(training: TrainingEntry, isApproved: boolean): Promise<LoadedTraining | AwaitedCode> {
    const { participant, files, folder } = this.#parts;
    const { membership, dataFolders } = participant;
    const summaryPath = training.summary && files.inputPath(training.summary);
    const summary = training.summary && this.#readInput(training.summary);
    const words = this.#wordsOf(training);
    const { code, words: withoutCode } = splitCode(words);
    const scenarioText = yamlText(withoutCode);
    const isCodeApproved = isApproved && code !== undefined && readShownCode(folder) === digestOfCode(code);
    const current = await participant.installation();
    // An owner who opts in after approving a training has approved it for the installed code.
    const keepsInstalled = isApproved && !isCodeApproved && current.submittedCode === 'ask';
    const installation = keepsInstalled ? { ...current, submittedCode: 'never' as const } : current;
    const admission = { hasSummary: summary !== null, isApproved: isCodeApproved };
    const scenario = await admitTraining(words, installation, admission);
    this.#shownCode = 'unapproved' in scenario ? digestOfCode(scenario.unapproved) : undefined;
    if ('unapproved' in scenario) {
      const { policy, configuration, node } = installation;
      const { key } = findWayOfRole(parseNodeId(node)?.role) ?? federatedRounds;
      const section = summary && sectionsOfSummary(summary)[key];
      const masks = configuration.masks === 'required' && { masks: configuration.masks };
      const { describeCode } = await import('./code-review.ts');
      const reviewed = { code: scenario.unapproved, scenario: scenarioText };
      return { notesForApproval: describeCode(folder, reviewed, section, { ...policy, ...masks }) };
    }
    if (isCodeApproved) (await import('./code-review.ts')).rememberApproved(folder, { code, scenario: scenarioText });
    const hasPlace = nodeIdsOf(scenario.scenario.nodes).includes(installation.node);
    if (!hasPlace && workingRoleOf(membership.roster) !== undefined) throw refusalOfSite(invitedTooLateReason);

    const options = { membership, dataFolders, summaryPath, config: { trainingRun: { number: training.number } } };
    const loading = await loadNodeOf(scenario, installation.configuration, options);
    if (loading.kind === 'refused') throw new TrainingRefused(loading.problems.map(withoutTrainersWords));
    logNotes(this.#parts.log, loading.node.notes.map(withoutPlace));
    const node: SiteNode = loading.node;
    this.loaded = node;
    return { ...node, nodes: foundersOf(node.network.scenario) };
  }

  readAnswer(training: TrainingEntry): boolean | undefined {
    return readAnswer(this.#parts.folder, digestOfTraining(training));
  }

  async postRequest(training: TrainingEntry, notes: readonly string[]): Promise<void> {
    const { folder, log, checkAnswer } = this.#parts;
    const digest = digestOfTraining(training);
    const scenario = JSON.stringify(splitCode(this.#wordsOf(training)).words);
    // An answer may take days. Until then the node holds neither data nor a trainer, and could not play.
    this.loaded = undefined;
    await stopIdlePrograms();

    // This only warns of a damaged answer.
    readAnswer(folder, digest, (words) => log.say('warn', words));
    const shown = this.#shownCode !== undefined && { code: this.#shownCode };
    saveRequest(folder, { number: training.number, name: training.name, digest, scenario, notes, ...shown });
    this.#answerCheck = setInterval(checkAnswer, approvalCheckMs);
  }

  withdrawRequest(): void {
    clearInterval(this.#answerCheck);
    try {
      removeRequest(this.#parts.folder);
    } catch (error) {
      this.#parts.log.say('warn', `cannot remove its request for approval: ${(error as Error).message}`);
    }
  }
}
