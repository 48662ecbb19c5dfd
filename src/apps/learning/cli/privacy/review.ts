/** `orrery privacy review`: shows the owner of a site the code that a scenario would run there, and runs none of it. */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { counted, printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { isModulePath } from '../../../../kernel/user-code/modules.ts';
import { readScenarioText } from '../../../../scenario/load.ts';
import { problemText } from '../../../../scenario/problems.ts';
import { openScenario } from '../../../../scenario/resolve.ts';
import type { CodeListing } from '../../../../scenario/roles/code-listing.ts';
import { locateSetModules } from '../../../../scenario/roles/role-files.ts';
import { nodeAt, plainValue, type SourceNode } from '../../../../scenario/text/source.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { findScenarioCode, listScenarioCode, type ScenarioCode } from '../../node/scenario-code.ts';
import { findRowJobs, type RowJob } from './row-jobs.ts';

/** The flags of the command. */
export interface ReviewFlags {
  readonly set: readonly string[];
  readonly json?: boolean;
}

/** What the owner is shown. */
interface Review extends Pick<CodeListing, 'digest' | 'nodeModules'> {
  readonly files: readonly { readonly file: string; readonly sha256: string; readonly lines: number }[];
  readonly packages: readonly { readonly package: string; readonly files: number }[];
  readonly jobs: readonly RowJob[];
  readonly trainer: string | null;
  /** As the scenario writes it. */
  readonly privacy: unknown;
}

async function readRoot(file: string, overrides: readonly string[]): Promise<SourceNode> {
  const read = await readScenarioText(file);
  const opened = read.kind === 'refused' ? read : openScenario(read.text, file, locateSetModules(overrides, file));
  if (opened.kind === 'refused') throw new CommandRefused(opened.problems.map(problemText).join('\n'));
  return opened.root;
}

function makeReview(root: SourceNode, code: ScenarioCode): Review {
  const { files, digest, nodeModules } = listScenarioCode(code);
  const own = files
    .filter((file) => file.package === undefined)
    .map(({ path, sha256 }) => ({ file: relative('.', path), sha256, text: readFileSync(path, 'utf8') }));
  const byPackage = Map.groupBy(
    files.flatMap((file) => file.package ?? []),
    (name) => name,
  );
  const privacy = nodeAt(root, ['training', 'privacy']);
  return {
    digest,
    files: own.map(({ text, ...file }) => ({ ...file, lines: text.trimEnd().split('\n').length })),
    packages: Array.from(byPackage, ([name, { length }]) => ({ package: name, files: length })),
    nodeModules,
    jobs: own.flatMap(({ file, text }) => (isModulePath(file) ? findRowJobs(file, text) : [])),
    trainer: code.commands[0] ?? null,
    privacy: privacy === undefined ? null : plainValue(privacy),
  };
}

function describeCode({ files, packages, nodeModules, trainer }: Review): string[] {
  return [
    'The digest covers this code, which would run at your site:',
    ...files.map(({ file, sha256, lines }) => `  ${sha256.slice(0, 16)}  ${file} (${counted(lines, 'line')})`),
    ...packages.map((one) => `  the package ${one.package} (${counted(one.files, 'file')})`),
    ...(nodeModules.length === 0
      ? []
      : [
          `warning: this code imports ${nodeModules.join(', ')}, so it can act outside of Orrery. A role needs no module of Node.`,
        ]),
    ...(trainer === null ? [] : [`The digest also covers the command of the trainer, which gets the rows: ${trainer}`]),
  ];
}

function describeJobs({ jobs, privacy, trainer }: Review): string[] {
  const withoutJobs = trainer === null ? ['Its text shows no job that reads rows.'] : [];
  return [
    ...(jobs.length === 0 ? withoutJobs : ['Its text shows these jobs that read rows:']),
    ...jobs.map(({ name, place, about }) => `  ${name}, ${about} (${place})`),
    privacy === null
      ? 'The scenario has no privacy, so no ε bounds what this code reveals. To require one, set epsilonMax in your policy.'
      : `The scenario has privacy: ${JSON.stringify(privacy)}. The digest does not cover that, so set epsilonMax in your policy.`,
  ];
}

function describePolicy({ digest, jobs }: Review): string[] {
  const ownJobs = [...new Set(jobs.filter(({ isOwn }) => isOwn).map(({ name }) => name))];
  return [
    'Orrery is no sandbox: approved code can do all that you can. If you have read and trust it, add to policy.yaml:',
    `roles: ["${digest}"]`,
    ...(ownJobs.length === 0 ? [] : [`jobs: ${JSON.stringify(ownJobs)}`]),
  ];
}

/**
 * Prints the code, the jobs and the policy that approving a scenario involves. Throws `CommandRefused` if it needs no
 * approval, and `FolderRefused` for code that cannot be read.
 */
export async function review(file: string, { set, json }: ReviewFlags, { terminal }: Surroundings): Promise<number> {
  const root = await readRoot(file, set);
  const code = findScenarioCode(root, file);
  if (code.modules.length + code.commands.length === 0) {
    throw new CommandRefused(`${file} names no role file, module or trainer, so it needs no approval`);
  }

  const found = makeReview(root, code);
  const lines = [...describeCode(found), ...describeJobs(found), ...describePolicy(found)];
  for (const line of json === true ? [printableJson(found)] : lines) terminal.result(printable(line));
  return exitCodes.pass;
}
