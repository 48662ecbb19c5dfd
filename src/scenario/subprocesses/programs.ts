/**
 * Opens the program that a section of a scenario names, and decides whether its command may be started.
 *
 * The program's first reply becomes one of the scenario's data files, with the digests of the program's own files. It
 * thereby enters the run's id and reaches the section's `prepare`; and every holder of the files finds the program by
 * `programOf`.
 *
 * A command in a run folder is untrusted until the user says otherwise: such a run is served by its kept answers.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, relative, resolve, sep } from 'node:path';
import { SectionRefused, type ProgramDefinition } from '../../authoring/protocols/define.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import { allocateBlob, copyBytes } from '../../kernel/storage/shared-bytes.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import {
  furtherProgramFile,
  headLine,
  isProgramFile,
  programFileName,
  type ProgramReply,
  type ProgramRequest,
} from '../../kernel/user-code/programs.ts';
import { createAbort, findAbort, RunAborted } from '../../kernel/verdicts/aborts.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { isMasking, maskText } from '../../platform/masking.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { AnswersInFolder, answersFolder, openingKey } from '../../platform/subprocesses/kept-answers.ts';
import { isCommand } from '../../platform/subprocesses/program-environment.ts';
import { linesOf } from '../../platform/subprocesses/program-output.ts';
import { ProgramPool, stopIdlePrograms, type ProgramSites } from '../../platform/subprocesses/program-pool.ts';
import { commandWords, launchAt } from '../../platform/subprocesses/site-command.ts';
import { isWindows, wslRemedy } from '../../platform/user-shell.ts';
import { digestOfFile } from '../prepare.ts';
import type { KeyPath, Problem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { isOwnRun } from './own-runs.ts';
import { digestOfSites, programSitesOf, type DeployedAs } from './program-sites.ts';

type Files = ReadonlyMap<string, Uint8Array>;
type NamedProgram = ProgramDefinition & { readonly section: string };

export interface Program {
  readonly definition: ProgramDefinition;
  /** Its processes, or why none may be started, as a sentence. */
  readonly pool: ProgramPool | string;
  /** A digest of the command, the program's files and its first reply; empty if no answer is kept. */
  readonly digest: string;
  readonly opening?: { readonly reply: ProgramReply; readonly output: string };
  /** The answers of the stored run that is repeated. */
  readonly stored?: AnswersInFolder;
  /** The scenario that named it, of which a run may be a variant. */
  readonly openedFor?: ResolvedScenario;
  /** Whether that run may come from someone else. */
  readonly isForeign?: boolean;
  /** See `OpenOptions`. */
  readonly isHunt?: boolean;
  /** Set for the program of a submitted scenario. A task for it has this name under the key `programName` of its model. */
  readonly name?: string;
  /** The other programs of the run. */
  readonly further?: readonly Program[];
}

export interface OpenOptions extends DeployedAs {
  /**
   * The user asked for a new run of this very file: the command is started even from a run folder, and no answer is
   * read.
   */
  readonly fresh?: boolean;
  /**
   * Set where many runs are made, as by a hunt, a study or shrinking. They must change no file of the user's, and end at
   * any trouble of the machine.
   */
  readonly isHunt?: boolean;
  readonly signal?: AbortSignal;
}

/** A program gave no first reply. */
class StartFailed extends Error {
  static override readonly name = 'StartFailed';
  override readonly name = 'StartFailed';
  readonly output: readonly string[];

  constructor(message: string, output: readonly string[]) {
    super(message);
    this.output = output;
  }
}

export const trustVariable = 'ORRERY_TRUST_RUN';
const opened = new WeakMap<Uint8Array, Program>();

/** Whether a file is the scenario of a run folder. */
export const isStoredScenario = (file: string): boolean => basename(file) === 'scenario.resolved.yaml';

