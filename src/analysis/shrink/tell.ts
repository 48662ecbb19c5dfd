/**
 * Writes a scenario as a person would: only what differs from the defaults, short selectors, one line a fault, with an
 * explaining comment above.
 *
 * The scenario is compared with a copy that has default values, and equal parts are omitted. The caller verifies that
 * the text means the same by loading it and comparing the runs.
 */
import { Document, isMap, isSeq } from 'yaml';
import {
  endsAfterDefaultUs,
  generatorsOf,
  writtenTimeoutDefaultUs,
  type WrittenCall,
} from '../../faults/calls/plan.ts';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import { readTitle } from '../../kernel/user-code/modules.ts';
import { resolveEnvironment } from '../../scenario/environment.ts';
import { shortFault } from '../../scenario/faults/short-words.ts';
import { timeoutPathsOf } from '../../scenario/machines/carry.ts';
import { roleWordsOf } from '../../scenario/programs/program-roles.ts';
import { modelFilesOf } from '../../scenario/properties/linearizable.ts';
import { findAdversaryOfWrap, type Registry } from '../../scenario/registry.ts';
import { openScenario, resolveScenario } from '../../scenario/resolve.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { eventsDefault, stalledAfterDefaultUs, virtualTimeDefaultUs } from '../../scenario/run-limits.ts';
import { decodeStrictly } from '../../scenario/text/schema-problems.ts';
import { yamlText } from '../../scenario/text/yaml-text.ts';
import { youngerKey } from '../../scenario/top-level-keys.ts';
import { idleKeysOf } from '../../scenario/warnings.ts';
import { scenarioWordsOf, toYaml, type PlainValue, type PlainMap } from '../../scenario/write.ts';
import { nodesOf } from '../time-travel/branch.ts';

/** Maximum width of a comment line, and of a section that is written on one line. */
const columnsMax = 100;

const profiles = [{}, { profile: 'lan' }, { profile: 'bluetooth' }] as const;
type Profile = (typeof profiles)[number];

/** The text of a scenario file: `story` is the comment above it, one item per paragraph. */
export function tell(scenario: ResolvedScenario, registry: Registry, story: readonly string[]): string {
  const document = new Document(withoutDefaults(scenario, registry), { aliasDuplicateObjects: false });
  if (isMap(document.contents)) {
    for (const { key, value } of document.contents.items) {
      const isList = String(key) === 'faults' || String(key) === 'expect';
      if (isMap(value)) value.flow = JSON.stringify(value).length <= columnsMax;
      if (isMap(value) && String(key) === 'workload') value.flow = true;
      const finalCalls = isMap(value) ? value.get('verify') : undefined;
      if (isSeq(finalCalls)) for (const call of finalCalls.items) putOnOneLine(call, { onlyInner: false });
      if (isSeq(value)) {
        for (const item of value.items) putOnOneLine(item, { onlyInner: isList && String(key) === 'expect' });
      }
    }
  }
  const comment = story
    .flatMap((paragraph) => wrapParagraph(paragraph))
    .map((line) => `# ${printable(line)}`)
    .join('\n');
  return `${comment}\n${textWithoutIdleKeys(document, scenario, registry)}`;
}

/** Lists and nested maps are written whole. This removes their defaults of which `run` would warn. */
function textWithoutIdleKeys(whole: Document, scenario: ResolvedScenario, registry: Registry): string {
  const text = yamlText(whole);
  const opened = openScenario(text, 'told.yaml');
  const idle = opened.kind === 'opened' ? idleKeysOf(scenario, registry, opened.root) : [];
  const meaning = idle.length === 0 ? undefined : meaningOf(text, registry);
  if (meaning === undefined) return text;
  let document = whole;
  // A key goes from all items of a list at once, so a long list costs no more attempts.
  for (const alike of Map.groupBy(idle, ({ path }) => path.replaceAll(/\.\d+/gu, '')).values()) {
    const shorter = document.clone();
    for (const steps of alike.map(({ path }) => path.split('.'))) if (shorter.hasIn(steps)) shorter.deleteIn(steps);
    if (meaningOf(yamlText(shorter), registry) === meaning) document = shorter;
  }
  return yamlText(document);
}

