/** Collects the code of a scenario for its submission: the files that it names, and those of the project that they import. */
import { isUtf8 } from 'node:buffer';
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { ValueMap } from '../../../../kernel/codec.ts';
import { groupDigits, printable } from '../../../../kernel/text/plain-words.ts';
import { addUp } from '../../../../ml/training/held-out-sums.ts';
import { openScenario } from '../../../../scenario/resolve.ts';
import { isInside, toWebForm } from '../../../../scenario/roles/stored-roles.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { findScenarioCode, listScenarioCode } from '../../node/scenario-code.ts';
import { checkCode, codeBytesMax, type SubmittedCode } from '../../trainings/submitted-code.ts';

const remedy = 'If every node has this code installed, add --without-code.';

function refuse(why: string): never {
  throw new CommandRefused(printable(`nothing was submitted, because ${why}. ${remedy}`));
}

/** A node gets no link, so the code would lack the name under which it imports its target. */
function refuseLinks(folders: readonly string[], paths: readonly string[]): void {
  for (const folder of new Set([...folders, ...paths.map((path) => dirname(path))])) {
    for (const entry of readdirSync(folder, { withFileTypes: true }).filter((one) => one.isSymbolicLink())) {
      const link = join(folder, entry.name);
      const target = statSync(link, { throwIfNoEntry: false }) && realpathSync(link);
      const leadsToCode =
        target !== undefined && entry.name !== 'node_modules' && paths.some((path) => isInside(target, path));
      if (leadsToCode) refuse(`${link} is a link: put a copy in its place`);
    }
  }
}

/** Undefined if the scenario has no files of code, or has roles, which are never sent. Throws `CommandRefused`. */
export function packCode(words: ValueMap, scenarioFile: string): SubmittedCode | undefined {
  const opened = openScenario(JSON.stringify(words), scenarioFile);
  if (opened.kind === 'refused' || words['roles'] !== undefined) return undefined;
  const named = findScenarioCode(opened.root, scenarioFile);
  const listing = listScenarioCode({ ...named, isInstalled: true });
  const paths = listing.files.flatMap((file) => (file.package === undefined ? file.path : []));
  if (paths.length === 0) return undefined;

  const folders = [named.folder, dirname(scenarioFile)].map((folder) => realpathSync(folder));
  refuseLinks(folders, paths);
  const bytes = addUp(paths.map((path) => statSync(path).size));
  if (bytes > codeBytesMax) {
    refuse(`its code has ${groupDigits(bytes)} bytes, and a training brings at most ${groupDigits(codeBytesMax)}`);
  }
  const files = paths.map((path) => {
    const folder =
      folders.find((one) => isInside(one, path)) ??
      refuse(`${path} lies outside the folder of the scenario: move it there`);
    const content = readFileSync(path);
    if (!isUtf8(content)) refuse(`${path} is no text in UTF-8, so no owner could read it`);
    return [toWebForm(relative(folder, path)), content.toString()];
  });
  const code = { files: Object.fromEntries(files), packages: listing.importedPackages };
  checkCode(code);
  return code;
}