/** The program that a scenario names. It has one at most. */
export function namedProgram({ sections }: ResolvedScenario, registry: Registry): NamedProgram | undefined {
  for (const [section, words] of Object.entries(sections)) {
    const definition = registry.sections.get(section)?.program?.(words);
    if (definition !== undefined) return { ...definition, section };
  }
  return undefined;
}

/** The program that was opened when these data files were read. */
export function programOf(files: Files): Program | undefined {
  const [first, ...further] = [...files].flatMap(([name, bytes]) => (isProgramFile(name) && opened.get(bytes)) || []);
  return further.length === 0 ? first : { ...first!, further };
}

/** The key under which a run folder has the first reply of the program with this name. */
export const openingKeyOf = (name: string | undefined): string =>
  name === undefined ? openingKey : `${openingKey}-${name}`;

/** The name of a submitted scenario's program; undefined if it has none, or that of the network's own scenario. */
export function nameFurtherProgram(
  submitted: ResolvedScenario,
  network: ResolvedScenario,
  registry: Registry,
): string | undefined {
  const key = programKey(submitted, registry);
  if (key === '' || key === programKey(network, registry)) return undefined;
  // A stored run names another folder than its scenario did.
  const { programFolder: _, ...anywhere } = submitted;
  return toHex(sha256Node(Buffer.from(programKey(anywhere, registry)))).slice(0, 16);
}

/** The scenarios that a simulated network submits with programs of their own, by the names of those. */
export function listFurtherPrograms(network: ResolvedScenario, registry: Registry): Map<string, ResolvedScenario> {
  const all = registry.stewardship?.simulation?.queue?.resolveSubmissions(network, registry) ?? [];
  const named = all.map((submitted) => [nameFurtherProgram(submitted, network, registry), submitted] as const);
  return new Map(named.flatMap(([name, submitted]) => (name === undefined ? [] : [[name, submitted]])));
}

/** The processes of a repeatable program that may be started; undefined for any other. */
export function repeatablePoolOf(files: Files): ProgramPool | undefined {
  const { definition, pool } = programOf(files) ?? {};
  return definition?.isRepeatable === true && typeof pool === 'object' ? pool : undefined;
}

/** Warnings about the first reply of the program that was opened with these files. */
export function warningsOfProgram(files: Files): readonly string[] {
  const program = programOf(files);
  const advice = program?.opening && program.definition.advise?.(program.opening.reply.head);
  return (advice ?? []).map((sentence) => printable(`warning: ${sentence}`));
}

/** Why variants of a stored run cannot be made: they need answers that its folder does not have. */
export function refusalOfVariants(files: Files): string | undefined {
  const program = programOf(files);
  return typeof program?.pool === 'string'
    ? `variants of this run need its ${program.definition.key}. ${program.pool}`
    : undefined;
}

/** What the first reply of a scenario's program depends on, for callers that read equal data files once. */
export function programKey(scenario: ResolvedScenario, registry: Registry): string {
  const named = namedProgram(scenario, registry);
  if (named === undefined) return '';

  const { seedKeys = {} } = registry.sections.get(named.section)!;
  const options = Object.entries(scenario.sections[named.section]!).filter(([key]) => !Object.hasOwn(seedKeys, key));
  return JSON.stringify([scenario.programFolder, named.sites && countsOf(scenario), options]);
}

const countsOf = ({ nodes }: ResolvedScenario): Record<string, number> =>
  Object.fromEntries(Object.entries(nodes).map(([role, indices]) => [role, indices.length]));

const folderOf = ({ programFolder = '.' }: ResolvedScenario, file: string): string =>
  resolve(dirname(file), programFolder);

/** A sentence to append: a run names its program's folder by a relative path, which a move makes wrong. */
const adviseOnMove = (key: string): string =>
  `. If the run was moved, set programFolder in its scenario.resolved.yaml to the folder of the ${key}`;

/**
 * The SHA-256 of each file of the program that was opened with these data files, by its path from the program's folder.
 */
