/**
 * From a study file to all of its runs, each resolved and named before any of them begins.
 *
 * The scenario is resolved again for every cell and seed, since seeds decide what selectors draw; so a path that names
 * nothing, or an invalid combination, is reported with its location in the study file and before anything was computed.
 * Nothing is run here.
 */
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { consentDateIn } from '../../kernel/consent-date.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { separateNextRun } from '../../platform/subprocesses/program-pool.ts';
import { listDateOverrides } from '../../scenario/consent-date.ts';
import { dataFileNames, readDataFiles, type DataFiles } from '../../scenario/data/data-files.ts';
import { codeId, runId, scenarioId } from '../../scenario/identity.ts';
import { loadScenario, type Loaded, type LoadRequest } from '../../scenario/load.ts';
import { nearestWord } from '../../scenario/nearest-word.ts';
import { problemText, type KeyPath, type Problem, type ReportProblem } from '../../scenario/problems.ts';
import type { Registry } from '../../scenario/registry.ts';
import { isLiveWorld, type ResolvedScenario } from '../../scenario/resolved.ts';
import { refuseForeignCode } from '../../scenario/roles/foreign-code.ts';
import { programKey } from '../../scenario/subprocesses/programs.ts';
import type { Change } from '../../scenario/text/overrides.ts';
import { decodeStrictly } from '../../scenario/text/schema-problems.ts';
import { nodeAt, placeOf } from '../../scenario/text/source.ts';
import { warningText } from '../../scenario/warnings.ts';
import type { RunKey } from '../results/entry.ts';
import { hasUnknownInputs } from '../results/unknown-inputs.ts';
import { chooseCurves, type TracedMeasure } from './chosen-curves.ts';
import { cellText, cellsOf, type Axis, type Cell } from './grid.ts';
import { countMeasure } from './measures/counts.ts';
import { chooseMeasure, type ChosenMeasure } from './measures/define.ts';
import { findStudyMeasure, passedMeasure, studyMeasures } from './measures/registry.ts';
import { findTrainingSeeds, listImpliedPaths, type TrainingSeed } from './seeding.ts';
import { changesOf, inSection, plainChange, sectionWord } from './settings.ts';
import { columnOf, type StudyFile } from './study-file.ts';
import type { DecodedChart, DecodedContrast, DecodedMeasureChoice, PublishedFigures } from './words.ts';

/** One run that a study asks for. */
export interface PlannedRun {
  readonly cell: Cell;
  readonly seed: number;
  readonly scenario: ResolvedScenario;
  readonly key: RunKey;
  /** Whether the run may depend on more than its key covers. It is then stored under a stamped key. */
  readonly hasUnknownInputs: boolean;
  readonly id: string;
  /** Everything that makes its scenario from the scenario file, the seed included. */
  readonly changes: readonly Change[];
}

export interface StudyPlan {
  readonly name: string;
  readonly about: string;
  /** The scenario file, as a path from the working folder. */
  readonly scenarioFile: string;
  readonly grid: 'full' | 'small';
  /** Set if any of its runs is direct. */
  readonly world?: 'direct';
  readonly axes: readonly Axis[];
  readonly cells: readonly Cell[];
  readonly seeds: readonly number[];
  /** Paths of the scenario that are set to the seed, besides its own. */
  readonly alsoSeeded: readonly string[];
  /** By the index of a cell, the keys that seed its trainings. */
  readonly trainingSeeds: readonly (readonly TrainingSeed[])[];
  readonly measures: readonly ChosenMeasure[];
  /** The measures whose curves are kept, which need not be in the table. */
  readonly curves: readonly TracedMeasure[];
  readonly charts: readonly DecodedChart[];
  readonly contrasts?: readonly DecodedContrast[];
  /** The columns whose variance is divided among the axes. */
  readonly sensitivity?: readonly string[];
  /** Only the full grid has them. */
  readonly published?: PublishedFigures;
  /** By cell, and by seed within a cell. */
  readonly runs: readonly PlannedRun[];
  /** Role files of the scenario, by absolute path. */
  readonly roleFiles: readonly string[];
  /** Wall time after which a run counts as hung, and heap of a process, if the study sets them. */
  readonly limits: { readonly timeUs?: number; readonly memoryBytes?: number };
  /** The values of `--set` with which the study judges consents by the same day again. */
  readonly dateOverrides?: readonly string[];
  /** What every run sets, small grid included, as paths with values. */
  readonly changes: readonly Change[];
}

export type Planned =
  | { readonly kind: 'planned'; readonly plan: StudyPlan; readonly notes: readonly string[] }
  /** One sentence per problem, with its location. */
  | { readonly kind: 'refused'; readonly messages: readonly string[] };