/** Equal for texts of the same scenario; undefined for one that is refused. */
function meaningOf(text: string, registry: Registry): string | undefined {
  const opened = openScenario(text, 'told.yaml');
  const resolution = opened.kind === 'opened' ? resolveScenario(opened.root, registry) : opened;
  return resolution.kind === 'resolved' ? toYaml(resolution.scenario, registry) : undefined;
}

/**
 * Names the files of the model and of generators by their paths, so that `roles` need not say where they lie. The
 * modules of sections keep their names, which are part of the nodes' options.
 */
export function withModulesInPlace(scenario: ResolvedScenario): ResolvedScenario {
  const { roles, linearizable, calls, properties } = scenario;
  const options = JSON.stringify(scenario.sections);
  const movable = new Set(
    [...modelFilesOf(scenario), ...generatorsOf(calls), ...(properties ?? [])].filter(
      (name) => !options.includes(name),
    ),
  );
  const newNameOf = (name: string): string => (movable.has(name) ? (roles[name] ?? name) : name);
  const workloads = (calls?.workloads ?? []).map((workload) =>
    workload.generator === undefined ? workload : { ...workload, generator: newNameOf(workload.generator) },
  );
  return {
    ...scenario,
    roles: Object.fromEntries(Object.entries(roles).map(([name, path]) => [newNameOf(name), path])),
    ...(linearizable?.model !== undefined && {
      linearizable: { ...linearizable, model: newNameOf(linearizable.model) },
    }),
    ...(calls && { calls: { ...calls, workloads } }),
    ...(properties && { properties: properties.map(newNameOf) }),
  };
}

/** Puts a whole fault on one line; for an expectation, only its inner map with the bound. */
function putOnOneLine(item: unknown, { onlyInner }: { readonly onlyInner: boolean }): void {
  if (!isMap(item)) return;
  if (!onlyInner) item.flow = true;
  else for (const { value } of item.items) if (isMap(value)) value.flow = true;
}

/** The lines of a paragraph; a command to paste stays on one. */
function wrapParagraph(paragraph: string): string[] {
  if (paragraph.includes('npx orrery')) return [paragraph];
  const lines: string[] = [];
  for (const word of paragraph.split(/\s+/u)) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length + 3 > columnsMax) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}

/** The keys and values that a file needs to describe this scenario. */
export function withoutDefaults(scenario: ResolvedScenario, registry: Registry): PlainMap {
  const words = scenarioWordsOf(scenario, registry);
  const standard = scenarioWordsOf(withDefaults(scenario, registry, {}), registry);
  const nodes = nodesOf(scenario);
  const { name, about, seed, salt, world, nodes: counts, roles: _, ...others } = words;
  const roles = Object.fromEntries(Object.entries(roleWordsOf(scenario.roles)).filter(([key, path]) => key !== path));
  const calls = shortCalls(scenario, words, youngerKey('operate', registry));
  const sections = Object.fromEntries(Object.keys(scenario.sections).map((key) => [key, words[key]!]));
  const { expect, limits, ...conditions } = others;
  // Introductory keys come first, and the sections precede the environment and the faults.
  const inOrder = {
    name,
    about,
    seed,
    salt,
    world,
    roles,
    nodes: counts,
    ...sections,
    ...calls,
    ...Object.fromEntries(Object.entries(conditions).filter(([key]) => !Object.hasOwn(calls, key))),
    ...shortEnding(scenario, words, youngerKey('finally', registry)),
    expect,
    limits,
  } as PlainMap;
  const projectWords = projectWordsOf(words, standard, registry);
  const shortWords = Object.fromEntries(
    Object.entries(inOrder).flatMap(([key, value]): [string, PlainValue][] => {
      if (Object.hasOwn(projectWords, key)) return [[key, projectWords[key]!]];
      const short =
        key === 'network'
          ? shorterNetwork(value, scenario, registry)
          : key === 'faults'
            ? (value as readonly PlainMap[]).map((fault) => shortFault(fault, nodes))
            : key === 'wrap'
              ? shorterWrap(value as PlainMap, standard[key] as PlainMap)
              : hasDefault(key, scenario)
                ? difference(value, fixedDefaultsOf(key, standard[key], scenario, registry))
                : value;
      return short === undefined || isNothing(short) ? [] : [[key, short]];
    }),
  );
  if (!needsKeepTimeouts(shortWords, scenario, registry)) return shortWords;

  const whole: PlainMap = { ...shortWords, network: { ...(shortWords['network'] as PlainMap), keepTimeouts: [] } };
  return Object.fromEntries(Object.keys(inOrder).flatMap((key) => (key in whole ? [[key, whole[key]!]] : [])));
}

