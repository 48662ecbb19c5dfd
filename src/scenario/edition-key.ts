/**
 * The scenario key `edition`, and `draws`, which is its other spelling.
 *
 * Only a registry knows what the two keys are called in a scenario, because a user's section may have either name.
 */
import { firstEdition, newestEdition, type Edition } from '../kernel/editions.ts';
import type { ReportProblem } from './problems.ts';
import { editionKeys, type Registry } from './registry.ts';
import { nodeAt, type SourceEntry, type SourceNode } from './text/source.ts';

type Sections = Pick<Registry, 'sections'>;

/** Whether a scenario has the key, in either spelling. */
export function namesEdition(root: SourceNode, registry: Sections): boolean {
  return editionKeys(registry).some((key) => nodeAt(root, [key]) !== undefined);
}

/** The edition whose hunt and limits a project gets: the one that its scenario names, or else the newest. */
export function readProjectEdition(root: SourceNode, registry: Sections): number {
  const [named] = editionKeys(registry).flatMap((key) => nodeAt(root, [key]) ?? []);
  return named?.kind === 'scalar' && typeof named.value === 'number' ? named.value : newestEdition;
}

/**
 * Lets an override in one spelling replace the other spelling, at that one's place among the keys. If no override has
 * set either, both stay, and `readEdition` compares them.
 */
export function withOneEdition(root: SourceNode, registry: Sections): SourceNode {
  if (root.kind !== 'map') return root;

  const keys = editionKeys(registry);
  const [first, second] = [...root.entries].filter(([key, { node }]) => keys.includes(key) && node.kind === 'scalar');
  if (first === undefined || second === undefined) return root;

  const rankOf = ([, entry]: [string, SourceEntry]): number => entry.overrideNumber ?? 0;
  if (rankOf(first) === rankOf(second)) return root;

  const latest = rankOf(first) > rankOf(second) ? first : second;
  const others = [...root.entries].filter(([key]) => key !== second[0]);
  return { ...root, entries: new Map(others.map((entry) => (entry[0] === first[0] ? latest : entry))) };
}

/**
 * Spells the key as `draws`, for the digests under which hunts store their runs, corpora and finds. Both spellings then
 * have the digest that earlier releases gave to the scenario.
 */
export function withEditionAsDraws(root: SourceNode, registry: Sections): SourceNode {
  if (root.kind !== 'map') return root;
  const [key, otherKey] = editionKeys(registry);
  return {
    ...root,
    entries: new Map([...root.entries].map(([name, entry]) => [name === key ? otherKey : name, entry])),
  };
}

/** The edition in a scenario's decoded words. Reports two spellings that disagree. */
export function readEdition(
  words: Readonly<Record<string, unknown>>,
  registry: Sections,
  report: ReportProblem,
): Edition {
  const [key, otherKey] = editionKeys(registry);
  const edition = words[key] as Edition | undefined;
  const other = words[otherKey] as Edition | undefined;
  if (edition !== undefined && other !== undefined && edition !== other) {
    report([otherKey], `is ${other}, but ${key} is ${edition}. They are two spellings of one key: keep only ${key}`);
  }
  return edition ?? other ?? firstEdition;
}

/** The sentence for the user of a file that names no edition. */
export function describeUnnamedEdition(file: string, edition: Edition, registry: Sections): string {
  const [key] = editionKeys(registry);
  const advice = `Write "${key}: ${newestEdition}" for the newest defaults, or "${key}: ${edition}" to keep these.`;
  return `${file} names no edition, so it has the defaults of edition ${edition}. ${advice}`;
}