export interface PlanRequest extends Pick<LoadRequest, 'variables'> {
  readonly file: string;
  readonly grid: 'full' | 'small';
  /** Wins over the key `world` of the scenario. */
  readonly world?: 'sim' | 'direct' | undefined;
  readonly systems: readonly SystemDefinition[];
  /** The folder of data files; undefined when none is set. */
  readonly dataFolder: string | undefined;
}

type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

/** Plans all runs of a study. */
export async function planStudy(study: StudyFile, request: PlanRequest): Promise<Planned> {
  return new Planner(study, request).plan();
}

class Planner {
  readonly #study: StudyFile;
  readonly #request: PlanRequest;
  readonly #scenarioFile: string;
  readonly #cells: readonly Cell[];
  readonly #changes: readonly Change[];
  readonly #messages = new Set<string>();
  /** The notes on the scenarios, each with the cells that have it. */
  readonly #notes = new Map<string, Set<Cell>>();
  /** For each cell, its keys and those of them that have no effect. */
  readonly #keys = new Map<Cell, Pick<Extract<Loaded, { kind: 'loaded' }>, 'root' | 'idleKeys'>>();
  readonly #data = new Map<string, { readonly data: DataFiles; readonly digests: ValueMap }>();
  readonly #runs: PlannedRun[] = [];
  readonly #trainingSeeds = new Map<Cell, readonly TrainingSeed[]>();
  #registry: Registry | undefined;
  /** The keys that variables set in every run. */
  readonly #dateOverrides = new Set<string>();
  #switched: readonly string[] | undefined;

  constructor(study: StudyFile, request: PlanRequest) {
    this.#study = study;
    this.#request = request;
    const { scenario } = study.words;
    this.#scenarioFile = isAbsolute(scenario) ? scenario : join(dirname(request.file), scenario);
    this.#cells = cellsOf(study.axes);
    const smallSet = request.grid === 'small' ? changesOf(nodeAt(study.root, ['small', 'set'])) : [];
    const worldChanges = request.world === undefined ? [] : [plainChange('world', request.world, { file: '--world' })];
    this.#changes = [...changesOf(nodeAt(study.root, ['set'])), ...smallSet, ...worldChanges];
  }

  readonly #report: ReportProblem = (path, message, nearest) => {
    const place = placeOf(this.#study.root, path);
    this.#messages.add(problemText({ message, ...place, ...(nearest === undefined ? {} : { nearest }) }));
  };

