/** `orrery node training …`: submits, lists, stops and fetches the trainings of a running network. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { ValueMap } from '../../../../kernel/codec.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import { counted, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { unappliedKeyNotes } from '../../../../live/service/configuration/unapplied-keys.ts';
import type { LoadedScenario } from '../../../../live/service/data/node-needs.ts';
import { isTrainingResult, listResultLines } from '../../../../protocols/learning/result/description.ts';
import type { TrainingResult } from '../../../../protocols/learning/result/training-result.ts';
import {
  hasTrainingEnded,
  filePieceBytes,
  type ListedTraining,
} from '../../../../protocols/learning/training-operations.ts';
import { dataFoldersOf } from '../../../../scenario/data/data-folders.ts';
import { deploymentProblems } from '../../../../scenario/live-refusals.ts';
import { loadScenario } from '../../../../scenario/load.ts';
import { listMisbehaviourWarnings, whyNotHonest } from '../../../../scenario/misbehaviours.ts';
import { toAsciiName } from '../../../../scenario/name.ts';
import { readText } from '../../../../scenario/read-text.ts';
import { systemsOnDemand as systems } from '../../../../scenario/systems-on-demand.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import { scenarioFile } from '../../../../terminal/scenario-names.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { fetchTraining, waitForTraining, type TrainingsClient } from '../../trainings/client.ts';
import {
  concernsOnlyRuns,
  forNodes,
  makeSummary,
  placingKeys,
  TrainingRefused,
  travellingText,
  withResolvedDefaults,
  withoutRunKeys,
  wordsOf,
} from '../../trainings/submission.ts';
import { digestOfCode } from '../../trainings/submitted-code.ts';
import { packCode } from './pack-code.ts';
import { explainRenaming } from './renaming.ts';

export interface TrainingFlags {
  readonly set?: readonly string[];
  readonly withAttackers?: boolean;
  readonly withoutCode?: boolean;
  readonly wait?: boolean;
  readonly force?: boolean;
  readonly json?: boolean;
  readonly out?: string;
}

export interface TrainingCommand {
  readonly client: TrainingsClient;
  /** A scenario, or the number or name of a training. */
  readonly argument: string | undefined;
  readonly flags: TrainingFlags;
  readonly terminal: Terminal;
}

export async function submit(command: TrainingCommand): Promise<number> {
  const { client, argument, flags, terminal } = command;
  const network = await client.call('training.list', {});
  const { words, summary } = await prepare(await scenarioFile(argument!), network, command).catch((error: unknown) => {
    throw error instanceof TrainingRefused ? new CommandRefused(`nothing was submitted:\n${error.message}`) : error;
  });
  const options = { signal: terminal.interrupted };
  const uploaded = summary && { summary: await upload(summary, command) };
  const training = await client.call('training.submit', { scenario: travellingText(words), ...uploaded }, options);
  for (const line of explainRenaming(training.name, words)) terminal.words(line);
  return flags.wait === true ? follow(training, command) : show([training], command);
}