export function programFilesOf(files: Files): Record<string, string> {
  const digests = Object.entries(programOf(files)?.opening?.reply.head['files'] ?? {});
  return Object.fromEntries(digests.map(([path, digest]) => [path, String(digest)]));
}

/** Whether one of those files is here, with other content. */
export function hasProgramChanged(
  scenario: ResolvedScenario,
  file: string,
  before: Readonly<Record<string, string>>,
): boolean {
  const now = digestsOf(Object.keys(before), folderOf(scenario, file));
  return Object.entries(now).some(([path, digest]) => before[path] !== digest);
}

/** The program for a deployed node or a process of a live run, where it was opened elsewhere. */
export function programOfNodes(
  scenario: ResolvedScenario,
  registry: Registry,
  file: string,
  deployed: DeployedAs = {},
): Program | undefined {
  const definition = namedProgram(scenario, registry);
  if (definition === undefined) return undefined;
  const folder = folderOf(scenario, file);
  // The folder of simulated sites is the coordinator's choice, so a deployed node starts no program there.
  const hasNoSite = deployed.node !== undefined && deployed.site === undefined;
  const sites = hasNoSite ? undefined : programSitesOf(definition, scenario, folder, deployed);
  return { definition, digest: '', pool: new ProgramPool({ ...definition, folder, sites, isLive: true }) };
}

const packedTimeoutMs = 7_200_000;

/** For a live node whose scenario names no program: one that runs only the packed programs of its tasks, if they bring any. */
export function programOfTasks(tasks: Iterable<TaskDefinition>): Program | undefined {
  if (![...tasks].some(({ bringsPrograms }) => bringsPrograms === true)) return undefined;
  const definition = {
    key: 'program',
    command: '',
    isPacked: true,
    processes: 1,
    timeoutMs: packedTimeoutMs,
    opening: () => undefined,
  };
  return { definition, digest: '', pool: new ProgramPool({ ...definition, folder: '.', isLive: true }) };
}

/** Adds the first reply of the scenario's program to `files`, or says what is wrong. Throws `RunAborted`. */
export async function openProgram(
  scenario: ResolvedScenario,
  registry: Registry,
  file: string,
  files: Map<string, Uint8Array>,
  { fresh = false, isHunt = false, signal, ...deployed }: OpenOptions,
  name?: string,
): Promise<({ readonly path: KeyPath } & Pick<Problem, 'message' | 'output'>) | undefined> {
  const definition = namedProgram(scenario, registry);
  if (definition === undefined) return undefined;
  const folder = folderOf(scenario, file);
  const secrets = isMasking() ? await import('../programs/learn-secrets.ts') : undefined;
  secrets?.learnFromEnvironment([folder, resolve(folder, definition.pythonProject ?? '.')]);
  try {
    const isStored = !fresh && isStoredScenario(file);
    const findSites = (): ProgramSites | undefined => programSitesOf(definition, scenario, folder, deployed);
    const parts = isStored
      ? fromRunFolder({ ...definition, isHunt, openingKey: openingKeyOf(name) }, folder, file, findSites)
      : await started(
          { ...definition, isHunt, isLive: deployed.node !== undefined },
          folder,
          definition.opening({ files, gunzip: gunzipData, counts: countsOf(scenario) }),
          findSites(),
          signal,
        );
    const { body } = parts.opening.reply;
    const head: ProgramReply['head'] = {
      ...parts.opening.reply.head,
      ...(name !== undefined && { programName: name }),
    };
    secrets?.learnFromSettings(head['config']);
    const line = headLine(head);
    const bytes = allocateBlob(line.length + body.length);
    bytes.set(line);
    if (body.length > 0) copyBytes(bytes.subarray(line.length), body);
    // The first weights stay in memory once.
    const opening = { ...parts.opening, reply: { head, body: bytes.subarray(line.length) } };
    const digest = digestOfFile(bytes, sha256Node);
    opened.set(bytes, {
      ...parts,
      opening,
      definition,
      isHunt,
      openedFor: scenario,
      digest,
      ...(name !== undefined && { name }),
    });
    files.set(name === undefined ? programFileName : furtherProgramFile(name), bytes);
    return undefined;
  } catch (error) {
    if (error instanceof StartFailed) {
      const advice = isStoredScenario(file) ? adviseOnMove(definition.key) : '';
      return {
        path: [definition.section, definition.key],
        message: maskText(error.message) + advice,
        output: error.output.map(maskText),
      };
    }
    if (!(error instanceof SectionRefused || error instanceof FolderRefused) || findAbort(error) !== undefined) {
      throw error;
    }
    return {
      path: [definition.section, ...(error instanceof SectionRefused ? error.path : [definition.key])],
      message: error.message,
    };
  }
}

