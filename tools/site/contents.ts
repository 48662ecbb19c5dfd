/** Collects what the site holds: the manual's pages, and every file or folder of the repository that they link to. */

import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import ignore from 'ignore';
import { brokenLinks, linksOf, readPages } from '../../test/docs/pages.ts';

export interface Page {
  readonly markdown: string;
  /** The path of its HTML file in the site. */
  readonly address: string;
  /** False for a page that only shows a file or lists a folder. */
  readonly isSearchable: boolean;
}

/** All keys are paths from the repository's root, with slashes. */
export interface Contents {
  readonly pages: Map<string, Page>;
  /** Pictures and downloads, which keep their paths in the site. */
  readonly files: Map<string, Uint8Array>;
  /** For each path that a link may name, the path in the site to which it leads. */
  readonly addresses: Map<string, string>;
}

/** A larger file is only offered for download. */
const maxShownBytes = 200_000;

const withSlashes = (path: string): string => path.replaceAll(sep, '/').replace(/\/$/u, '');

/** The path in the site of a Markdown page. */
const addressOf = (path: string): string =>
  path.replace(/(?<=^|\/)README\.md$/u, 'index.md').replace(/\.md$/u, '.html');

/** Reads the manual below `root`. Throws if a link leads to no file or heading of the repository. */
export function readContents(root: string): Contents {
  const contents: Contents = { pages: new Map(), files: new Map(), addresses: new Map() };
  for (const path of [...readPages(root).keys(), 'CHANGELOG.md', 'SECURITY.md']) add(contents, root, withSlashes(path));

  const written = new Map<string, string>();
  const outside: string[] = [];
  // The loop also visits the pages that it adds.
  for (const [page, { markdown, isSearchable }] of contents.pages) {
    if (!isSearchable) continue;
    written.set(join(page), markdown);
    for (const { path } of linksOf(page, markdown)) {
      if (!existsSync(join(root, path))) continue;
      if (path.split(sep)[0] === '..') outside.push(`${page}: ${path}`);
      else add(contents, root, withSlashes(path));
    }
  }

  const broken = [...brokenLinks(root, written), ...outside];
  if (broken.length === 0) return contents;
  throw new Error(`Mend these links, which lead to no file or heading of the repository:\n  ${broken.join('\n  ')}`);
}

function add(contents: Contents, root: string, path: string): void {
  if (contents.addresses.has(path)) return;
  if (statSync(join(root, path)).isDirectory()) return addFolder(contents, root, path);
  const bytes = readFileSync(join(root, path));
  if (path.endsWith('.md')) {
    return addPage(contents, path, { markdown: bytes.toString(), address: addressOf(path), isSearchable: true });
  }
  contents.files.set(path, bytes);
  if (/\.(?:png|svg|jpe?g|gif|webp)$/u.test(path)) contents.addresses.set(path, path);
  else addPage(contents, path, { markdown: describeFile(path, bytes), address: `${path}.html`, isSearchable: false });
}

function addPage(contents: Contents, path: string, page: Page): void {
  contents.pages.set(path, page);
  contents.addresses.set(path, page.address);
}

/** A folder leads to its index page. Without one, it gets a list of its entries. */
function addFolder(contents: Contents, root: string, folder: string): void {
  const entries = listEntries(root, folder);
  const index = entries.find((name) => name === 'README.md' || name === 'index.md');
  const address = posix.join(folder, 'index.html');
  if (index !== undefined) {
    contents.addresses.set(folder, address);
    return add(contents, root, posix.join(folder, index));
  }
  const items = entries.map((name) => `- [\`${name}\`](${encodeURIComponent(name)})`);
  const markdown = `# \`${folder}/\`\n\nThis folder of the repository holds:\n\n${items.join('\n')}\n`;
  addPage(contents, folder, { markdown, address, isSearchable: false });
  for (const name of entries) add(contents, root, posix.join(folder, name));
}

/** Leaves out hidden and ignored entries, which may be private. */
function listEntries(root: string, folder: string): string[] {
  const rules = ignore().add('.*');
  const gitignore = join(root, '.gitignore');
  if (existsSync(gitignore)) rules.add(readFileSync(gitignore, 'utf8'));
  return readdirSync(join(root, folder), { withFileTypes: true })
    .filter((entry) => !entry.isSymbolicLink())
    .filter((entry) => !rules.ignores(posix.join(folder, entry.name, entry.isDirectory() ? '/' : '')))
    .map(({ name }) => name)
    .toSorted();
}

/** The Markdown of a page that shows a file. A browser would only download most of them. */
function describeFile(path: string, bytes: Buffer): string {
  const download = `<a href="${encodeURIComponent(posix.basename(path))}" download>Download it</a>`;
  const head = `# \`${path}\`\n\nThis is a file of the repository. ${download}.\n\n`;
  if (bytes.length > maxShownBytes || bytes.includes(0)) return `${head}It is too large to be shown, or is no text.\n`;
  const text = bytes.toString().trimEnd();
  let fence = '```';
  while (text.includes(fence)) fence += '`';
  return `${head}${fence}${posix.extname(path).slice(1)}\n${text}\n${fence}\n`;
}
