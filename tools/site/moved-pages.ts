/** Keeps the addresses of removed pages alive, so that links to an earlier release's site still lead to their text. */

import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { parse } from 'yaml';

/** The paths in moved-pages.yaml begin at this folder. */
const referenceFolder = 'docs/reference';

/**
 * The Markdown that replaces each removed page, by the page's path from `root`. It links to the new places, and
 * theme/site.js follows the link that belongs to the anchor of the address.
 */
export function readMovedPages(root: string): Map<string, string> {
  const file = join(root, 'tools', 'site', 'moved-pages.yaml');
  const moves: Record<string, string> = existsSync(file) ? parse(readFileSync(file, 'utf8')) : {};
  const pages = new Map<string, string>();
  for (const [from, to] of Object.entries(moves)) {
    const [name = '', anchor] = from.split('#');
    const path = posix.join(referenceFolder, name);
    const url = posix.relative(posix.dirname(`/${path}`), posix.join('/', referenceFolder, to));
    const label = anchor === undefined ? 'The page' : `The section \`${anchor}\``;
    const item = `- <a id="${anchor ?? 'moved-page'}" class="moved"></a>${label} is now at [${url}](${url}).\n`;
    pages.set(path, (pages.get(path) ?? '# This page has moved\n\n') + item);
  }
  return pages;
}