async function prepare(
  file: string,
  { nodes, placing }: { readonly nodes: readonly NodeId[]; readonly placing?: string },
  { flags: { set = [], withAttackers = false, withoutCode = false }, terminal }: TrainingCommand,
): Promise<{ readonly words: ValueMap; readonly summary: Uint8Array | undefined }> {
  const read = await readText(file);
  if (read.kind === 'refused') throw new TrainingRefused(read.problems);
  // The file as it is written gives messages their lines.
  const written = await load(file, read.text, set).catch((error: unknown) => {
    if (!(error instanceof TrainingRefused) || !error.problems.every(concernsOnlyRuns)) throw error;
    return load(file, JSON.stringify(withoutRunKeys(wordsOf(read.text, file, set))), []);
  });
  for (const note of [...written.notes, ...unappliedKeyNotes(written, 'deployment')]) terminal.words(note);
  const words = forNodes(wordsOf(read.text, file, set), nodes, placing === undefined ? undefined : JSON.parse(placing));
  const replaced = placingKeys.filter((key) => key in written.words);
  if (replaced.length > 0) terminal.words(`The deployment takes the place of the scenario's ${replaced.join(', ')}.`);
  const loaded = await load(file, JSON.stringify(words), []);
  if (printableJson(loaded.scenario.nodes) !== printableJson(written.scenario.nodes)) {
    const counts = Object.entries(loaded.scenario.nodes).map(([role, { length }]) => counted(length, role));
    terminal.words(`The roster takes the place of the scenario's nodes: ${counts.join(', ')}.`);
  }
  const dishonest = withAttackers ? undefined : whyNotHonest(loaded);
  if (dishonest !== undefined) throw new CommandRefused(dishonest);
  for (const warning of listMisbehaviourWarnings(loaded)) terminal.words(warning);
  const code = withoutCode ? undefined : packCode(words, file);
  if (code !== undefined) {
    terminal.words(
      printable(`Every node gets ${Object.keys(code.files).join(', ')}, with the digest ${digestOfCode(code)}.`),
    );
  }
  const placed = { ...loaded, place: written.place };
  const warn = (warning: string): void => terminal.words(warning);
  const summary = await makeSummary(placed, dataFoldersOf(terminal.environment), terminal.interrupted, warn);
  return { words: { ...withResolvedDefaults(words, loaded), ...(code && { code }) }, summary };
}

async function load(file: string, text: string, overrides: readonly string[]): Promise<LoadedScenario> {
  const loaded = await loadScenario({ file, text, overrides, systems, isUnjudged: true });
  if (loaded.kind === 'refused') throw new TrainingRefused(loaded.problems);
  const problems = deploymentProblems(loaded);
  if (problems.length > 0) throw new TrainingRefused(problems);
  return loaded;
}

async function upload(bytes: Uint8Array, { client, terminal }: TrainingCommand): Promise<string> {
  const sha256 = hash('sha256', bytes);
  for (let offset = 0; offset < bytes.length; offset += filePieceBytes) {
    const content = bytes.subarray(offset, offset + filePieceBytes);
    await client.call('training.upload', { sha256, offset, content }, { signal: terminal.interrupted });
  }
  return sha256;
}

export async function list(command: TrainingCommand): Promise<number> {
  return show((await command.client.call('training.list', {})).trainings, command);
}

export async function wait(command: TrainingCommand): Promise<number> {
  return follow(await chosen(command, 'there is no training yet', (all) => all.at(-1)), command);
}

export async function stop(command: TrainingCommand): Promise<number> {
  const { client, flags } = command;
  const { number } = await chosen(command, 'no training runs', (all) =>
    all.find((training) => !hasTrainingEnded(training)),
  );
  const training = await client.call('training.stop', { number, force: flags.force === true });
  if (!hasTrainingEnded(training)) {
    command.terminal.words('It stops after the current round. If that never closes, add --force.');
  }
  return show([training], command);
}

export async function fetch(command: TrainingCommand): Promise<number> {
  const { client, flags, terminal } = command;
  const training = await chosen(command, 'no training has a model yet', (all) =>
    all.findLast(({ files }) => files.length > 0),
  );
  const { number, name, state, files } = training;
  if (files.length === 0) {
    const why = hasTrainingEnded(training)
      ? `has ${state} without a model at this node. If an aggregator or a peer has saved one, it is in models/${name} in that node's folder`
      : `is ${state}: wait for its end`;
    throw new CommandRefused(`training ${number} (${name}) ${why}`);
  }
  const folder = flags.out ?? join('models', name);
  const paths = await fetchTraining(client, training, folder, { signal: terminal.interrupted });
  for (const path of paths) terminal.result(path);
  return exitCodes.pass;
}

async function chosen(
  { client, argument }: TrainingCommand,
  whyNoDefault: string,
  byDefault: (all: readonly ListedTraining[]) => ListedTraining | undefined,
): Promise<ListedTraining> {
  const { trainings } = await client.call('training.list', {});
  const named = trainings[Number(argument) - 1] ?? trainings.find(({ name }) => name === toAsciiName(argument ?? ''));
  const training = argument === undefined ? byDefault(trainings) : named;
  if (training !== undefined) return training;
  const why = argument === undefined ? whyNoDefault : `there is no training "${argument}"`;
  throw new CommandRefused(`${why}: see orrery node training list`);
}

