/** Warnings about a valid scenario: keys that have no effect in it, and the advice of its sections. */
import {
  splitPath,
  valueAtPath,
  type IdleKeys,
  type SectionSettings,
} from '../authoring/protocols/sections/idle-keys.ts';
import { allNewcomersOf } from '../faults/members.ts';
import { makeNodeId } from '../kernel/ids.ts';
import { printable } from '../kernel/text/plain-words.ts';
import { idleFrameworkKeys } from './idle-framework-keys.ts';
import type { CarrierNote } from './machines/carrier-timeouts.ts';
import { inOrderOfPlace, problemText, type KeyPath, type Problem } from './problems.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';
import { nodeAt, placeOf, plainValue, positionOf, type SourceNode } from './text/source.ts';

/** `warning: a.yaml:7:3: training.alpha: has no effect, because …` */
export const warningText = (problem: Problem): string => `warning: ${problemText(problem)}`;

/** A note about a key is a warning at the place of that key. */
export function carrierNoteText(
  { path, message }: CarrierNote,
  place: (path: KeyPath) => Pick<Problem, 'at' | 'path'>,
): string {
  return path === undefined ? message : warningText({ ...place(path), message });
}

/** How many nodes of each role the first roster has. */
function countsOf(scenario: ResolvedScenario): Record<string, number> {
  const { nodes } = scenario;
  const newcomers = allNewcomersOf(scenario);
  const founders = (role: string) => nodes[role]!.filter((index) => !newcomers.has(makeNodeId(role, index)));
  return Object.fromEntries(Object.keys(nodes).map((role) => [role, founders(role).length]));
}

/** The written keys that have no effect, each with the reason of the first rule that says so. */
export function idleKeysOf(scenario: ResolvedScenario, registry: Registry, root: SourceNode): Problem[] {
  const carriers = scenario.carry?.map(({ over }) => over) ?? [];
  const around = { nodes: scenario.nodes, sections: scenario.sections, carriers };
  const found = Object.entries(scenario.sections).flatMap(([key, section]) =>
    (registry.sections.get(key)?.idleKeys ?? []).flatMap((rule) => applyRule(rule, [key], section, around, root)),
  );
  const written = plainValue(root);
  found.push(...idleFrameworkKeys(scenario, registry).flatMap((rule) => applyRule(rule, [], written, around, root)));
  return inOrderOfPlace([...Map.groupBy(found, ({ path }) => path).values()].flatMap((same) => same.slice(0, 1)));
}

/** The defaults of a project are in the tree too. They belong to the scenario's file, but stand in no line of it. */
function isWritten(root: SourceNode, path: KeyPath): boolean {
  const at = nodeAt(root, path)?.at;
  return at !== undefined && (at.line !== undefined || at.file !== root.at.file);
}

function applyRule(
  { each, keys, on, why }: IdleKeys,
  base: KeyPath,
  values: unknown,
  around: Omit<SectionSettings, 'at'>,
  root: SourceNode,
): Problem[] {
  const warn = (path: KeyPath, value: unknown): Problem[] => {
    const written = keys.map((key) => [...path, ...splitPath(key)]).filter((key) => isWritten(root, key));
    if (written.length === 0) return [];
    const idleness = why({ ...around, at: (key) => valueAtPath(value, key) }, String(path.at(-1)));
    if (idleness === undefined) return [];
    const remedy = idleness.remedy === undefined ? 'remove it' : `remove it, or ${idleness.remedy}`;
    const message = `has no effect${on === undefined ? '' : ` on ${on}`}, because ${idleness.because}: ${remedy}`;
    return written.map((key) => ({ ...placeOf(root, key), message }));
  };
  if (each === undefined) return warn(base, values);
  const entries = valueAtPath(values, each);
  if (typeof entries !== 'object' || entries === null) return [];
  return Object.entries(entries).flatMap(([name, value]) =>
    warn([...base, ...splitPath(each), Array.isArray(entries) ? Number(name) : name], value),
  );
}

/** What sections advise. A sentence that begins with the path of a written key gets that key's place. */
export function adviceOf(scenario: ResolvedScenario, registry: Registry, root: SourceNode): string[] {
  const { sections } = scenario;
  const bandwidth = scenario.world === 'sim' ? scenario.weather.network.bandwidthBitsPerSecond : undefined;
  const phrases = scenario.expect.flatMap((line) => ('phrase' in line && line.kind !== 'breaks' ? [line.phrase] : []));
  const sentences = Object.entries(sections).flatMap(
    ([key, section]) =>
      registry.sections.get(key)?.advise?.(section, countsOf(scenario), sections, bandwidth, phrases) ?? [],
  );
  return sentences.map((message) => {
    const path = /^[\w-]+(?:\.[\w-]+)+/u.exec(message)?.[0].split('.');
    if (path === undefined || nodeAt(root, path) === undefined) return printable(message);
    return warningText({ at: positionOf(root, path), path: '', message });
  });
}
