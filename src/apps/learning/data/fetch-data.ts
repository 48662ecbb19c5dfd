/**
 * A known data file into a data folder: downloaded, checked against its checksum, and only then given its name.
 *
 * A file that has the name already is left alone with any contents. Wrong bytes are deleted and reported.
 */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { downloadChecked } from '../../../platform/download/checked-download.ts';
import { DownloadRefused, type DownloadRequest } from '../../../platform/download/download.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { isPublished, type KnownDataFile } from './data-catalogue.ts';

export interface FetchOptions extends Pick<DownloadRequest, 'signal' | 'onProgress' | 'onRetry'> {
  /** The data folder; it is made where it does not exist. */
  readonly folder: string;
  /** A mirror that has the files under their names in a data folder; the publishers where undefined. */
  readonly mirror?: string;
  /** Timeouts and retries of a download; tests shorten them. */
  readonly patience?: Pick<DownloadRequest, 'attemptsMax' | 'retryMs' | 'silenceMsMax'>;
}

export type Fetched = 'fetched' | 'there already';

export const usualPatience = { attemptsMax: 6, retryMs: 1_000, silenceMsMax: 30_000 } as const;

/** How much longer than its publisher's a file may be that was packed again. */
const slackBytes = 65_536;

/** Fetches one file. Throws `DownloadRefused`, or `DownloadInterrupted`. */
export async function fetchDataFile(file: KnownDataFile, options: FetchOptions): Promise<Fetched> {
  const path = join(options.folder, file.name);
  const there = await readFile(path).catch(nothingThere);
  if (there !== undefined) {
    if (isPublished(file, there)) return 'there already';
    throw new DownloadRefused(`${path} already exists and is not the published file: move it away first`);
  }
  await makeFolder(dirname(path));
  const url = options.mirror === undefined ? file.url : `${options.mirror.replace(/\/+$/u, '')}/${file.name}`;
  const { signal, onProgress, onRetry, patience = usualPatience } = options;
  const damageOf = async (part: string): Promise<string | undefined> => {
    const bytes = await readFile(part);
    if (isPublished(file, bytes)) return undefined;
    const digests = `its SHA-256 is ${toHex(sha256Node(bytes))}, and ${file.sha256[0]} was expected`;
    return `${url} is not the published file and was deleted: ${digests}`;
  };
  const bytesMax = file.bytes + slackBytes;
  await downloadChecked({ url, path, bytesMax, damageOf, ...patience, signal, onProgress, onRetry });
  return 'fetched';
}

function nothingThere(error: NodeJS.ErrnoException): undefined {
  if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return;
  throw new DownloadRefused(`${error.path ?? 'a file'} cannot be read: ${error.code}`);
}

async function makeFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true });
  } catch (error) {
    throw new DownloadRefused(`the folder ${folder} cannot be made: ${(error as NodeJS.ErrnoException).code}`);
  }
}
