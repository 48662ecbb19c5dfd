/**
 * Turns scenario files and seeds into a hunt plan that this machine or others can execute.
 *
 * Each scenario is resolved once, with the first seed, so that its errors are reported before anything runs. Only
 * baseline runs are made here.
 */
import { dirname, resolve } from 'node:path';
import type { ProjectKind, SystemDefinition } from '../../authoring/actors/system.ts';
import type { Finding } from '../../judge/verdict.ts';
import { assert } from '../../kernel/assert.ts';
import { encode, type ValueMap } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { findLearner, isDecided } from '../../run/baseline.ts';
import { findLawLearner } from '../../run/law-learner.ts';
import { chaosKindsDefault } from '../../scenario/chaos/words.ts';
import { listDateOverrides } from '../../scenario/consent-date.ts';
import { readDataFiles } from '../../scenario/data/data-files.ts';
import { findAnyAttack } from '../../scenario/faults/attack-ladder.ts';
import { faultKind } from '../../scenario/faults/fault-kinds.ts';
import { codeId } from '../../scenario/identity.ts';
import { loadScenario, readScenarioText, type Loaded, type LoadRequest } from '../../scenario/load.ts';
import { problemText, type Problem } from '../../scenario/problems.ts';
import type { Registry } from '../../scenario/registry.ts';
import { openScenario } from '../../scenario/resolve.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { refuseForeignCode } from '../../scenario/roles/foreign-code.ts';
import { roleFileDigest } from '../../scenario/roles/role-files.ts';
import type { WorstCase } from '../../scenario/rule-search.ts';
import { foreignCommand } from '../../scenario/subprocesses/foreign-command.ts';
import { overridesOf } from '../../scenario/switches.ts';
import { findProjectSystem, withDefaults, withProjectDefaults } from '../../scenario/text/overrides.ts';
import { nodeAt, plainValue, withoutKey, type SourceNode } from '../../scenario/text/source.ts';
import { wordsWithoutPaths, youngerKey } from '../../scenario/top-level-keys.ts';
import { listKnownFailures } from '../results/known-failures.ts';
import { hasUnknownInputs } from '../results/unknown-inputs.ts';
import type { SearchSubject } from '../search/types.ts';
import { plainChange } from '../study/settings.ts';
import type { BaselineOptions } from './baseline.ts';
import type { HuntPlan, HuntRoleFile, HuntScenario } from './work.ts';

export interface HuntRequest extends Pick<LoadRequest, 'refuseModule' | 'variables'> {
  /** Whether the text and overrides came from another machine, through a queue. */
  readonly isForeign?: boolean;
  /** Scenario files, as the user wrote them. */
  readonly files: readonly string[];
  /** Values of the `--set` flags. */
  readonly overrides: readonly string[];
  /** The seeds in their order; at least one. */
  readonly seeds: readonly number[];
  readonly systems: readonly SystemDefinition[];
  /** The folder of data files; undefined when none is set. */
  readonly dataFolder: string | undefined;
  /** The wall time after which a run counts as hung. */
  readonly runSeconds?: number;
  /** Whether `runSeconds` is only a default, which a slow baseline run raises. */
  readonly fitsRunSeconds?: boolean;
  /** Present if scenarios with a learner begin with their baseline run. */
  readonly baseline?: Omit<BaselineOptions, 'secondsMax'>;
}

export type PlannedHunt =
  | {
      readonly kind: 'planned';
      readonly plan: HuntPlan;
      readonly planned: readonly Planned[];
      readonly notes: readonly string[];
    }
  /** One sentence per problem, with its location. */
  | { readonly kind: 'refused'; readonly messages: readonly string[] };

export interface Planned {
  readonly kind: 'planned';
  readonly scenario: HuntScenario;
  /** The scenario as this process has loaded it, and as it resolves with the first seed. */
  readonly subject: SearchSubject & { readonly scenario: ResolvedScenario };
  /**
   * The scenario's values from which finds and corpora get their names. They contain nothing that a baseline run has
   * added.
   */
  readonly keyedRoot?: SourceNode;
  /** The values that the user has written, in the file or in flags. */
  readonly writtenRoot: SourceNode;
  /** The first finding of a baseline run that failed. */
  readonly baselineFinding?: Finding;
  /** Present for a scenario with `as: any`. */
  readonly worstCase?: HuntedWorstCase;
  readonly notes: readonly string[];
}

/** The worst case of a scenario's rule, and what the hunt does with it. */
export interface HuntedWorstCase {
  /** The worst case, or a text that says why the rule was not searched. */
  readonly found: WorstCase | string;
  /**
   * Whether the hunt's attackers exploit the flaw that the search found, or why not. It is `none` if the search found
   * no flaw.
   */
  readonly played: 'found' | 'notUsable' | 'none';
}