  async plan(): Promise<Planned> {
    const { words, axes, seeds } = this.#study;
    for (const cell of this.#cells) {
      for (const seed of seeds) {
        await this.#planRun(cell, seed);
        if (this.#messages.size >= messagesMax) return { kind: 'refused', messages: [...this.#messages] };
      }
    }
    const isDirect = this.#runs.some(({ scenario }) => scenario.world === 'direct');
    const measures = this.#registry === undefined ? [] : chooseMeasures(words.measures, this.#registry, this.#report);
    if (isDirect) await refuseSimulatedMeasures(words.measures, this.#registry!, this.#report);
    const roles = new Set(this.#runs.flatMap(({ scenario }) => Object.keys(scenario.nodes)));
    const traced = { measures, charts: words.charts ?? [], roles, isDirect };
    const curves = this.#messages.size > 0 ? [] : chooseCurves(traced, this.#registry!, this.#report);
    if (this.#messages.size > 0) return { kind: 'refused', messages: [...this.#messages] };
    const { time, memory } = words.limits ?? {};
    const plan: StudyPlan = {
      name: words.name,
      about: words.about,
      scenarioFile: this.#scenarioFile,
      grid: this.#request.grid,
      ...(isDirect && { world: 'direct' }),
      axes,
      cells: this.#cells,
      seeds,
      measures,
      curves,
      alsoSeeded: words.alsoSeeded ?? [],
      trainingSeeds: this.#cells.map((cell) => this.#trainingSeeds.get(cell)!),
      charts: words.charts ?? [],
      ...(words.contrasts && { contrasts: words.contrasts }),
      ...(words.sensitivity && { sensitivity: words.sensitivity }),
      ...(words.published && this.#request.grid === 'full' && { published: words.published }),
      runs: this.#runs,
      dateOverrides: [...this.#dateOverrides],
      roleFiles: this.#roleFiles(this.#runs[0]!.scenario),
      limits: {
        ...(time === undefined ? {} : { timeUs: time }),
        ...(memory === undefined ? {} : { memoryBytes: memory }),
      },
      changes: [
        ...this.#changes,
        ...(this.#switched ?? []).map((path) => plainChange(path, true, this.#study.root.at)),
      ],
    };
    return { kind: 'planned', plan, notes: [...this.#listNotes(), ...this.#idleWarnings()] };
  }

  /** A note that only some cells have names the first of them. */
  #listNotes(): string[] {
    return Array.from(this.#notes, ([note, cells]) => {
      if (cells.size === this.#cells.length) return note;
      const [first] = cells;
      const others = cells.size === 1 ? '' : ` and ${cells.size - 1} more`;
      return `${note} (in the cell ${cellText(first!)}${others})`;
    });
  }

  /** Warns only of the keys that have an effect in no cell: an axis of rules needs the options of each rule. */
  #idleWarnings(): string[] {
    const cells = [...this.#keys.values()];
    const byPath = new Map(cells.flatMap(({ idleKeys }) => idleKeys).map((problem) => [problem.path, problem]));
    const isUsed = ({ path }: Problem): boolean =>
      cells.some(
        ({ root, idleKeys }) =>
          nodeAt(root, path.split('.')) !== undefined && !idleKeys.some((idle) => idle.path === path),
      );
    return [...byPath.values()].filter((problem) => !isUsed(problem)).map(warningText);
  }

  async #planRun(cell: Cell, seed: number): Promise<void> {
    const at = nodeAt(this.#study.root, ['seeds'])!.at;
    const { alsoSeeded = [] } = this.#study.words;
    const implied = listImpliedPaths(this.#trainingSeeds.get(cell) ?? []);
    const seeded = ['seed', ...alsoSeeded, ...implied].map((path) => plainChange(path, seed, at));
    const { systems, variables } = this.#request;
    const changes = [...this.#changes, ...cell.changes, ...seeded].map((change) => inSection(change, cell.section));
    const unplaced = changes.find(({ path }) => path[0] === sectionWord);
    if (unplaced !== undefined) {
      const message = `${sectionWord} stands for no section: give each value of one axis a "section", as in section: training`;
      return this.#refuse([{ at: unplaced.value.at, path: unplaced.path.join('.'), message }], cell);
    }
    const file = this.#scenarioFile;
    const loaded = await loadScenario({ file, overrides: [], changes, systems, variables, ...refuseForeignCode(file) });
    if (loaded.kind === 'refused') return this.#refuse(loaded.problems, cell);
    if (!this.#trainingSeeds.has(cell)) {
      // Only the loaded scenario says which sections train, so the first run of a cell may have to be loaded again.
      const found = findTrainingSeeds(loaded, cell, alsoSeeded);
      this.#trainingSeeds.set(cell, found);
      if (listImpliedPaths(found).length > 0) return this.#planRun(cell, seed);
    }

    const { data, digests } = await this.#dataOf(loaded);
    if (data.kind === 'refused') return this.#refuse(data.problems, cell);
    const { root, idleKeys } = loaded;
    this.#keys.set(cell, { root, idleKeys });
    const idle = new Set(idleKeys.map(warningText));
    for (const note of [...loaded.notes, ...data.notes]) {
      if (!idle.has(note)) this.#notes.set(note, (this.#notes.get(note) ?? new Set<Cell>()).add(cell));
    }
    if (isLiveWorld(loaded.scenario.world)) {
      return void this.#messages.add(
        `${this.#request.file}: a study runs in the world "sim" or "direct", not in "${loaded.scenario.world}"`,
      );
    }
    if (loaded.scenario.recording !== undefined) {
      return void this.#messages.add(`${this.#request.file}: a re-created live run has no other seeds to study`);
    }
    this.#registry ??= loaded.available;
    this.#switched ??= loaded.switched;
    // The stored study could not say which cells a variable changed.
    const uneven = [...this.#switched, ...loaded.switched].find(
      (path) => !(this.#switched!.includes(path) && loaded.switched.includes(path)),
    );
    if (uneven !== undefined) {
      this.#messages.add(
        `${this.#request.file}: a variable sets ${uneven} in only some cells: unset it, and set the key in those cells`,
      );
    }
    const switches = loaded.switched.map((path) => plainChange(path, true, at));
    // The processes that make the runs may begin on another day.
    const consentDate = consentDateIn(data.files);
    const scenario = { ...loaded.scenario, ...(consentDate !== undefined && { consentDate }) };
    const dateOverrides = listDateOverrides(loaded.scenario, loaded.registry, data.files);
    for (const override of dateOverrides) this.#dateOverrides.add(override);
    this.#runs.push({
      ...this.#named(cell, seed, scenario, digests),
      changes: [...changes, ...switches],
    });
  }

  /** A problem that only some cells have names the first of them. */
  #refuse(problems: readonly Problem[], cell: Cell): void {
    for (const problem of problems) {
      const text = problemText(problem);
      if ([...this.#messages].some((known) => known.startsWith(text))) continue;
      this.#messages.add(cell.index === 0 ? text : `${text} (in the cell ${cellText(cell)})`);
    }
  }

  /** Files of data are read once, however many runs need them. */
  async #dataOf({
    scenario,
    registry,
    place,
  }: LoadedScenario): Promise<{ readonly data: DataFiles; readonly digests: ValueMap }> {
    const wanted = [...dataFileNames(scenario, registry), scenario.consentDate, programKey(scenario, registry)].join(
      '\n',
    );
    const known = this.#data.get(wanted);
    if (known !== undefined) return known;
    separateNextRun();
    const data = await readDataFiles(scenario, registry, place, this.#request.dataFolder, { isHunt: true });
    const files = data.kind === 'read' ? [...data.files] : [];
    const read = { data, digests: Object.fromEntries(files.map(([name, bytes]) => [name, toHex(sha256Node(bytes))])) };
    this.#data.set(wanted, read);
    return read;
  }

  #named(cell: Cell, seed: number, scenario: ResolvedScenario, digests: ValueMap): Omit<PlannedRun, 'changes'> {
    const roleFiles = this.#roleFiles(scenario);
    return {
      cell,
      seed,
      scenario,
      key: { code: codeId(), scenario: scenarioId(scenario, roleFiles, digests), seed },
      hasUnknownInputs: hasUnknownInputs(roleFiles, Object.keys(digests)),
      id: runId(scenario, roleFiles, digests),
    };
  }

  #roleFiles({ roles }: ResolvedScenario): string[] {
    return Object.values(roles).map((file) => resolve(dirname(this.#scenarioFile), file));
  }
}

/** Planning stops after this many problems. */
const messagesMax = 50;

// From the measures that a study names to measures with their parameters decoded.

/** The measures in the order of the file, and `passed` where it is not among them; what is wrong is reported. */
export function chooseMeasures(
  words: readonly DecodedMeasureChoice[],
  registry: Registry,
  report: ReportProblem,
): ChosenMeasure[] {
  const chosen: ChosenMeasure[] = [];
  const choose = (choice: DecodedMeasureChoice, path: KeyPath): void => {
    const column = columnOf(choice);
    if (chosen.some((other) => other.column === column)) {
      report(path, `two measures are called "${column}" in the table: give one another name with "as"`);
    }
    const measure = measureOf(choice, column, registry, path, report);
    if (measure !== undefined) chosen.push(measure);
  };
  words.forEach((choice, index) => choose(choice, ['measures', index]));
  if (!words.map(columnOf).includes(passedMeasure)) choose(passedMeasure, ['measures']);
  return chosen;
}

/** Reports the measures of time, traffic and devices, which a direct run does not have, and counts that need those. */
async function refuseSimulatedMeasures(
  words: readonly DecodedMeasureChoice[],
  registry: Registry,
  report: ReportProblem,
): Promise<void> {
  const { loadDirectRounds } = await import('../../scenario/direct.ts');
  const { countableKinds } = await loadDirectRounds();
  const known = studyMeasures(registry);
  const findImpossibility = (choice: DecodedMeasureChoice): string | undefined => {
    const measure = known.get(typeof choice === 'string' ? choice : choice.measure);
    if (measure === undefined) return undefined;
    if (measure.worksDirectly !== true) return `measure "${measure.name}"`;
    if (measure.name !== countMeasure || typeof choice === 'string') return undefined;

    // A kind that no role records has been reported already.
    const kind = String(choice.with?.['of']);
    return registry.records.has(kind) && !countableKinds.includes(kind) ? `count "${kind}"` : undefined;
  };

  for (const [index, choice] of words.entries()) {
    const impossibility = findImpossibility(choice);
    if (impossibility === undefined) continue;
    const reason = `the world direct has no network or time, so it cannot ${impossibility}`;
    report(['measures', index], `${reason}. Use the world sim, or remove the measure`);
  }
}

function measureOf(
  choice: DecodedMeasureChoice,
  column: string,
  registry: Registry,
  path: KeyPath,
  report: ReportProblem,
): ChosenMeasure | undefined {
  const name = typeof choice === 'string' ? choice : choice.measure;
  const measure = findStudyMeasure(registry, name);
  if (measure === undefined) {
    report(path, `unknown measure "${name}"`, nearestWord(name, studyMeasures(registry).keys()));
    return undefined;
  }
  const given = typeof choice === 'string' ? {} : (choice.with ?? {});
  const decoded = decodeStrictly(measure.parameters, given, [...path, 'with']);
  if (decoded.kind === 'refused') {
    for (const problem of decoded.problems) report(problem.path, problem.message, problem.nearest);
    return undefined;
  }
  const parameters = decoded.value as ValueMap;
  const refused = measure.refuse?.(parameters, registry);
  if (refused !== undefined) {
    report([...path, 'with'], refused.message, refused.nearest);
    return undefined;
  }
  return chooseMeasure(measure, column, parameters);
}
