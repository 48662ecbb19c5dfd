/**
 * A search's archive as JSON, from which a later search goes on.
 *
 * `body` is read only if its SHA-256 is right, so it is as this module wrote it.
 */
import { toHex } from '../../kernel/encoding/bytes.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { Archive, Situation } from './archive.ts';
import { SearchRefused } from './bounds.ts';
import { beginOf, type Move, type Path, type Point } from './paths.ts';

const format = 1;

/** The index of a path, and a time. */
type StoredPoint = readonly [path: number, atUs: number] | null;

interface Body {
  /** Paths are of use only with the same nodes, messages and bounds. */
  readonly setting: string;
  readonly version: string;
  readonly runs: number;
  /** Parents come first. */
  readonly paths: readonly {
    seed: number;
    from: StoredPoint;
    salt: number | undefined;
    moves: Move[];
    lastNumber: number;
  }[];
  readonly situations: readonly (readonly [family: number, key: number, runs: number, tries: number, StoredPoint])[];
}

export type Corpus = Body;

/** Of each family, only the rarest situations keep their points. */
const pointsPerFamilyMax = 500;

export const digestOf = (value: unknown): string => toHex(sha256Node(new TextEncoder().encode(JSON.stringify(value))));

export function corpusText(archive: Archive, head: Pick<Body, 'setting' | 'version' | 'runs'>): string {
  const indexes = new Map<Path, number>();
  /** By path, the time of its last stored point. */
  const neededUs = new Map<Path, number>();
  const paths: Body['paths'][number][] = [];
  const stored = (point: Point | undefined): StoredPoint => {
    if (point === undefined) return null;
    const { path, atUs } = point;
    if (!indexes.has(path)) indexes.set(path, paths.push({ ...path, from: stored(path.from) }) - 1);
    neededUs.set(path, Math.max(atUs, neededUs.get(path) ?? 0));
    return [indexes.get(path)!, atUs];
  };
  const kept: number[] = [];
  const situations = archive.situations
    .toSorted((a, b) => a.runs - b.runs)
    .map(({ family, key, runs, tries, earliest }: Situation) => {
      kept[family] = (kept[family] ?? 0) + (earliest === undefined ? 0 : 1);
      return [family, key, runs, tries, kept[family] > pointsPerFamilyMax ? null : stored(earliest)] as const;
    });

  // Most moves of a sweep come after its points.
  for (const [path, index] of indexes) {
    paths[index]!.moves = path.moves.filter((move) => beginOf(move) <= neededUs.get(path)!);
  }
  const body: Body = { ...head, paths, situations };
  return JSON.stringify({ corpus: format, sha256: digestOf(body), body });
}

const isIntact = (file: Readonly<Record<string, unknown>>): file is { readonly body: Body } =>
  isRecord(file['body']) && digestOf(file['body']) === file['sha256'];

export function readCorpus(text: string): Corpus {
  const file = parseJson(text.trim());
  if (isRecord(file) && Number(file['corpus']) > format) {
    throw new SearchRefused('the corpus was written by a later version of Orrery');
  }
  if (!isRecord(file) || !isIntact(file)) throw new SearchRefused('the corpus is damaged');
  return file.body;
}

/** The situations of a corpus, with the points that lead to them. */
export function situationsOf(corpus: Corpus): Pick<Situation, 'family' | 'key' | 'runs' | 'tries' | 'earliest'>[] {
  const paths: Path[] = [];
  const points = new Map<string, Point>();
  const pointOf = (stored: StoredPoint): Point | undefined => {
    if (stored === null) return undefined;
    if (!points.has(stored.join())) points.set(stored.join(), { path: paths[stored[0]]!, atUs: stored[1] });
    return points.get(stored.join());
  };
  for (const path of corpus.paths) paths.push({ ...path, from: pointOf(path.from) });
  return corpus.situations.map(([family, key, runs, tries, point]) => ({
    family,
    key,
    runs,
    tries,
    earliest: pointOf(point),
  }));
}