/** Shows each change on standard error, and the end as the result. */
async function follow({ number }: ListedTraining, command: TrainingCommand): Promise<number> {
  const { client, terminal } = command;
  let shown: readonly string[] = [];
  const ended = await waitForTraining(client, number, { signal: terminal.interrupted }, (training) => {
    const lines = linesOf(training);
    for (const line of lines) if (!shown.includes(line)) terminal.words(line);
    shown = lines;
  }).catch((error: unknown) => {
    throw terminal.interrupted.aborted ? new CommandRefused(`interrupted, but training ${number} goes on`) : error;
  });
  await show([ended], command);
  if (command.flags.json !== true) await showStatistics(ended, command);
  // A swarm that stops before its first round delivers the first weights.
  const hasModel = ended.files.length > 0 && ended.round !== 0;
  return ended.state === 'finished' || hasModel ? exitCodes.pass : exitCodes.fail;
}

async function showStatistics({ number, files }: ListedTraining, { client, terminal }: TrainingCommand): Promise<void> {
  const file = files.find(({ name }) => name === 'statistics.txt');
  if (file === undefined) return;

  const pieces: Uint8Array[] = [];
  for (let offset = 0; offset < file.bytes; offset += filePieceBytes) {
    const request = { number, file: file.name, offset };
    pieces.push((await client.call('training.read', request, { signal: terminal.interrupted })).content);
  }
  for (const line of Buffer.concat(pieces).toString().trimEnd().split('\n')) terminal.result(printable(line));
}

/** Undefined if the training has no metrics.json that this node can give, as before it has fetched the files. */
async function readResult(
  { number, files }: ListedTraining,
  { client, terminal }: TrainingCommand,
): Promise<TrainingResult | undefined> {
  const file = files.find(({ name, bytes }) => name === 'metrics.json' && bytes <= filePieceBytes);
  if (file === undefined) return undefined;
  try {
    const request = { number, file: file.name, offset: 0 };
    const { content } = await client.call('training.read', request, { signal: terminal.interrupted });
    const document: unknown = JSON.parse(Buffer.from(content).toString());
    return isTrainingResult(document) ? document : undefined;
  } catch (error) {
    if (terminal.interrupted.aborted) throw error;
    terminal.words(printable(`The result of training ${number} cannot be read here now: ${(error as Error).message}`));
    return undefined;
  }
}

/** Each result takes a request, so a list has those of its last trainings only. */
const shownResultsMax = 20;

async function show(trainings: readonly ListedTraining[], command: TrainingCommand): Promise<number> {
  const { flags, terminal } = command;
  const nameWidth = Math.max(...trainings.map(({ name }) => name.length));
  for (const [place, training] of trainings.entries()) {
    const result = trainings.length - place <= shownResultsMax ? await readResult(training, command) : undefined;
    const resultLines = result === undefined ? [] : listResultLines(result).map((line) => `   ${line}`);
    const lines =
      flags.json === true
        ? [printableJson({ ...training, ...(result && { result }) })]
        : [...linesOf(training, nameWidth), ...resultLines];
    for (const line of lines) terminal.result(line);
  }
  return exitCodes.pass;
}

function linesOf(training: ListedTraining, nameWidth = 0): string[] {
  const { number, name, state, round, reason, waitsFor, waiting = [], declined } = training;
  const facts: string[] = [reason === null ? state : `${state}: ${reason}`];
  if (round !== null) facts.push(`round ${round}`);
  const missing = state === 'preparing' ? 'waits for' : 'hears nothing from';
  if (waitsFor.length > 0) facts.push(`${missing} ${waitsFor.join(', ')}`);
  const declines = declined.map((decline) => `   ${decline.node} declined: ${decline.reason}`);
  const waits = waiting.map((sentence) => `   ${sentence}`);
  return [`${number}  ${name.padEnd(nameWidth)}  ${facts.join(', ')}`, ...waits, ...declines].map(printable);
}
