/**
 * The common parts of all deployments that touch files: reading scenarios, and writing the folder.
 *
 * Scenarios are checked here, so that an error appears once and not in the logs of a hundred pods.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { decodeText } from '../kernel/text/text-encoding.ts';
import { gitIgnoreName } from '../platform/git-ignore.ts';
import { orRefuse } from '../platform/refused.ts';
import { createFile, isDraft } from '../platform/whole-file.ts';
import { loadScenario, type Loaded, type LoadRequest } from '../scenario/load.ts';
import { problemText } from '../scenario/problems.ts';
import { programsAmong } from '../scenario/programs/program-roles.ts';
import { CommandRefused } from './command-refused.ts';
import { recordNames } from './deployment-record.ts';
import { exitCodes } from './exit-codes.ts';
import type { DeployFlags, Surroundings } from './surroundings.ts';

/** Reads a scenario with the files that its containers will have; refuses scenarios that need others. */
export async function loadForDeployment(
  file: string,
  flags: DeployFlags,
  { terminal, engine }: Surroundings,
  request: Pick<LoadRequest, 'isDeployed' | 'text' | 'underWay'> = {},
): Promise<Extract<Loaded, { kind: 'loaded' }>> {
  const { systems } = await engine();
  const loaded = await loadScenario({ file, overrides: flags.set, systems, ...request });
  if (loaded.kind === 'loaded' && programsAmong(loaded.scenario.roles).length > 0) {
    const advice = 'run `orrery hunt` on each machine, with its own --seeds';
    throw new CommandRefused(`${file} has programs, which the workers of a queue do not run: ${advice}`);
  }
  if (loaded.kind === 'loaded') return loaded;
  for (const problem of loaded.problems) terminal.words(problemText(problem));
  throw new CommandRefused(`${file} is invalid and cannot be deployed`);
}

/** The path of a file from the working folder, with slashes, which is also its path in the image. */
export function pathInImage(file: string): string {
  const seen = relative(process.cwd(), resolve(file)).split(sep).join('/');
  if (seen !== '..' && !seen.startsWith('../') && !seen.startsWith('/')) return seen;
  throw new CommandRefused(`${file} is outside of the working folder, which is all that the image holds`);
}

/** The image that the flags name, or the default. */
export function imageOf({ image }: DeployFlags, otherwise: string): string {
  if (image === undefined) return otherwise;
  if (!/^[\w][\w./:@-]*$/u.test(image)) throw new CommandRefused(`--image ${image} is not a valid image name`);
  return image;
}

/** Refuses a folder that contains anything other than a deployment. */
export function refuseForeignFolder(folder: string): void {
  if (!existsSync(folder)) return;
  const names = orRefuse('read', folder, () => readdirSync(folder)).filter(
    (name) => name !== gitIgnoreName && !isDraft(name),
  );
  if (names.length === 0 || [...recordNames, 'Dockerfile', 'keys'].some((name) => names.includes(name))) return;
  throw new CommandRefused(`${folder} holds something else (${names[0]}): name a folder of its own`);
}

/** Gives the folder a .gitignore for secrets that the user adds, if it has none. Folders of secrets have their own. */
export function keepSecretsOutOfGit(folder: string): void {
  const file = join(folder, gitIgnoreName);
  if (!existsSync(file)) createFile(file, '# Secrets stay out of every repository.\n*.pem\n*.token\n*.wallet\n');
}

/** Whether the working folder is Orrery's own repository, and not a project that has it as a dependency. */
export function isOwnRepository(): boolean {
  try {
    return (JSON.parse(decodeText(readFileSync('package.json')).text) as { readonly name?: unknown }).name === 'orrery';
  } catch {
    const need =
      'the working folder has no package.json, and a deployment runs the Orrery that is installed in this folder';
    throw new CommandRefused(
      `${need}: go to the folder of your project, or make one with \`orrery init\` and install its packages`,
    );
  }
}

/** Prints what was written, and where to continue. */
export function reportDeployment(
  fileCount: number,
  words: readonly string[],
  { target, out }: DeployFlags,
  { terminal }: Surroundings,
): number {
  for (const line of words) terminal.words(line);
  terminal.words(`${join(out, 'README.txt')} says what to do with the files.`);
  terminal.result(`deploy=${target} out=${out} files=${fileCount}`);
  return exitCodes.pass;
}