/**
 * Whether these words state a time-out although the scenario keeps none. Without `network.keepTimeouts: []`, that
 * time-out would no longer grow on slow lines, and the file would give another run.
 */
function needsKeepTimeouts(words: PlainMap, { lines, sections }: ResolvedScenario, registry: Registry): boolean {
  if (lines === undefined || lines.keepTimeouts.length > 0) return false;
  const valueAt = (path: string): PlainValue | undefined =>
    path.split('.').reduce<PlainValue | undefined>((value, key) => (isWords(value) ? value[key] : undefined), words);
  return timeoutPathsOf(sections, registry).some((path) => valueAt(path) !== undefined);
}

/** The defaults under a key, without those that its section would replace if the file left them out. */
function fixedDefaultsOf(
  key: string,
  standard: PlainValue | undefined,
  scenario: ResolvedScenario,
  registry: Registry,
): PlainValue | undefined {
  const { sections, weather } = scenario;
  const section = sections[key];
  const complete = registry.sections.get(key)?.withDefaults;
  if (section === undefined || complete === undefined || !isWords(standard)) return standard;

  const { bandwidthBitsPerSecond } = weather.network;
  const nodes = new Map(Object.entries(scenario.nodes));
  const input = { beside: sections, bandwidthBitsPerSecond, nodes } as const;
  const readWithout = (word: string | null): string =>
    JSON.stringify(
      complete(section, { ...input, isWritten: ([top, own = '']) => top !== key || (own !== word && own in section) }),
    );
  const whole = readWithout(null);
  return Object.fromEntries(Object.entries(standard).filter(([word]) => readWithout(word) === whole));
}

/** The words that a scenario with a project keeps: the project's folder, and the keys that have other defaults there. */
function projectWordsOf(words: PlainMap, standard: PlainMap, { systems, own }: Registry): PlainMap {
  const system = systems.find(({ projectKind }) => projectKind && Object.hasOwn(words, projectKind.section));
  if (system?.projectDefaults === undefined || own.size > 0) return {};

  const { section } = system.projectKind!;
  const { project } = words[section] as PlainMap;
  const kept = Object.keys(system.projectDefaults.words).map((key) => [key, words[key]]);
  const changed = difference(words[section]!, standard[section]) as PlainMap | undefined;
  return { ...Object.fromEntries(kept), [section]: { project, ...changed } };
}

/** The short lines of `operate`, under its key. */
function shortCalls(scenario: ResolvedScenario, words: PlainMap, key: string): PlainMap {
  const lines = words[key];
  return Array.isArray(lines) ? { [key]: shortLines(lines, scenario.calls?.written ?? [], scenario) } : {};
}

/** `finally` under its key, if it has lines of `verify` to shorten. */
function shortEnding(scenario: ResolvedScenario, words: PlainMap, key: string): PlainMap {
  const ending = words[key];
  if (!isWords(ending) || !Array.isArray(ending['verify'])) return {};
  return { [key]: { ...ending, verify: shortLines(ending['verify'], scenario.calls?.ending?.verify ?? [], scenario) } };
}

/** The lines of some calls, without empty inputs and default time-outs. */
function shortLines(lines: readonly PlainMap[], calls: readonly WrittenCall[], scenario: ResolvedScenario): PlainMap[] {
  return lines.map(({ id, at, node, name, input = {}, timeout, ...rest }, place) => ({
    ...shortFault(
      { ...(id !== undefined && { id }), ...(at !== undefined && { at }), node: node!, name: name! },
      nodesOf(scenario),
    ),
    ...(!isNothing(input) && { input }),
    ...(calls[place]?.timeoutUs !== writtenTimeoutDefaultUs && { timeout: timeout! }),
    ...rest,
  }));
}