type Refused = { readonly kind: 'refused'; readonly problems: readonly Problem[] };
type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

/** Plans a hunt. */
export async function planHunt(request: HuntRequest): Promise<PlannedHunt> {
  const messages: string[] = [];
  const unlearned: Planned[] = [];
  const runs = request.files.length * request.seeds.length;
  if (runs > limits.huntRunsMax) messages.push(`this hunt has ${runs} runs; the limit is ${limits.huntRunsMax}`);
  for (const file of request.files) {
    const result = await planScenario(file, request, undefined, { runSeconds: fitRunSeconds(request) });
    if (result.kind === 'refused') messages.push(...result.problems.map(problemText));
    else unlearned.push(result);
  }
  const scenarios = unlearned.map(({ scenario }) => scenario);
  for (const [index, { digest, file }] of scenarios.entries()) {
    const firstIndex = scenarios.findIndex((other) => other.digest === digest);
    if (firstIndex < index) {
      messages.push(`${file} and ${scenarios[firstIndex]!.file} are the same scenario, whose seeds would run twice`);
    }
  }
  if (messages.length > 0) return { kind: 'refused', messages };

  const planned: Planned[] = [];
  for (const firstPlan of unlearned) planned.push(await searchAndLearn(firstPlan, request));
  return {
    kind: 'planned',
    plan: { code: codeId(), scenarios: planned.map(({ scenario }) => scenario), seeds: request.seeds },
    planned,
    notes: [...new Set(planned.flatMap(({ notes }) => notes))],
  };
}

/**
 * How much slower than the baseline a run may be. It may be computed twice, in a new process, and beside other jobs.
 */
const slowdownMax = 6;
/** The limit before a baseline is measured. It gives one call the ten minutes that the call has in `orrery run`. */
const unmeasuredRunSeconds = 800;
const baselineSecondsMax = 6 * 3_600;

/**
 * The time limit of runs whose baseline run took `wallSeconds`. The limit is part of the runs' keys, so it grows only
 * by doubling.
 */
export function fitRunSeconds(
  { runSeconds, fitsRunSeconds }: Pick<HuntRequest, 'runSeconds' | 'fitsRunSeconds'>,
  wallSeconds?: number,
): number | undefined {
  if (runSeconds === undefined || fitsRunSeconds !== true) return runSeconds;
  if (wallSeconds === undefined) return unmeasuredRunSeconds;

  let seconds = runSeconds;
  while (seconds < slowdownMax * wallSeconds) seconds *= 2;
  return seconds;
}

const findBaselineSecondsMax = ({ fitsRunSeconds, runSeconds }: HuntRequest): number =>
  (fitsRunSeconds === true ? undefined : runSeconds) ?? baselineSecondsMax;

/** Searches the worst case of a scenario with `as: any`, and plans it again with the forgery that was found. */
async function searchAndLearn(first: Planned, request: HuntRequest): Promise<Planned> {
  const { root, scenario, registry, files } = first.subject;
  const { file, name, text } = first.scenario;
  const entry = findAnyAttack(root, scenario, registry);
  if (entry === undefined || request.baseline === undefined) return learnScenario(first, request);

  request.baseline.tell(`Searching the worst case of the rule of ${name}.`);
  const { searchBeforeHunt } = await import('./worst-case.ts');
  const options = { signal: request.baseline.signal, secondsMax: findBaselineSecondsMax(request) };
  const found = await searchBeforeHunt(first, entry.attack, options);
  const learnUnplayed = async (played: HuntedWorstCase['played']): Promise<Planned> => ({
    ...(await learnScenario(first, request)),
    worstCase: { found, played },
  });
  const planPath = [...entry.path, 'plan'];
  const plan = typeof found === 'string' || nodeAt(root, planPath) !== undefined ? undefined : found.aimedPlan;
  if (plan === undefined) return learnUnplayed('none');

  const playing = { ...request, overrides: [...request.overrides, `${planPath.join('.')}=${JSON.stringify(plan)}`] };
  const replanned = await planScenario(file, playing, text, { runSeconds: fitRunSeconds(request), files });
  // The key `plan` is refused if `as: any` does not include the attack `worst-case`.
  if (replanned.kind === 'refused') return learnUnplayed('notUsable');
  const learned = await learnScenario({ ...first, subject: replanned.subject, scenario: replanned.scenario }, playing);
  return {
    ...learned,
    scenario: { ...learned.scenario, givenOverrides: request.overrides },
    worstCase: { found, played: 'found' },
  };
}

