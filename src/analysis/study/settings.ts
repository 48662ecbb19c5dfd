/**
 * What a study sets in its scenario: paths with values, each with its source location.
 *
 * `set: { training.rounds: 10 }` and `set: { training: { rounds: 10 } }` mean the same: keys with dots are split,
 * nested maps extend the path, and every other value is put at its path.
 */
import type { Change } from '../../scenario/text/overrides.ts';
import type { SourceNode, SourceScalar } from '../../scenario/text/source.ts';

/** The changes that a `set` asks for, in its order. */
export function changesOf(node: SourceNode | undefined, path: readonly string[] = []): Change[] {
  if (node === undefined) return [];
  if (node.kind !== 'map' || node.entries.size === 0) return path.length === 0 ? [] : [{ path, value: node }];
  return [...node.entries].flatMap(([key, { node: value }]) => changesOf(value, [...path, ...key.split('.')]));
}

/** The change that puts a plain value at a path; its errors are reported at `at`. */
export function plainChange(path: string, value: SourceScalar, at: SourceNode['at']): Change {
  return { path: path.split('.'), value: { kind: 'scalar', at, value } };
}

/**
 * Begins a path into the section that a value of an axis names, so that cells with different roles can share their
 * settings.
 */
export const sectionWord = '$section';

/** Replaces `sectionWord` at the start of a change's path by the name of a section. */
export const inSection = (change: Change, section: string | undefined): Change =>
  section !== undefined && change.path[0] === sectionWord
    ? { ...change, path: [section, ...change.path.slice(1)] }
    : change;
