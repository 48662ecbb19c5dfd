/** The files and commands of the service in docs/guides/programs.md. */
import assert from 'node:assert';
import { readFileSync, rmSync, symlinkSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { blocksOf } from '../../docs/pages.ts';
import type { User } from '../../end-to-end/journeys/user.ts';
import { copyStarter, serviceGuide, type Starter } from './starters.ts';

/** The texts by their paths, before the mend. */
export const guideFiles: Readonly<Record<string, string>> = Object.fromEntries(
  Array.from(serviceGuide.matchAll(/^```\w+\n(?:\/\/|#|--) (\S+)\n.*?(?=^```)/gmsu), ([block, path]) => [
    path!,
    block.slice(block.indexOf('\n') + 1),
  ]),
);

/** The hunt, `why` and the clean hunt, each with a part of its output, and the lines that the page quotes. */
export const guideCommands = Array.from(
  serviceGuide.matchAll(/^npx orrery (.+?) {2}# (.+)$/gmu),
  ([, line, says], index) => ({
    line: line!,
    says: says!,
    quoted: blocksOf(serviceGuide, 'text')[index]?.match(/[^\s…][^\n…]*[^\s…]/gu) ?? [],
  }),
);

/** Turns the folder of a user into a starter project that has Orrery among its packages. */
export function installStarter({ folder }: User, starter: Starter): void {
  const orrery = realpathSync(join(folder, 'node_modules/orrery'));
  rmSync(join(folder, 'node_modules'));
  copyStarter(starter, folder);
  symlinkSync(orrery, join(folder, 'node_modules/orrery'));
}

/** Adds the payments to the starter of Fastify. */
export function addPayments(folder: string): void {
  for (const [path, text] of Object.entries(guideFiles)) writeFileSync(join(folder, path), text);
}

/** Applies the guide's diff. `route` is the file with the INSERT. */
export function mendPayments(folder: string, route = 'routes/payments.js'): void {
  for (const [, path, removed, added] of blocksOf(serviceGuide, 'diff')[0]!.matchAll(
    /^--- (.+)\n-(.+\n)((?:\+.*\n)+)/gmu,
  )) {
    const file = join(folder, path === 'schema.sql' ? path : route);
    const text = readFileSync(file, 'utf8');
    assert(text.includes(removed!), `${file} lacks the line that the guide replaces`);
    writeFileSync(
      file,
      text.replace(removed!, () => added!.replaceAll(/^\+/gmu, '')),
    );
  }
}