/** Plans a scenario again with what its baseline run shows, if it has a learner. */
async function learnScenario(first: Planned, request: HuntRequest): Promise<Planned> {
  const { scenario, registry, files } = first.subject;
  const { file } = first.scenario;
  const learner = findLearner(scenario, registry) ?? findLawLearner(scenario, registry);
  if (learner === undefined || request.baseline === undefined) return first;

  // Print the assumptions first, since the baseline run may take long.
  for (const note of first.notes) request.baseline.tell(note);
  const isWritten = (path: string): boolean => isDecided(first.writtenRoot, path);
  const plan = async (learned: readonly string[], wallSeconds?: number): Promise<Planned> => {
    const runSeconds = fitRunSeconds(request, wallSeconds);
    const replanned = await planScenario(file, request, first.scenario.text, { learned, runSeconds, files });
    assert(replanned.kind === 'planned', () =>
      'problems' in replanned ? replanned.problems.map(problemText).join('; ') : '',
    );
    return {
      ...first,
      notes: [],
      subject: replanned.subject,
      scenario: { ...replanned.scenario, givenOverrides: request.overrides },
    };
  };

  const { planFromBaseline } = await import('./baseline.ts');
  const secondsMax = findBaselineSecondsMax(request);
  return planFromBaseline({ learner, isWritten, plan }, { ...request.baseline, secondsMax });
}

/** What a baseline run changes in a plan, and the data files that were read for that run. */
interface Fitting {
  readonly runSeconds?: number | undefined;
  readonly learned?: readonly string[];
  readonly files?: SearchSubject['files'];
}

/** Plans one scenario; `text` replaces the file's content if the scenario came from another machine. */
export async function planScenario(
  file: string,
  request: Omit<HuntRequest, 'files'>,
  text?: string,
  { runSeconds = request.runSeconds, learned = [], files }: Fitting = {},
): Promise<Planned | Refused> {
  const { systems, dataFolder, seeds, refuseModule, variables, isForeign = false } = request;
  const changes = [plainChange('seed', seeds[0]!, { file })];
  const read = text === undefined ? await readScenarioText(file) : { kind: 'read' as const, text };
  if (read.kind === 'refused') return read;
  const written = openScenario(read.text, file, request.overrides);
  if (written.kind === 'refused') return written;
  const kind = findProjectSystem(written.root, systems)?.projectKind;
  const assumed = addLearned(assumeForProject(written.root, kind, runSeconds, callShare), learned);
  const loaded = await loadScenario({
    file,
    text: read.text,
    overrides: [...request.overrides, ...assumed],
    changes,
    systems,
    refuseModule,
    variables,
    ...refuseForeignCode(file),
  });
  if (loaded.kind === 'refused') return loaded;
  // The processes that make the runs read no environment variables, so the switches become overrides.
  const overrides = [...request.overrides, ...assumed, ...overridesOf(loaded.switched)];
  const { scenario, registry, place } = loaded;
  const problem = findUnhuntable(loaded);
  if (problem !== undefined) return { kind: 'refused', problems: [problem] };
  const foreign = isForeign ? await foreignCommand(loaded, { file, systems }) : undefined;
  if (foreign !== undefined) return { kind: 'refused', problems: [{ ...place([]), message: foreign }] };
  const givenData = files && { kind: 'read' as const, files, notes: [] };
  const data = givenData ?? (await readDataFiles(scenario, registry, place, dataFolder, { isHunt: true, isForeign }));
  if (data.kind === 'refused') return data;
  // They may also begin on another day.
  overrides.push(...listDateOverrides(scenario, registry, data.files));
  // Those processes do not read a project's files either, so what the project states is written into the text.
  const projectKeys = {
    name: scenario.name,
    nodes: loaded.words['nodes']!,
    ...listGuessed(loaded.words, openScenario(read.text, file, overrides), kind),
  };
  const wholeText = kind ? addWords(read.text, file, projectKeys) : read.text;
  const opened = openScenario(wholeText, file, overrides);
  if (opened.kind === 'refused') return opened;
  const root = withProjectDefaults(opened.root, registry);
  const keyedAssumed = assumeForProject(written.root, kind, request.runSeconds, keyedCallShare);
  const keyedOverrides = overrides.toSpliced(request.overrides.length, assumed.length, ...keyedAssumed);
  const keyed = kind && openScenario(wholeText, file, keyedOverrides);
  const keyedRoot = keyed?.kind === 'opened' ? withProjectDefaults(keyed.root, registry) : root;
  const digests = Object.fromEntries([...data.files].map(([name, bytes]) => [name, toHex(sha256Node(bytes))]));
  const roleFiles = roleFilesOf(scenario, file);
  const rolePaths = roleFiles.map(({ path }) => path);
  const knownFailures = listKnownFailures(loaded);
  return {
    kind: 'planned',
    scenario: {
      name: scenario.name,
      file,
      text: wholeText,
      overrides,
      roleFiles,
      digest: digestOf(toKeyed(root, registry), registry, roleFiles, digests),
      data: digests,
      faultKinds: kindsOf(loaded),
      namesSeed: nodeAt(opened.root, ['seed']) !== undefined,
      ...(kind && { isProject: true }),
      ...(hasUnknownInputs(rolePaths, Object.keys(digests)) && { hasUnknownInputs: true }),
      ...(knownFailures.length > 0 && { knownFailures }),
    },
    keyedRoot: toKeyed(keyedRoot, registry),
    writtenRoot: written.root,
    subject: { root, registry, files: data.files, scenario },
    notes: [...loaded.notes, ...data.notes],
  };
}

