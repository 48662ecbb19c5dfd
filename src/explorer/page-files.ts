/**
 * Loads the files of the explorer's page, or of the page in a subfolder of page/, for a server.
 *
 * A package contains them built, in dist. A checkout has their sources instead and builds them in memory
 * for each process, so that no build step is needed and two processes never write to one folder.
 */
import { existsSync } from 'node:fs';
import { readFile, readdir } from 'node:fs/promises';
import { dirname, extname, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

export interface PageFile {
  /** The value of the header Content-Type. */
  readonly type: string;
  readonly bytes: Uint8Array;
}

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.wasm': 'application/wasm',
};

const made = new Map<string, Promise<ReadonlyMap<string, PageFile>>>();

/** Every file by its path in an address: `/index.html`, `/assets/…`. Read or built once for each process. */
export function pageFiles(page = ''): Promise<ReadonlyMap<string, PageFile>> {
  if (!made.has(page)) made.set(page, makePageFiles(page));
  return made.get(page)!;
}

async function makePageFiles(page: string): Promise<ReadonlyMap<string, PageFile>> {
  const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
  const builder = join(root, 'page', 'build.ts');
  const built = join(root, 'dist', page === '' ? 'page' : 'pages', page);
  const files = existsSync(builder) ? await buildHere(builder, page) : await readFolder(built);
  return new Map(
    [...files].map(([path, bytes]) => [
      `/${path}`,
      { type: types[extname(path)] ?? 'application/octet-stream', bytes },
    ]),
  );
}

/** The path is in a variable, because vite exists only in a checkout. */
async function buildHere(builder: string, page: string): Promise<Map<string, Uint8Array>> {
  const { buildPage } = (await import(pathToFileURL(builder).href)) as {
    buildPage: (page: string) => Promise<Map<string, Uint8Array>>;
  };
  return buildPage(page);
}

async function readFolder(folder: string): Promise<Map<string, Uint8Array>> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  const read = async (path: string): Promise<[string, Uint8Array]> => [
    relative(folder, path).replaceAll('\\', '/'),
    await readFile(path),
  ];
  return new Map(await Promise.all(paths.map(read)));
}
