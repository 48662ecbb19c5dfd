/**
 * Turns the argument and flags of `orrery data show` into the settings of a scenario, whose paths all lie under one
 * folder.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { datasets } from '../../../../ml/data/datasets.ts';
import { formatOfName, isArrayFile, ownFormats, ownName, type OwnFormat } from '../../../../ml/data/own-options.ts';
import { namesJson } from '../../../../ml/data/table/table-file.ts';
import { imageSideMax, type ReadingOptions } from '../../../../protocols/data-sets/words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { beginsAsParquet, findJsonTables } from '../../data/folder-listing.ts';
import { readDeclarations } from '../consent-flags.ts';
import type { DataShowFlags } from './flags.ts';

/** A file or folder may be given by any path, with its format before it or without. Throws `CommandRefused`. */
export function dataWordsOf(
  given: string,
  flags: Omit<DataShowFlags, 'alpha' | 'gamma' | 'seed'>,
): { readonly words: ReadingOptions; readonly folder: string } {
  const { imageSize, label: labels, ignore, categories, verbatim = [], sites: _, ...rest } = flags;
  const { meansYes, meansNo, ignoreColumn, ...same } = rest;
  const consentColumns = readDeclarations({ meansYes, meansNo, ignoreColumn });
  const label = flags.predict === 'numbers' ? labels : labels?.slice(-1);
  const words: ReadingOptions = {
    ...same,
    dataset: given,
    ...(label && { label }),
    ...(ignore.length > 0 && { ignore }),
    ...(categories.length > 0 && { categories }),
    ...(verbatim.length > 0 && { verbatim }),
    ...(consentColumns && { consentColumns }),
    ...(imageSize !== undefined && { imageSize: sizeOf(imageSize) }),
  };
  const path = ownName(given)?.path ?? given;
  if (datasets.some(({ name }) => name === given) || !existsSync(path)) return { words, folder: '.' };
  const { testData, testLabel, partitionBy } = flags;
  const others = [testData ?? [], [label, testLabel, partitionBy].flat().filter(isArrayFile)].flat();
  // Other files are seen from the working folder, or else from that of the data set.
  const places = new Map(
    [path, ...others].map((one) => [one, existsSync(one) ? resolve(one) : resolve(dirname(path), one)]),
  );
  let folder = dirname(resolve(path));
  const found = [...places].filter(([, place]) => existsSync(place));
  for (const [, place] of found) {
    while (relative(folder, dirname(place)).split(sep)[0] === '..') folder = dirname(folder);
  }
  const inFolder = (place: string): string =>
    relative(folder, place).split(sep).join('/') + (statSync(place).isDirectory() ? '/' : '');
  const paths = new Map(found.map(([one, place]) => [one, inFolder(place)]));
  const moved = (word: string): string => (others.includes(word) ? (paths.get(word) ?? word) : word);
  return {
    folder,
    words: {
      ...words,
      dataset: `${ownName(given)?.format ?? formatOf(path)}:${paths.get(path)}`,
      ...(label && { label: label.map(moved) }),
      ...(testData !== undefined && { testData: moved(testData) }),
      ...(testLabel !== undefined && { testLabel: moved(testLabel) }),
      ...(partitionBy !== undefined && { partitionBy: moved(partitionBy) }),
    },
  };
}

/** Follows the first inner folder down to a data file. A folder of images may hold tables too, so images win. */
function firstFormatIn(folder: string): OwnFormat | undefined {
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !/^[._]/u.test(name));
  const files = entries.filter((entry) => entry.isFile());
  const formats = new Set(files.map(({ name }) => formatOfName(name)));
  if (formats.has('images')) return 'images';

  const inner = entries.find((entry) => entry.isDirectory());
  if (inner !== undefined) return firstFormatIn(join(folder, inner.name));
  if (formats.has('csv')) return 'csv';
  if (files.some(({ name }) => beginsAsParquet(join(folder, name)))) return 'parquet';
  return formats.has('jsonl') || findJsonTables(folder).length > 0 ? 'jsonl' : 'images';
}

/**
 * The format of a file by its extension, and of a folder by most of what is in it. An inner folder counts as the
 * first file that is found in it.
 */
function formatOf(path: string): OwnFormat {
  if (!statSync(path).isDirectory()) {
    return (
      formatOfName(path) ??
      (namesJson(path) ? 'jsonl' : undefined) ??
      (beginsAsParquet(path) ? 'parquet' : undefined) ??
      (/\.(?:pth?|pkl)$/iu.test(path) ? 'safetensors' : 'csv')
    );
  }
  try {
    const entries = readdirSync(path, { withFileTypes: true }).filter(({ name }) => !name.startsWith('.'));
    const formats = entries.map((entry) =>
      entry.isDirectory() ? firstFormatIn(join(path, entry.name)) : formatOfName(entry.name),
    );
    const count = (format: OwnFormat): number => formats.filter((one) => one === format).length;
    // Logs are often JSON Lines, so such files decide only where there are no others.
    const others = ownFormats.filter((format) => format !== 'jsonl');
    const most = others.reduce<OwnFormat>((best, format) => (count(format) > count(best) ? format : best), 'images');
    return count(most) === 0 && count('jsonl') + findJsonTables(path).length > 0 ? 'jsonl' : most;
  } catch (error) {
    throw new CommandRefused(`${path} cannot be read (${(error as NodeJS.ErrnoException).code})`);
  }
}

function sizeOf(text: string): readonly [number, number] {
  const [, height, width = height] = /^(\d+)(?:[x,](\d+))?$/u.exec(text) ?? [];
  const sides = [Number(height), Number(width)] as const;
  if (sides.every((side) => side >= 1 && side <= imageSideMax)) return sides;
  throw new CommandRefused(`--image-size is a side or HEIGHTxWIDTH, from 1 to ${imageSideMax} each, not ${text}`);
}