/** Starts a program for one request, and gives the head of its reply or what is wrong. Throws `RunAborted`. */
export async function askOnce(
  definition: ProgramDefinition,
  folder: string,
  request: ProgramRequest,
): Promise<Pick<ProgramReply, 'head'> | Pick<Problem, 'message' | 'output'>> {
  if (isMasking()) (await import('../programs/learn-secrets.ts')).learnFromEnvironment([folder]);
  try {
    // It is not known yet whether a hunt will follow, so the user's files are protected as in one.
    return (await started({ ...definition, isLive: false, isHunt: true }, folder, request, undefined)).opening.reply;
  } catch (error) {
    if (!(error instanceof StartFailed)) throw error;
    return { message: maskText(error.message), output: error.output.map(maskText) };
  } finally {
    await stopIdlePrograms();
  }
}

type Parts = Pick<Program, 'pool' | 'stored' | 'isForeign'> & Required<Pick<Program, 'opening'>>;

const noReply: ProgramReply = { head: {}, body: new Uint8Array(0) };

/** Why this operating system cannot start the program; undefined if nothing is known against it. */
function describeMissingShell(
  { key, command }: ProgramDefinition,
  folder: string,
  sites: ProgramSites | undefined,
): string | undefined {
  if (!isWindows()) return undefined;
  const siteCommands = [...(sites?.byNode.values() ?? [])].map((site) => launchAt(site, command, folder).command);
  // Flower's commands begin with `exec`, and at a site the program's own files are found through a variable.
  const needsPosix = command.startsWith('exec ') || siteCommands.some((atSite) => atSite !== command);
  return needsPosix ? `this ${key} is started by a POSIX shell, which Windows lacks: ${wslRemedy}` : undefined;
}

async function started(
  definition: ProgramDefinition & { readonly isLive: boolean; readonly isHunt: boolean },
  folder: string,
  request: ProgramRequest | undefined,
  sites: ProgramSites | undefined,
  signal?: AbortSignal,
): Promise<Parts> {
  const { key, command, timeoutMs } = definition;
  const missingShell = describeMissingShell(definition, folder, sites);
  if (missingShell !== undefined) throw new StartFailed(missingShell, []);

  const pool = new ProgramPool({ ...definition, folder, sites });
  if (pool.python !== undefined && !isCommand(pool.python)) {
    const remedy = "install Python, activate the project's environment, or name its Python in ORRERY_PYTHON";
    throw new StartFailed(`there is no Python "${pool.python}": ${remedy}`, []);
  }

  const siteFields = sites && { sites: digestOfSites(sites) };
  let output = '';
  const answer =
    request === undefined
      ? noReply
      : await pool.call(() => request, {
          timeoutMs,
          signal,
          log: (text) => (output = (output + text).slice(-65_536)),
        });
  if ('fault' in answer) {
    await stopIdlePrograms();
    const lines = linesOf(output).slice(-12);
    const isSilent = answer.fault.startsWith('ended with code 0') && definition.pythonProject === undefined;
    const advice = isSilent
      ? `. A ${key} must keep running and answer requests: docs/learning/trainers.md shows how`
      : '';
    const title = pool.python === undefined ? `"${command}"` : `Python (${pool.python})`;
    if (answer.abort !== undefined) {
      throw new RunAborted(createAbort(answer.abort, `${title} ${answer.fault}`));
    }
    throw new StartFailed(`${title} ${answer.fault}${advice}`, lines.length > 1 ? lines : []);
  }

  const refusal = definition.refuse?.(answer.head);
  if (refusal !== undefined) {
    await stopIdlePrograms();
    throw new StartFailed(printable(refusal.message), linesOf(refusal.lines.join('\n')).slice(-24));
  }

  const { files: named } = answer.head;
  const words = Array.from(command.matchAll(commandWords), (match) => match[1] ?? match[2] ?? match[3]!);
  // Files behind a redirection are written, not read.
  const read = words.filter((word) => !command.includes(`>${word}`) && !command.includes(`> ${word}`));
  const digests = digestsOf(
    [...read, ...(Array.isArray(named) ? named.filter((name) => typeof name === 'string') : [])],
    folder,
  );
  const head = { ...answer.head, command, files: digests, ...siteFields };
  return { pool, opening: { reply: { head, body: answer.body }, output } };
}

