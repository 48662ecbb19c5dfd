/**
 * Writes a search's archive as JSON and reads it back, so that a later search can resume.
 *
 * `body` is used only if its SHA-256 is right. It is then as this module wrote it, and needs no further validation.
 */
import { toHex } from '../../kernel/encoding/bytes.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { sha256Node } from '../../platform/sha256.ts';
import type { Archive, Situation } from './archive.ts';
import { SearchRefused } from './bounds.ts';
import { beginOf, type Mutation, type Path, type Point } from './paths.ts';

const format = 1;

/** The index of a path, and a time. */
type StoredPoint = readonly [path: number, atUs: number] | null;

/** A `Mutation`, under the keys that format 1 gave it. `occasion` is the event class. */
interface StoredMutation extends Omit<Mutation, 'origin'> {
  readonly origin: { readonly occasion: number; readonly salt: number };
}

interface Body {
  /** A digest of the nodes, messages and bounds. The paths are valid only for a search that has the same digest. */
  readonly setting: string;
  readonly version: string;
  readonly runs: number;
  /** Each path comes after the path from which it branches. */
  readonly paths: readonly {
    seed: number;
    from: StoredPoint;
    salt: number | undefined;
    moves: StoredMutation[];
    lastNumber: number;
  }[];
  readonly situations: readonly (readonly [
    family: number,
    key: number,
    runs: number,
    timesChosen: number,
    StoredPoint,
  ])[];
}

/** The content of a stored corpus. */
export type Corpus = Body;

/** Of each family, only the rarest situations keep their points. */
const pointsPerFamilyMax = 500;

/** The SHA-256 of a value's JSON, in hexadecimal. */
export const digestOf = (value: unknown): string => toHex(sha256Node(new TextEncoder().encode(JSON.stringify(value))));

function encodeMutation(mutation: Mutation): StoredMutation {
  const { eventClass, salt } = mutation.origin;
  return { ...mutation, origin: { occasion: eventClass, salt } };
}

function decodeMutation(stored: StoredMutation): Mutation {
  const { occasion, salt } = stored.origin;
  return { ...stored, origin: { eventClass: occasion, salt } };
}

/** Writes an archive as the text of a corpus. */
export function corpusText(archive: Archive, head: Pick<Body, 'setting' | 'version' | 'runs'>): string {
  const indexes = new Map<Path, number>();
  /** By path, the time of its last stored point. */
  const neededUs = new Map<Path, number>();
  const paths: Body['paths'][number][] = [];
  const storePoint = (point: Point | undefined): StoredPoint => {
    if (point === undefined) return null;
    const { path, atUs } = point;
    if (!indexes.has(path)) {
      const { seed, from, salt, lastNumber } = path;
      indexes.set(path, paths.push({ seed, from: storePoint(from), salt, moves: [], lastNumber }) - 1);
    }
    neededUs.set(path, Math.max(atUs, neededUs.get(path) ?? 0));
    return [indexes.get(path)!, atUs];
  };
  const kept: number[] = [];
  const situations = archive.situations
    .toSorted((a, b) => a.runs - b.runs)
    .map(({ family, key, runs, timesChosen, earliest }: Situation) => {
      kept[family] = (kept[family] ?? 0) + (earliest === undefined ? 0 : 1);
      return [family, key, runs, timesChosen, kept[family] > pointsPerFamilyMax ? null : storePoint(earliest)] as const;
    });

  // Mutations after a path's last stored point are never replayed. In a sweep, those are most of its mutations.
  for (const [path, index] of indexes) {
    const needed = path.mutations.filter((mutation) => beginOf(mutation) <= neededUs.get(path)!);
    paths[index]!.moves = needed.map(encodeMutation);
  }
  const body: Body = { ...head, paths, situations };
  return JSON.stringify({ corpus: format, sha256: digestOf(body), body });
}

const isIntact = (file: Readonly<Record<string, unknown>>): file is { readonly body: Body } =>
  isRecord(file['body']) && digestOf(file['body']) === file['sha256'];

/** Parses the text of a corpus. Throws `SearchRefused` if it is damaged or has a later format. */
export function readCorpus(text: string): Corpus {
  const file = parseJson(text.trim());
  if (isRecord(file) && Number(file['corpus']) > format) {
    throw new SearchRefused('the corpus was written by a later version of Orrery');
  }
  if (!isRecord(file) || !isIntact(file)) throw new SearchRefused('the corpus is damaged');
  return file.body;
}

/** The situations of a corpus, with the points that lead to them. */
export function situationsOf(
  corpus: Corpus,
): Pick<Situation, 'family' | 'key' | 'runs' | 'timesChosen' | 'earliest'>[] {
  const paths: Path[] = [];
  const points = new Map<string, Point>();
  const pointOf = (stored: StoredPoint): Point | undefined => {
    if (stored === null) return undefined;
    if (!points.has(stored.join())) points.set(stored.join(), { path: paths[stored[0]]!, atUs: stored[1] });
    return points.get(stored.join());
  };
  for (const { seed, from, salt, moves, lastNumber } of corpus.paths) {
    paths.push({ seed, from: pointOf(from), salt, mutations: moves.map(decodeMutation), lastNumber });
  }
  return corpus.situations.map(([family, key, runs, timesChosen, point]) => ({
    family,
    key,
    runs,
    timesChosen,
    earliest: pointOf(point),
  }));
}
