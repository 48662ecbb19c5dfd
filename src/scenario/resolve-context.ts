/** What every part of a scenario is resolved against: the nodes, the vocabulary, and where to report problems. */
import type { Latency } from '../faults/environment.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import { MachineRoutes, type MachineNodes } from '../kernel/network/machines.ts';
import { nearestWord } from './nearest-word.ts';
import type { KeyPath, ReportProblem } from './problems.ts';
import { printedKindsIn, type Registry } from './registry.ts';

export interface ResolveContext {
  /** Node ids of each role, in id order. */
  readonly nodes: ReadonlyMap<string, readonly NodeId[]>;
  /** What the roles of this scenario bring; nothing else may be named. */
  readonly vocabulary: Registry;
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** Seed and salt of the run. */
  readonly key: DrawKey;
  /** Like `key`, but with the seed that the run begins with. In a warm run, that is another seed. */
  readonly startKey: DrawKey;
  /** Decides who lives in which region. */
  readonly latency: Latency;
  /** Nodes that a number in a selector draws only where no others are left, because they may be absent. */
  readonly drawnLast?: ReadonlySet<NodeId>;
  /** Nodes that share a machine; absent where none do. */
  readonly machines?: readonly MachineNodes[];
  readonly report: ReportProblem;
}

/** Reports a word that is none of the known ones, with the nearest. */
export function reportUnknown(
  context: ResolveContext,
  path: KeyPath,
  what: string,
  word: string,
  known: Iterable<string>,
): void {
  context.report(path, `unknown ${what} "${word}" in this scenario`, nearestWord(word, known));
}

export const unprintedWords = 'no program has that text in quotes (if one computes it, list it under its `kinds`)';

/** Like `reportUnknown`, for a word that may also be a kind of observation that a program prints. */
export function reportUnknownKind(
  context: ResolveContext,
  path: KeyPath,
  what: string,
  word: string,
  known: Iterable<string>,
): void {
  const printed = printedKindsIn(context.vocabulary);
  if (printed.length === 0) return reportUnknown(context, path, what, word, known);
  const nearest = nearestWord(word, [...known, ...printed.flatMap((kinds) => kinds.near(word))]);
  context.report(path, `unknown ${what} "${word}": ${unprintedWords}`, nearest);
}

/** Which nodes share a machine. */
export function waysOf({ machines }: Pick<ResolveContext, 'machines'>): MachineRoutes {
  return new MachineRoutes({ machines });
}

/** All nodes, in id order. */
export function allNodes(context: ResolveContext): readonly NodeId[] {
  return [...context.nodes.values()].flat();
}