/**
 * The values under which a hunt stores its results. The list of known failures is left out, because it changes no run.
 */
function toKeyed(root: SourceNode, registry: Registry): SourceNode {
  return withoutKey(root, youngerKey('knownFailures', registry));
}

function findUnhuntable({ scenario: { world, recording }, place }: LoadedScenario): Problem | undefined {
  if (world !== 'sim') {
    return { ...place(['world']), message: `a hunt runs in the world "sim", not in "${world}": add --set world=sim` };
  }
  if (recording === undefined) return undefined;
  return { ...place(['recording']), message: 'a re-created live run has no other seeds, so it cannot be hunted' };
}

/** A learned key of `chaos` makes `chaos=true` needless. */
function addLearned(assumed: readonly string[], learned: readonly string[]): string[] {
  const setsChaos = learned.some((override) => /^chaos[.=]/u.test(override));
  return [...assumed.filter((override) => !setsChaos || override !== 'chaos=true'), ...learned];
}

/** The share of a run's time that one call of a project may take. */
const callShare = 3 / 4;
/** The share that the keys of stored finds and corpora contain. */
const keyedCallShare = 1 / 4;

/**
 * The overrides that a hunt assumes for a project whose scenario lacks them: faults, and a time limit that reports an
 * endless loop before the run counts as hung. As overrides, they appear in each printed command.
 */
function assumeForProject(
  root: SourceNode,
  kind: ProjectKind | undefined,
  runSeconds: number | undefined,
  share: number,
): string[] {
  if (kind === undefined) return [];
  const { section } = kind;
  const assumed = nodeAt(root, ['chaos']) === undefined ? ['chaos=true'] : [];
  if (runSeconds === undefined || nodeAt(root, [section, 'timeout']) !== undefined) return assumed;
  return [...assumed, `${section}.timeout=${Math.ceil(runSeconds * share)}s`];
}

/** The keys of a project's section that were guessed, because neither the file nor a flag sets them. */
function listGuessed(
  words: ValueMap,
  written: ReturnType<typeof openScenario>,
  kind: ProjectKind | undefined,
): ValueMap {
  if (kind === undefined || written.kind === 'refused') return {};
  const entries = Object.entries(words[kind.section] ?? {});
  return { [kind.section]: Object.fromEntries(entries.filter(([key]) => !nodeAt(written.root, [kind.section, key]))) };
}

/** The text of a valid scenario with further keys. */
function addWords(text: string, file: string, words: ValueMap): string {
  const opened = openScenario(text, file);
  assert(opened.kind === 'opened', 'a scenario that was opened before opens again');
  return JSON.stringify(plainValue(withDefaults(opened.root, words)));
}

function roleFilesOf({ roles }: ResolvedScenario, file: string): HuntRoleFile[] {
  return Object.entries(roles).map(([name, written]) => {
    const path = resolve(dirname(file), written);
    return { name, path, written, digest: toHex(roleFileDigest(path)) };
  });
}

/** The scenario part of the runs' keys. It ignores the file's comments, spaces and own seed. */
function digestOf(
  root: SourceNode,
  registry: Registry,
  roleFiles: readonly HuntRoleFile[],
  data: HuntScenario['data'],
): string {
  const { seed: _, ...words } = wordsWithoutPaths(plainValue(root) as ValueMap, registry);
  return toHex(sha256Node(encode(['hunt', words, roleFiles.map(({ digest }) => digest), data])));
}

/** The fault kinds that the scenario lists or that chaos may draw, sorted by name. */
function kindsOf({ scenario, root }: LoadedScenario): readonly string[] {
  const written = scenario.faults.filter(({ drawn }) => !drawn).map(({ effect }) => faultKind(effect));
  const words = nodeAt(root, ['chaos', 'kinds']);
  const listed =
    words === undefined ? chaosKindsDefault().map(({ name }) => name) : (plainValue(words) as readonly string[]);
  const drawn = nodeAt(root, ['chaos']) === undefined ? [] : listed;
  return [...new Set([...written, ...drawn])].sort(compareText);
}