/** Built-in keys that are left out where they have their default values. */
const keysWithDefaults: ReadonlySet<string> = new Set([
  'about',
  'salt',
  'world',
  'device',
  'disk',
  'clock',
  'start',
  'limits',
]);

/** The section of a version is written whole, since without it that version would get the options of the first. */
const hasDefault = (key: string, { sections }: ResolvedScenario): boolean =>
  keysWithDefaults.has(key) || (key in sections && readTitle(key) === undefined);

/** The same scenario with every value that has a default reset to it. */
function withDefaults(scenario: ResolvedScenario, registry: Registry, network: Profile): ResolvedScenario {
  const sections = Object.keys(scenario.sections).flatMap((key): [string, ValueMap][] => {
    const decoded = decodeStrictly(present(registry.sections.get(key), `the section "${key}"`).schema, {}, [key]);
    // A section that has to be given has no defaults to compare with.
    return decoded.kind === 'decoded' ? [[key, decoded.value as ValueMap]] : [];
  });
  const { calls, virtualTimeMaxUs } = scenario;
  const restUs = calls?.ending === undefined ? endsAfterDefaultUs : 0;
  const { stallsWhenCertain: _, consentDate: __, taskTimeoutUs: ___, ...others } = scenario;
  return {
    ...others,
    about: '',
    salt: 0,
    world: 'sim',
    sections: Object.fromEntries(sections),
    weather: resolveEnvironment({ network }, () => {}),
    ...(scenario.lines && { lines: { keepTimeouts: [] } }),
    wrap: scenario.wrap.map((wrap) => ({
      ...wrap,
      options: present(findAdversaryOfWrap(registry, scenario, wrap), wrap.as).reads,
    })),
    virtualTimeMaxUs: virtualTimeDefaultUs,
    ...(calls && {
      calls: { ...calls, endsAfterUs: virtualTimeMaxUs === virtualTimeDefaultUs ? restUs : null },
    }),
    eventsMax: eventsDefault,
    stalledAfterUs: stalledAfterDefaultUs,
  };
}

const same = (a: PlainValue | undefined, b: PlainValue | undefined): boolean => JSON.stringify(a) === JSON.stringify(b);
const isWords = (value: PlainValue | undefined): value is PlainMap =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isNothing = (value: PlainValue): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0;

/**
 * How a value differs from its default: for a map the differing keys, otherwise the whole value, or undefined if equal.
 */
function difference(value: PlainValue, standard: PlainValue | undefined): PlainValue | undefined {
  if (!isWords(value) || !isWords(standard)) return same(value, standard) ? undefined : value;
  const left = Object.entries(value).filter(([key, word]) => !same(word, standard[key]));
  return Object.fromEntries(left.length === 0 ? [] : left);
}

/** `wrap` entries without the adversary's default options; the nodes and the behaviour are always kept. */
function shorterWrap(words: PlainMap, standard: PlainMap): PlainMap {
  const shorter = (entry: PlainMap, other: PlainMap): PlainMap =>
    Object.fromEntries(
      Object.entries(entry).filter(
        ([key, word]) => ['as', 'ids', 'count', 'from', 'holdsData'].includes(key) || !same(word, other[key]),
      ),
    );
  const roles = Object.entries(words).map(([role, entries]): [string, PlainValue] => {
    const others = [standard[role]!].flat() as readonly PlainMap[];
    const short = ([entries].flat() as readonly PlainMap[]).map((entry, place) => shorter(entry, others[place]!));
    return [role, short.length === 1 ? short[0]! : short];
  });
  return Object.fromEntries(roles);
}

/** The network settings relative to the profile that needs the fewest overrides. */
function shorterNetwork(value: PlainValue, scenario: ResolvedScenario, registry: Registry): PlainValue | undefined {
  const forms = profiles.map((profile) => {
    const { network } = scenarioWordsOf(withDefaults(scenario, registry, profile), registry);
    const overrides = difference(value, network) as PlainMap;
    return { words: { ...profile, ...overrides }, count: Object.keys(overrides).length };
  });
  const few: PlainMap = forms.reduce((best, form) => (form.count < best.count ? form : best)).words;
  const { latency } = few as { readonly latency?: { readonly constant?: PlainValue } };
  return latency?.constant === undefined ? few : { ...few, latency: latency.constant };
}
