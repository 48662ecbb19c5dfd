/**
 * Writes a scenario as a person would: only what differs from the defaults, short selectors, one
 * line a fault, with an explaining comment above.
 *
 * The words of the scenario are set beside the words of the same scenario with defaults in the place of
 * its values, and what is equal is left out. Whether the text still means the same is shown by reading
 * it again: the caller compares the runs.
 */
import { Document, isMap, isSeq } from 'yaml';
import { printable } from '../../kernel/plain-words.ts';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { youngerKey } from '../../scenario/registry.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { yamlText } from '../../scenario/yaml-text.ts';
import { eventsDefault, stalledAfterDefaultUs, virtualTimeDefaultUs } from '../../scenario/resolve.ts';
import { decodeStrictly } from '../../scenario/schema-problems.ts';
import { resolveEnvironment } from '../../scenario/environment.ts';
import { scenarioWordsOf } from '../../scenario/write.ts';
import type { PlainValue, PlainWords } from '../../scenario/write.ts';
import { shortFault } from '../../scenario/short-words.ts';
import { nodesOf } from './without-nodes.ts';

/** Columns of a line of the comment, and letters of a section that stands on one line. */
const columnsMax = 100;

/** The text of a scenario file: `story` is the comment above it, a paragraph an item. */
export function tell(scenario: ResolvedScenario, registry: Registry, story: readonly string[]): string {
  const document = new Document(withoutDefaults(scenario, registry), { aliasDuplicateObjects: false });
  if (isMap(document.contents)) {
    for (const { key, value } of document.contents.items) {
      const isList = String(key) === 'faults' || String(key) === 'expect';
      if (isMap(value)) value.flow = JSON.stringify(value).length <= columnsMax;
      if (isSeq(value)) for (const item of value.items) inOneLine(item, isList && String(key) === 'expect');
    }
  }
  const comment = story.flatMap((paragraph) => wrapped(paragraph)).map((line) => `# ${printable(line)}`).join('\n');
  return `${comment}\n${yamlText(document)}`;
}

/** A fault stands on one line whole; of an expectation what is bounded, but not the promise around it. */
function inOneLine(item: unknown, inner: boolean): void {
  if (!isMap(item)) return;
  if (!inner) item.flow = true;
  else for (const { value } of item.items) if (isMap(value)) value.flow = true;
}

/** The lines of a paragraph; a command to paste stays on one. */
function wrapped(paragraph: string): string[] {
  if (paragraph.includes('npx orrery')) return [paragraph];
  const lines: string[] = [];
  for (const word of paragraph.split(/\s+/u)) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length + 3 > columnsMax) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}

/** What a file has to say so that it means this scenario. */
export function withoutDefaults(scenario: ResolvedScenario, registry: Registry): PlainWords {
  const words = scenarioWordsOf(scenario, registry);
  const standard = scenarioWordsOf(withDefaults(scenario, registry, {}), registry);
  const local = scenarioWordsOf(withDefaults(scenario, registry, { profile: 'lan' }), registry);
  const nodes = nodesOf(scenario);
  const { name, about, seed, salt, world, nodes: counts, roles, ...others } = words;
  const sections = Object.fromEntries(Object.keys(scenario.sections).map((key) => [key, words[key]!]));
  const draws = youngerKey('draws', registry);
  // What is told first comes first, and the sections before the environment and the faults.
  const inOrder = { name, about, seed, salt, [draws]: words[draws], world, roles, nodes: counts, ...sections, ...others } as PlainWords;
  return Object.fromEntries(
    Object.entries(inOrder).flatMap(([key, value]): [string, PlainValue][] => {
      const short = key === 'network' ? shorterNetwork(value, standard[key]!, local[key]!)
        : key === 'faults' ? (value as readonly PlainWords[]).map((fault) => shortFault(fault, nodes))
        : key === 'wrap' ? shorterWrap(value as PlainWords, standard[key] as PlainWords)
        : hasDefault(key, scenario) ? difference(value, standard[key])
        : value;
      return short === undefined || isNothing(short) ? [] : [[key, short]];
    }),
  );
}

/** Built-in keys that are left out where they have their default values. */
const keysWithDefaults: ReadonlySet<string> = new Set(['about', 'salt', 'world', 'device', 'disk', 'clock', 'start', 'limits']);

const hasDefault = (key: string, { sections }: ResolvedScenario): boolean => keysWithDefaults.has(key) || key in sections;

/** The same scenario with every value at its default that has one. */
function withDefaults(scenario: ResolvedScenario, registry: Registry, network: { profile?: 'lan' }): ResolvedScenario {
  const sections = Object.keys(scenario.sections).flatMap((key): [string, ValueMap][] => {
    const decoded = decodeStrictly(present(registry.sections.get(key), `the section "${key}"`).schema, {}, [key]);
    // A section that has to be given has no defaults to compare with.
    return decoded.kind === 'decoded' ? [[key, decoded.value as ValueMap]] : [];
  });
  return {
    ...scenario,
    about: '',
    salt: 0,
    world: 'sim',
    sections: Object.fromEntries(sections),
    weather: resolveEnvironment({ network }, () => {}),
    wrap: scenario.wrap.map((wrap) => ({ ...wrap, options: present(registry.adversaries.get(wrap.as), wrap.as).reads })),
    virtualTimeMaxUs: virtualTimeDefaultUs,
    eventsMax: eventsDefault,
    stalledAfterUs: stalledAfterDefaultUs,
  };
}

const same = (a: PlainValue | undefined, b: PlainValue | undefined): boolean => JSON.stringify(a) === JSON.stringify(b);
const isWords = (value: PlainValue | undefined): value is PlainWords =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isNothing = (value: PlainValue): boolean => typeof value === 'object' && value !== null && Object.keys(value).length === 0;

/** What of a value is not in the default: of words the keys that differ, else the whole; undefined for nothing. */
function difference(value: PlainValue, standard: PlainValue | undefined): PlainValue | undefined {
  if (!isWords(value) || !isWords(standard)) return same(value, standard) ? undefined : value;
  const left = Object.entries(value).filter(([key, word]) => !same(word, standard[key]));
  return Object.fromEntries(left.length === 0 ? [] : left);
}

/** Wrappings without the options that an adversary has anyway; who they are and what they play stays. */
function shorterWrap(words: PlainWords, standard: PlainWords): PlainWords {
  const shorter = (entry: PlainWords, other: PlainWords): PlainWords =>
    Object.fromEntries(
      Object.entries(entry).filter(([key, word]) => ['as', 'ids', 'count'].includes(key) || !same(word, other[key])),
    );
  const roles = Object.entries(words).map(([role, entries]): [string, PlainValue] => {
    const others = [standard[role]!].flat() as readonly PlainWords[];
    const short = ([entries].flat() as readonly PlainWords[]).map((entry, place) => shorter(entry, others[place]!));
    return [role, short.length === 1 ? short[0]! : short];
  });
  return Object.fromEntries(roles);
}

/** A network in the words of the profile that leaves fewest to say. */
function shorterNetwork(value: PlainValue, wide: PlainValue, local: PlainValue): PlainValue | undefined {
  const [ofWide, ofLocal] = [wide, local].map((standard) => difference(value, standard) as PlainWords);
  const few = Object.keys(ofLocal!).length < Object.keys(ofWide!).length ? { profile: 'lan', ...ofLocal } : ofWide!;
  const { latency } = few as { readonly latency?: { readonly constant?: PlainValue } };
  return latency?.constant === undefined ? few : { ...few, latency: latency.constant };
}
