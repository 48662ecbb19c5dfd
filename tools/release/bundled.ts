/** The code of other packages that is copied into Orrery's own files, and the notices that their licences ask for. */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'vite';
import { idAt, type Lock } from './lock.ts';

/** The folders of packages in the lock, each with the parts of dist that hold its code. */
export type Bundled = ReadonlyMap<string, readonly string[]>;

/** The folder in the lock of a bundler's module; undefined for Orrery's own. */
export function packageOfModule(lock: Lock, module: string): string | undefined {
  const path = module.replaceAll('\\', '/');
  // The bundlers add helpers of their own, whose names begin with a zero byte.
  const folder = path.startsWith('\0')
    ? `node_modules/${path.slice(1).split('/')[0]}`
    : /(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+(?!.*node_modules\/)/u.exec(path)?.[0].slice(0, -1);
  if (folder !== undefined && !(folder in lock)) {
    throw new Error(`The build bundles ${JSON.stringify(module)}, which is not in the lock.`);
  }
  return folder;
}

/** Tells each module and asset that is in the output. */
export const moduleRecorder = (record: (module: string) => void): Plugin => ({
  name: 'record-modules',
  generateBundle(_, bundle) {
    for (const file of Object.values(bundle)) {
      if (file.type === 'asset') for (const name of file.originalFileNames) record(name);
      else for (const [name, { renderedLength }] of Object.entries(file.modules)) if (renderedLength > 0) record(name);
    }
  },
});

/** Vite's file goes on with the licences of what its command line contains, none of which gets into a page. */
const ownPartOf = (text: string): string => text.split('# Licenses of bundled dependencies')[0]!;

/** A package's licence files; without any, its README from the heading of the licence on. */
function licenceTextsIn(folder: string): string[] {
  const read = (pattern: RegExp): string[] =>
    readdirSync(folder)
      .filter((name) => pattern.test(name))
      .sort()
      .map((name) => readFileSync(join(folder, name), 'utf8').replaceAll('\r\n', '\n'));
  const files = read(/^(?:licen[cs]e|copying|notice)/iu).map(ownPartOf);
  const texts =
    files.length > 0
      ? files
      : read(/^readme/iu).flatMap((text) => /^#* *licen[cs]e\b.*copyright.*/imsu.exec(text) ?? []);
  return texts.map((text) => text.trim());
}

/** Bundled files that begin with the notice of another author, which minifying removes. */
const filesWithNotices: Readonly<Record<string, readonly string[]>> = { 'node_modules/seedrandom': ['lib/alea.js'] };
const openingCommentOf = (path: string): string => /^(?:\/\/.*\n|\n)*/u.exec(readFileSync(path, 'utf8'))![0].trim();

/** The packages of libp2p offer two licences, and hold the text of neither. That of Apache-2.0 names no author. */
const apacheNotice = 'Passed on under the Apache License, Version 2.0, whose text is in the file LICENSE of Orrery.';

export function noticesOf(root: string, lock: Lock, bundled: Bundled): string {
  const sections = [...bundled.keys()].sort().map((folder) => {
    const texts = licenceTextsIn(join(root, folder));
    if (texts.length === 0 && lock[folder]!.license === 'Apache-2.0 OR MIT') texts.push(apacheNotice);
    if (texts.length === 0) throw new Error(`${idAt(lock, folder)} is bundled, but has no licence text to pass on.`);
    texts.push(...(filesWithNotices[folder] ?? []).map((name) => openingCommentOf(join(root, folder, name))));
    return [`${idAt(lock, folder)} (${lock[folder]!.license}), in ${bundled.get(folder)!.join(', ')}`, ...texts].join(
      '\n\n',
    );
  });
  return `${['The files of Orrery contain code of these packages.', ...sections].join(`\n\n${'='.repeat(80)}\n`)}\n`;
}
