/** A repository with the smallest manual of which a site can be built. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** Returns its root. `files` adds or replaces texts, by their paths. */
export function writeSmallManual(files: Record<string, string> = {}): string {
  const root = temporaryFolder();
  const texts = {
    'README.md': '# Front\n',
    'CHANGELOG.md': '# Changelog\n',
    'SECURITY.md': '# Security\n',
    'docs/README.md': '# Manual\n\n## Start\n\n[A guide](guide.md)\n',
    'docs/guide.md': '# Guide\n',
    ...files,
  };
  for (const [path, text] of Object.entries(texts)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}
