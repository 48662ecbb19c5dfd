/**
 * The site that every request without a valid ticket sees. It is read once, so no request ever names a file of the
 * machine.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { decodePercents } from '../../../kernel/text/text-encoding.ts';
import { CarrierFailure } from './carrier.ts';

const filesMax = 2_000;
const mebibytesMax = 32;

export interface Page {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** The fault lies with the folder, not with the address of a listener. */
export class DecoyFailure extends CarrierFailure {}

export type Decoy = (method: string, path: string) => Page;

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css',
  '.js': 'text/javascript',
  '.json': 'application/json',
  '.txt': 'text/plain; charset=utf-8',
  '.xml': 'application/xml',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.jpg': 'image/jpeg',
  '.jpeg': 'image/jpeg',
  '.gif': 'image/gif',
  '.webp': 'image/webp',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
};

function pageOf(status: number, extension: string, body: Buffer): Page {
  return {
    status,
    headers: { 'content-type': types[extension] ?? 'application/octet-stream', 'content-length': `${body.length}` },
    body,
  };
}

/** Any text of ours would be the same on all servers, and a scanner could search for it. */
const bare = (status: number, headers: Page['headers'] = {}): Page => ({
  status,
  headers: { ...headers, 'content-length': '0' },
  body: Buffer.alloc(0),
});

/** Regular files by their paths in URLs. Links and names that begin with a dot are left out. */
async function readSite(folder: string): Promise<Map<string, Page>> {
  const pages = new Map<string, Page>();
  const directories = ['/'];
  let bytes = 0;
  for (const directory of directories) {
    for (const entry of await readdir(join(folder, directory), { withFileTypes: true })) {
      if (entry.name.startsWith('.')) continue;
      if (entry.isDirectory()) directories.push(`${directory}${entry.name}/`);
      if (!entry.isFile()) continue;
      const file = join(folder, directory, entry.name);
      bytes += (await stat(file)).size;
      if (pages.size >= filesMax || bytes > mebibytesMax << 20) {
        throw new Error(`it exceeds ${filesMax} files or ${mebibytesMax} MiB`);
      }
      pages.set(directory + entry.name, pageOf(200, extname(file).toLowerCase(), await readFile(file)));
    }
  }
  return pages;
}

/** Without a folder, every request gets an empty 404, as at the many servers that have nothing for strangers. */
export async function loadDecoy(folder: string | undefined): Promise<Decoy> {
  if (folder === undefined) return () => bare(404);
  const pages = await readSite(folder).catch((error: Error) => {
    throw new DecoyFailure(
      'bad-options',
      `The decoy site ${folder} cannot be served: ${error.message}. Name a small site's folder.`,
    );
  });
  const missing = { ...(pages.get('/404.html') ?? bare(404)), status: 404 };
  const notAllowed = bare(405, { allow: 'GET, HEAD' });
  return (method, path) => {
    if (method !== 'GET' && method !== 'HEAD') return notAllowed;
    const page = pages.get(decodePercents(path.endsWith('/') ? `${path}index.html` : path)) ?? missing;
    return method === 'HEAD' ? { ...page, body: Buffer.alloc(0) } : page;
  };
}