function fromRunFolder(
  definition: ProgramDefinition & { readonly isHunt: boolean; readonly openingKey: string },
  folder: string,
  file: string,
  findSites: () => ProgramSites | undefined,
): Parts {
  const { key, command } = definition;
  const stored = new AnswersInFolder(dirname(file));
  const reply = stored.get(definition.openingKey);
  if (reply === undefined || 'fault' in reply) {
    throw new SectionRefused(
      `${answersFolder}/${definition.openingKey} is missing in the run folder, so the run cannot be repeated`,
      [key],
    );
  }
  const isOwn = definition.isRepeatable === true && isOwnRun(file, folder);
  const parts = { stored, opening: { reply, output: '' }, isForeign: !isOwn };
  const before = Object.entries(reply.head['files'] ?? {});
  const advice = before.every(([name]) => existsSync(resolve(folder, name))) ? '' : adviseOnMove(key);
  if (process.env[trustVariable] !== '1' && !isOwn) {
    const allowed = printable(`${trustVariable}=1 allows "${command}" in ${folder}`);
    return { ...parts, pool: `The command of a run folder is not started without permission: ${allowed}${advice}` };
  }
  const now = digestsOf(
    before.map(([name]) => name),
    folder,
  );
  const changed = before.find(([name, digest]) => now[name] !== digest)?.[0];
  if (changed === undefined) {
    const sites = findSites();
    return {
      ...parts,
      pool: describeMissingShell(definition, folder, sites) ?? new ProgramPool({ ...definition, folder, sites }),
    };
  }
  const refusal = `${resolve(folder, changed)} has changed or gone since the run, so the ${key} is not started`;
  return { ...parts, pool: printable(refusal) + advice };
}

/**
 * SHA-256 by path, of the names that are files. Interpreters differ between machines: absolute and hidden paths are
 * left out.
 */
function digestsOf(names: readonly string[], folder: string): Record<string, string> {
  const paths = names.slice(0, limits.storedRoleFilesMax).flatMap((name) => {
    const path = relative(folder, resolve(folder, name)).split(sep).join('/');
    return /(?:^|\/)\.[^.]/u.test(path) || (name.startsWith('/') && path.startsWith('..')) ? [] : [path];
  });
  return Object.fromEntries(
    paths.toSorted().flatMap((path) => {
      try {
        const stats = statSync(resolve(folder, path));
        const isRead = stats.isFile() && stats.size <= limits.blobBytesMax;
        return isRead ? [[path, toHex(sha256Node(readFileSync(resolve(folder, path))))]] : [];
      } catch {
        return []; // Most words of a command are no files.
      }
    }),
  );
}
