/**
 * Turns the text of a scenario file into a `ResolvedScenario`, or into a list of all its problems.
 *
 * It parses the text (text/source.ts), applies `--set` (text/overrides.ts), decodes keys and units by the registry's
 * schema (words.ts), and decides what the values mean for the nodes of this scenario. resolve-sections.ts does that for
 * the sections of roles. It reads and writes no file: load.ts imports role files beforehand.
 */
import { generatorsOf } from '../faults/calls/plan.ts';
import { faultKindOf } from '../faults/registry.ts';
import { seedKey } from '../kernel/draws.ts';
import { makeNodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import type { Micros } from '../kernel/time.ts';
import { expectedOfStatistics, resolveWrittenFaults } from './beside-statistics.ts';
import { checkTogether } from './bounds.ts';
import { hasCalls, resolveCalls, resolveInvite } from './calls/calls.ts';
import { drawChaos, drawSingle } from './chaos/draw.ts';
import { drawMidCall } from './chaos/mid-call.ts';
import { readChaos, type ChaosPlan } from './chaos/read.ts';
import { readDay, takeConsentDate, type DatedSource } from './consent-date.ts';
import { resolveEnvironment } from './environment.ts';
import { checkStops } from './faults/stop-refusals.ts';
import { resolveAttackMeasures, resolveWrap } from './faults/wrap.ts';
import { resolvePlacing } from './machines/carry.ts';
import { resolveDevices, type DecodedDevices } from './machines/devices.ts';
import { resolveLines } from './machines/lines.ts';
import { castStandIns, withPlacedSections } from './machines/placed-sections.ts';
import { checkRadioUse, resolveRadio, type DecodedRadio } from './machines/radio.ts';
import { inOrderOfPlace, type KeyPath, type Problem } from './problems.ts';
import { checkPrograms } from './programs/program-refusals.ts';
import { fileOfRole } from './programs/program-roles.ts';
import { withProgramTexts, withBuiltInServerRoles } from './programs/program-words.ts';
import { resolveExpectations } from './properties/expectations.ts';
import { modelFilesOf, resolveLinearizable } from './properties/linearizable.ts';
import { checkDatagrams, checkOutcomes } from './protocol-checks.ts';
import { vocabularyOf, withImpliedNodes, type Registry } from './registry.ts';
import type { ResolveContext } from './resolve-context.ts';
import { SectionResolver } from './resolve-sections.ts';
import { isLiveWorld, type ResolvedScenario, type WarmStart } from './resolved.ts';
import { codeFiles, versionFilesIn, withOptionsOfVersions, wrongWithVersion } from './roles/role-versions.ts';
import {
  eventsDefault,
  resolveCertainStall,
  resolveStalledAfter,
  resolveTaskTimeout,
  resolveVirtualTime,
} from './run-limits.ts';
import { digestSettings, listDefaults, type KeptDefaults } from './stored/kept-defaults.ts';
import { rewriteStored, type Rewritten } from './stored/rewrite.ts';
import { decodeSource } from './text/decode-source.ts';
import { isUsable } from './text/misplaced-keys.ts';
import { withOverride, withProjectDefaults, withSeed } from './text/overrides.ts';
import { expandShortForms } from './text/short-forms.ts';
import { nodeAt, parseSource, placeOf, type SourceNode } from './text/source.ts';
import { dataFolderKey, youngerKey } from './top-level-keys.ts';
import { checkWarm, warmStartOf, type DecodedWarm } from './warm.ts';
import { scenarioSchema, type DecodedScenario } from './words.ts';

export type Opened =
  | { readonly kind: 'opened'; readonly root: SourceNode }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

export type Resolution =
  /** `root` is the file with the values that were meant where something was typed otherwise. */
  | {
      readonly kind: 'resolved';
      readonly scenario: ResolvedScenario;
      readonly root: SourceNode;
      /** Like `root`, but with the deleted keys that a stored file has. */
      readonly writtenRoot: SourceNode;
      /** The value of the key `resolved` with which a later version gives this scenario the same values. */
      readonly recordDefaults: () => KeptDefaults;
      readonly notes?: readonly string[];
    }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** What the command line adds to a file. */
export interface ResolveOptions {
  /** Used where the file has no key `seed`; 1 when left out. */
  readonly seed?: number;
  /** Wins over the file's key `world`. */
  readonly world?: ResolvedScenario['world'];
  /** Whether the run is to re-create a live one, whose recording the file does not name yet. */
  readonly recreates?: boolean;
  /** The role of a stranger that loads the scenario. It is in use even where `nodes` has none of it. */
  readonly strangerRole?: string | undefined;
  /** Whether the scenario only configures nodes, so that it needs no `expect`. */
  readonly isUnjudged?: boolean;
  /** Whether the scenario is read for a deployed node. Some defaults of sections differ there. */
  readonly isDeployed?: boolean;
  /** Set if the scenario is that of a live training, which keeps the defaults that it began with. */
  readonly underWay?: object | undefined;
  /** Where the file does not say after how long a run is stalled: the default if left out, or null for never. */
  readonly stalledAfterUs?: null;
  /** Is told what the section `chaos` permits, and which faults the file has beside it. */
  readonly onChaos?: (plan: ChaosPlan, context: ResolveContext, written: ResolvedScenario['faults']) => void;
}

/** Parses a file's text and applies the values of its `--set` flags, in their order. */
export function openScenario(
  text: string,
  file: string,
  overrides: readonly string[] = [],
  givenRoles: ReadonlySet<string> = new Set(),
): Opened {
  const parsed = parseSource(text, file);
  if (parsed.kind === 'broken') return { kind: 'refused', problems: [parsed.problem] };
  let root = parsed.root;
  const problems: Problem[] = [];
  if (root.kind !== 'map') {
    const message = 'expected keys and values, such as name: my-scenario';
    return { kind: 'refused', problems: [{ at: root.at, path: '', message }] };
  }
  for (const override of overrides) {
    const result = withOverride(root, override);
    if (result.kind === 'refused') problems.push(result.problem);
    else root = result.root;
  }
  return problems.length > 0
    ? { kind: 'refused', problems }
    : { kind: 'opened', root: withBuiltInServerRoles(withProgramTexts(root), givenRoles) };
}

interface DecodedFile extends Omit<Rewritten, 'root'>, Pick<DatedSource, 'stated'> {
  readonly kind: 'decoded';
  readonly words: DecodedScenario & Record<string, unknown>;
  readonly root: SourceNode;
  /** The tree before anything was rewritten or added. */
  readonly opened: SourceNode;
}

function decodeScenario(opened: SourceNode, registry: Registry): DecodedFile | Extract<Opened, { kind: 'refused' }> {
  const schema = scenarioSchema(registry);
  const { root: undated, stated } = takeConsentDate(opened, registry);
  const rewritten = rewriteStored(undated, registry);
  const completed = withProjectDefaults(rewritten.root, registry);
  const expanded = expandShortForms(schema.ast, withOptionsOfVersions(completed, registry));
  const decoded = decodeSource(schema, expanded, (section, key) => isUsable(section, key, opened, registry));
  if (decoded.kind === 'refused') return decoded;
  return {
    ...rewritten,
    kind: 'decoded',
    words: decoded.value as DecodedFile['words'],
    root: decoded.root,
    opened,
    stated,
  };
}

/** Decodes and resolves an opened file; every problem found is reported, in the order of the file. */
export function resolveScenario(root: SourceNode, registry: Registry, options: ResolveOptions = {}): Resolution {
  const decoded = decodeScenario(root, registry);
  return decoded.kind === 'refused' ? decoded : new Resolver(decoded, registry, options).resolve(decoded.words);
}

/** Decodes an opened file once, and resolves it for any seed in place of its own, as a hunt does. */
export function resolverOfSeeds(root: SourceNode, registry: Registry): (seed: number) => Resolution {
  const decoded = decodeScenario(withSeed(root, 1), registry);
  if (decoded.kind === 'refused') return () => decoded;
  return (seed) => new Resolver(decoded, registry, {}).resolve({ ...decoded.words, seed });
}

interface CastInUse extends Pick<ResolvedScenario, 'nodes' | 'sections'> {
  /** The nodes that faults, calls and `wrap` may name. */
  readonly selectable: ResolveContext['nodes'];
  /** The nodes that `machines` and `carry` may name. */
  readonly placeable: ResolveContext['nodes'];
}

class Resolver {
  readonly #decoded: DecodedFile;
  readonly #root: SourceNode;
  readonly #registry: Registry;
  readonly #options: ResolveOptions;
  readonly #problems: Problem[] = [];
  readonly #notes: string[];

  constructor(decoded: DecodedFile, registry: Registry, options: ResolveOptions) {
    this.#decoded = decoded;
    this.#root = decoded.root;
    this.#notes = [...decoded.notes];
    this.#registry = registry;
    this.#options = options;
  }

  readonly #report = (path: KeyPath, message: string, nearest?: string): void => {
    this.#problems.push({ message, ...placeOf(this.#root, path), ...(nearest === undefined ? {} : { nearest }) });
  };

  readonly #isWritten = (path: KeyPath): boolean => nodeAt(this.#root, path) !== undefined;

  resolve(words: DecodedScenario & Record<string, unknown>): Resolution {
    const seed = words.seed ?? this.#options.seed ?? 1;
    const salt = words.salt ?? 0;
    const cast = this.#cast(words);
    const vocabulary = vocabularyOf(this.#registry, [...cast.selectable.keys()]);
    checkOutcomes(vocabulary, this.#report);
    const sectionResolver = new SectionResolver(this.#root, this.#registry, this.#report);
    const sections = sectionResolver.collect({ ...words, ...cast.sections }, vocabulary);
    const virtualTimeMaxUs = resolveVirtualTime(words, this.#report);
    const environment = { ...resolveEnvironment(words, this.#report), ...this.#radio(words) };
    const kept = this.#keptDefaults(words);
    const isDeployed = this.#options.isDeployed === true;
    sectionResolver.addDefaults(sections, environment.network, { nodes: cast.selectable, isDeployed }, kept);
    sectionResolver.vary(sections, words, seed);
    const warm = this.#warm(words, seed, virtualTimeMaxUs);
    const unplaced: ResolveContext = {
      nodes: cast.placeable,
      vocabulary,
      sections,
      key: seedKey(seed, salt),
      startKey: seedKey(warm?.seed ?? seed, salt),
      latency: environment.network.latency,
      report: this.#report,
    };
    const placing = this.#placing(words, unplaced);
    const context = { ...unplaced, ...placing, nodes: cast.selectable };
    const hasOwners = isDeployed || hasCalls(words, this.#registry);
    const written =
      this.#options.isUnjudged === true ? [] : resolveExpectations(words.expect ?? [], context, hasOwners);
    const expect = expectedOfStatistics(written, context, this.#notes);
    const judged = resolveLinearizable(words, this.#registry);
    const faults = this.#faults({ ...words, seed }, warm?.untilUs ?? 0, virtualTimeMaxUs, context);
    const calls = resolveCalls(words, this.#registry, { faults, expect, virtualTimeMaxUs }, context);
    const properties = (this.#registry.propertyFiles ?? []).map(({ path }) => path);
    const attacks = Object.values(words.wrap ?? {}).flatMap((entries) => [entries].flat().flatMap(({ as }) => as));
    const submitted = this.#registry.stewardship?.simulation?.queue?.listSubmittedModules(calls, vocabulary) ?? [];
    const modules = [...modelFilesOf(judged), ...generatorsOf(calls), ...properties, ...attacks, ...submitted];
    const wrapContext = { ...context, key: context.startKey, seed: warm?.seed ?? seed, notes: this.#notes };
    const scenario: ResolvedScenario = {
      name: words.name,
      about: words.about ?? '',
      seed,
      salt,
      ...(words[youngerKey('cryptography', this.#registry)] === 'real' ? { cryptography: 'real' } : {}),
      ...(warm === undefined ? {} : { warm }),
      world: this.#options.world ?? words.world ?? 'sim',
      nodes: cast.nodes,
      roles: codeFiles(words.roles ?? {}, this.#versionFiles(), sections, vocabulary, modules),
      sections,
      weather: { ...environment, ...this.#devices(words, { ...context, key: context.startKey }) },
      ...placing,
      ...resolveInvite(words, this.#registry),
      wrap: resolveWrap(words.wrap ?? {}, expect, wrapContext),
      faults,
      ...(calls && { calls }),
      reseed: resolveReseed(words.reseed),
      ...this.#buggify(words),
      ...this.#recording(words),
      ...this.#folders(words),
      ...this.#consentDate(words),
      ...judged,
      ...(properties.length > 0 && { properties }),
      expect,
      virtualTimeMaxUs,
      eventsMax: words.limits?.events ?? eventsDefault,
      stalledAfterUs: resolveStalledAfter(words, this.#options.stalledAfterUs === null, this.#report),
      ...resolveCertainStall(words, context),
      ...resolveTaskTimeout(words, this.#report),
    };
    checkDatagrams(scenario, vocabulary, this.#report);
    checkPrograms(scenario, isDeployed, this.#registry, this.#report);
    checkRadioUse(scenario, vocabulary, (message) => this.#report([youngerKey('radio', this.#registry)], message));
    checkTogether(environment, scenario.faults, virtualTimeMaxUs, context);
    if (scenario.reseed.some(({ atUs }) => atUs > virtualTimeMaxUs)) {
      this.#report(['reseed'], 'names a moment after the end of the run');
    }
    const applicable = resolveAttackMeasures(expect, scenario.wrap, words.wrap ?? {}, wrapContext);
    return this.#conclude({ ...scenario, expect: applicable }, kept);
  }

  #conclude(unplaced: ResolvedScenario, { edition }: KeptDefaults): Resolution {
    const scenario = this.#problems.length > 0 ? unplaced : withPlacedSections(unplaced, this.#registry, this.#report);
    if (this.#problems.length === 0 && scenario.invite) {
      this.#registry.stewardship?.checkScenario(scenario, this.#registry, this.#report);
    }
    if (this.#problems.length > 0) return { kind: 'refused', problems: inOrderOfPlace(this.#problems) };

    const recordDefaults = (): KeptDefaults => {
      if (edition !== undefined) return { edition };
      const values = listDefaults(unplaced.sections, this.#root, this.#registry);
      return { settings: digestSettings(this.#decoded.opened, this.#registry), values };
    };
    const roots = { root: this.#root, writtenRoot: this.#decoded.undo(this.#root) };
    return {
      kind: 'resolved',
      scenario,
      ...roots,
      recordDefaults,
      ...(this.#notes.length > 0 && { notes: this.#notes }),
    };
  }

  /**
   * Only a run has stand-ins, and each has a machine to itself. Faults may select them in a deployment too, which
   * injects none, so that one file serves both.
   */
  #cast(words: DecodedScenario & Record<string, unknown>): CastInUse {
    const written = {
      ...this.#roleOfStranger(),
      ...this.#nodes(withImpliedNodes(words.nodes, this.#registry)),
    };
    const { inRun, deployed, notes } = castStandIns(words, written, this.#registry, this.#report);
    const isRun = this.#options.isDeployed !== true && this.#options.isUnjudged !== true;
    if (isRun) this.#notes.push(...notes);

    const selectable = this.#idsOf(inRun.nodes);
    const placeable = deployed.nodes === inRun.nodes ? selectable : this.#idsOf(deployed.nodes);
    return { ...(isRun ? inRun : deployed), selectable, placeable };
  }

  /** The ids of each role in use. */
  #idsOf(nodes: ResolvedScenario['nodes']): ResolveContext['nodes'] {
    const present = Object.keys(nodes).filter((role) => nodes[role]!.length > 0 || role === this.#options.strangerRole);
    return new Map(present.map((role) => [role, nodes[role]!.map((index) => makeNodeId(role, index))]));
  }

  #roleOfStranger(): ResolvedScenario['nodes'] {
    const { strangerRole = '' } = this.#options;
    return this.#registry.roles.has(strangerRole) ? { [strangerRole]: [] } : {};
  }

  #versionFiles(): (readonly [title: string, path: string])[] {
    return versionFilesIn(this.#root).map(({ title, path, keys }) => {
      const wrong = wrongWithVersion(title, this.#registry);
      if (wrong !== undefined) this.#report(keys, `${fileOfRole(path)} ${wrong}`);
      return [title, path];
    });
  }

  /** False for a live run, and for one that re-creates it. */
  #isSimulated({ world, recording }: DecodedScenario): boolean {
    const isLive = isLiveWorld(this.#options.world ?? world ?? 'sim');
    return !isLive && recording === undefined && this.#options.recreates !== true;
  }

  #placing(
    words: DecodedScenario & Record<string, unknown>,
    context: ResolveContext,
  ): Pick<ResolvedScenario, 'machines' | 'carry' | 'lines'> {
    const input = {
      isWritten: this.#isWritten,
      isDeployed: this.#options.isDeployed === true,
    };
    return {
      ...resolvePlacing(words, this.#registry, context, this.#isWritten),
      ...resolveLines(words, context, input),
    };
  }

  #radio(words: Readonly<Record<string, unknown>>): Pick<ResolvedScenario['weather'], 'radio'> {
    const key = youngerKey('radio', this.#registry);
    const given = words[key] as DecodedRadio | undefined;
    if (given === undefined) return {};
    return { radio: resolveRadio(given, (path, message) => this.#report([key, ...path], message)) };
  }

  #devices(
    words: Readonly<Record<string, unknown>>,
    context: ResolveContext,
  ): Pick<ResolvedScenario['weather'], 'devices'> {
    const key = youngerKey('devices', this.#registry);
    const devices = resolveDevices((words[key] as DecodedDevices | undefined) ?? [], key, context);
    return devices.length === 0 ? {} : { devices };
  }

  /** The start that this seed shares with others. Live runs, and those that re-create one, are cold. */
  #warm(
    words: DecodedScenario & Record<string, unknown>,
    seed: number,
    virtualTimeMaxUs: Micros,
  ): WarmStart | undefined {
    const key = youngerKey('warm', this.#registry);
    const warm = words[key] as DecodedWarm | undefined;
    if (warm === undefined) return undefined;
    checkWarm(warm, virtualTimeMaxUs, (path, message) => this.#report([key, ...path], message));
    const { chaos } = words;
    // Chaos that ends within the start asks for faults there, which only cold runs have.
    if (chaos !== undefined && warm.until + chaos.lasting.min > chaos.until) return undefined;
    return this.#isSimulated(words) ? warmStartOf(warm, seed) : undefined;
  }

  /** The faults of the file, and after them those that chaos draws from `fromUs` on. */
  #faults(
    words: DecodedScenario,
    fromUs: Micros,
    virtualTimeMaxUs: number,
    context: ResolveContext,
  ): ResolvedScenario['faults'] {
    const written = resolveWrittenFaults(words.faults ?? [], virtualTimeMaxUs, context, this.#notes);
    const plan = words.chaos && readChaos(words.chaos, virtualTimeMaxUs, context);
    checkStops(written, plan, context);
    // Mistakes in the file would only be reported again, for faults that the file does not contain.
    if (plan === undefined || this.#problems.length > 0) return written;
    this.#options.onChaos?.(plan, context, written);
    const single = words.chaos?.singles && drawSingle(plan, context, { seed: words.seed!, fromUs });
    const durations = words.chaos?.midCall;
    const midCall = durations && drawMidCall(durations, plan, context, { seed: words.seed!, fromUs });
    const drawn = single || midCall || drawChaos(plan, context, fromUs);
    const taken = new Set(drawn.map(({ id }) => id));
    for (const [index, { id }] of written.entries()) {
      if (taken.has(id)) {
        this.#report(['faults', index, 'id'], `the id "${id}" is already used by a fault that chaos draws`);
      }
    }
    return [...written, ...(words.chaos?.kinds === undefined ? this.#possibleOf(drawn, words) : drawn)];
  }

  /** The drawn faults that the world can inject. All are drawn first, so that the rest are those of the simulator. */
  #possibleOf(drawn: ResolvedScenario['faults'], words: DecodedScenario): ResolvedScenario['faults'] {
    const world = this.#options.world ?? words.world ?? 'sim';
    if (!isLiveWorld(world)) return drawn;
    const leftOut = drawn.filter(({ effect }) => faultKindOf(effect).liveRefusal?.(effect, world) !== undefined);
    const names = leftOut.map(({ id, effect }) => `${id} (${effect.kind})`).join(', ');
    if (leftOut.length > 0) this.#notes.push(`chaos leaves out what the world ${world} cannot do: ${names}.`);
    return drawn.filter((fault) => !leftOut.includes(fault));
  }

  /** The share of buggify points, where some are asked for. */
  #buggify({ buggify, chaos, world }: DecodedScenario): Pick<ResolvedScenario, 'buggify'> {
    const asked = chaos?.buggify;
    const where = this.#options.world ?? world ?? 'sim';
    if (buggify !== undefined && asked !== undefined) {
      this.#report(['buggify'], 'is set both here and under chaos: keep one of them');
    }
    const share = buggify ?? asked ?? 0;
    if (share > 0 && where !== 'sim') {
      const path = buggify === undefined ? ['chaos', 'buggify'] : ['buggify'];
      this.#report(
        path,
        `injects unusual behaviour into nodes, which works only in the world sim; this run uses the world ${where}`,
      );
    }
    return share === 0 ? {} : { buggify: share };
  }

  #recording({ recording, world }: DecodedScenario): Pick<ResolvedScenario, 'recording'> {
    if (recording === undefined) return {};
    const where = this.#options.world ?? world ?? 'sim';
    if (where !== 'sim') {
      this.#report(['recording'], `can be re-created only in the world sim; this run uses the world ${where}`);
    }
    return { recording };
  }

  /** Indices of each role's nodes, in role order. */
  #nodes(words: DecodedScenario['nodes']): Record<string, readonly number[]> {
    const roles = Object.keys(words).sort();
    const nodes: Record<string, readonly number[]> = {};
    let sum = 0;
    for (const role of roles) {
      const indices = indicesOf(words[role]!);
      if (new Set(indices).size < indices.length) this.#report(['nodes', role], 'names an index twice');
      nodes[role] = indices;
      sum += indices.length;
    }
    if (sum === 0) {
      const known = [...this.#registry.roles.keys()].join(', ');
      this.#report(['nodes'], `has no nodes: expected a count for at least one of ${known}`);
    }
    if (sum > limits.nodesMax) this.#report(['nodes'], `has ${sum} nodes; at most ${limits.nodesMax} are allowed`);
    return nodes;
  }

  /** What counts of the key `resolved`. The values of a live training hold only for it, and while its settings stay. */
  #keptDefaults(words: Readonly<Record<string, unknown>>): KeptDefaults {
    const kept = (words[youngerKey('resolved', this.#registry)] ?? {}) as KeptDefaults;
    if (kept.settings === undefined) return kept;

    const isLive = this.#options.underWay !== undefined;
    return isLive && kept.settings === digestSettings(this.#decoded.opened, this.#registry) ? kept : {};
  }

  /** Live nodes judge by their clocks, whatever day the scenario has. */
  #consentDate({ world }: DecodedScenario): Pick<ResolvedScenario, 'consentDate'> {
    const { isDeployed, isUnjudged, underWay, world: chosenWorld = world ?? 'sim' } = this.#options;
    const days = this.#decoded.stated.map(({ path, node }) => {
      const day = readDay(node);
      const form = 'expected a day or a time in UTC, such as 2030-01-31 or 2030-01-31T12:00:00Z';
      if (day === undefined) this.#problems.push({ at: node.at, path: path.join('.'), message: form });
      return day;
    });
    const isLive = isDeployed === true || isUnjudged === true || underWay !== undefined || isLiveWorld(chosenWorld);
    const [consentDate] = days;
    return consentDate === undefined || isLive ? {} : { consentDate };
  }

  #folders(words: Readonly<Record<string, unknown>>): Pick<ResolvedScenario, 'dataFolder' | 'programFolder'> {
    const path = words[dataFolderKey(this.#registry)] as string | undefined;
    const programFolder = words[youngerKey('programFolder', this.#registry)] as string | undefined;
    return {
      ...(path === undefined ? {} : { dataFolder: path }),
      ...(programFolder === undefined ? {} : { programFolder }),
    };
  }
}

/** A number of nodes has the indices from 0; a list is in its order. */
function indicesOf(words: number | readonly number[]): readonly number[] {
  if (typeof words === 'number') return Array.from({ length: words }, (_, index) => index);
  return [...words].sort((a, b) => a - b);
}

function resolveReseed(words: DecodedScenario['reseed']): ResolvedScenario['reseed'] {
  const list = words === undefined ? [] : [words].flat();
  return list.map(({ at, salt }) => ({ atUs: at, salt })).sort((a, b) => a.atUs - b.atUs);
}
