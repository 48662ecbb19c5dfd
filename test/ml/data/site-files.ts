/** Reads a site from files in memory, as its worker would. */
import { gunzipSync } from 'node:zlib';
import { packFolder, type FolderEntry } from '../../../src/ml/data/packed-folder.ts';
import { readSite, type SiteParts } from '../../../src/ml/data/sites/site-data.ts';
import type { SiteReading } from '../../../src/ml/data/sites/site-opening.ts';
import { defaultPolicy } from '../../../src/ml/data/sites/site-policy.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import {
  declaredEncoding,
  declaresText,
  formatOf,
  type SiteDataShape,
} from '../../../src/protocols/learning/training/site-shape.ts';

export const file = (text: string, name: string = 'rows.csv'): FolderEntry => ({ name, bytes: Buffer.from(text) });

export const underDpSgd = { isPrivate: true, splitsSingly: true, treatsRowsSingly: true, drawsPersons: true } as const;

/** The classes are in the column `label`. A language model has none. */
export function readEntries(
  sites: SiteDataShape,
  entries: readonly FolderEntry[],
  { label = 'y', ...given }: Partial<SiteReading> & { label?: string } = {},
): SiteParts {
  const { missing } = given.options ?? {};
  const learned = !(declaresText(sites) && (sites.classes ?? sites.targets) === undefined) && { label };
  const encoding = declaredEncoding({
    dataset: 'sites',
    model: 'mlp',
    ...learned,
    sites,
    ...(missing && { missing }),
  })!;
  const scaledColumns = Object.hasOwn(Object(sites.columns?.['age']), 'mean') ? ['age'] : [];
  const form = { format: formatOf(sites)!, encoding, vocabulary: sites.vocabulary, scaledColumns };
  const usual = { policy: defaultPolicy, options: {}, gunzip: gunzipSync, sha256: sha256Node };
  return readSite({ name: 'site', bytes: packFolder(entries) }, { ...form, ...usual, ...given });
}
