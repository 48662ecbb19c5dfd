/**
 * The code of an installed bundle, and how a task runs it. It always runs in another process than the peer, from files
 * that have just been compared with the digest which the owner named.
 */

import { ActRefused } from '../../../crypto/acts.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { TaskRefused, type TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { computePackedTask } from '../../../kernel/user-code/packed-tasks.ts';
import { runWithPackedProgram } from '../../../kernel/user-code/programs.ts';
import { faultOfModelName, trainerModel, type Installed } from '../../learning/learner/installed-models.ts';
import { rootOf } from './acts.ts';
import { refusalWords } from './limits.ts';
import { readTar, writeTar, type BundleFile } from './tar.ts';
import { readCommandNeeds } from './trainer-command.ts';

/** What runs of a bundle: the command of a trainer, or the path of a TypeScript model among its files. */
export type BundleEntry = { readonly trainer: string } | { readonly model: string };

/** A bundle that may run. */
export type BundleCode = { readonly digest: string; readonly archive: BlobRef; readonly entry: BundleEntry };

/** The name by which a training asks for the model: `trainer`, or that of the file without its folder and ending. */
export const modelNameOf = (entry: BundleEntry): string =>
  'trainer' in entry ? trainerModel : entry.model.replace(/^.*\//u, '').replace(/\.[^.]*$/u, '');

/** The entry that an owner has chosen, or why the choice is wrong. */
export function readEntry({
  trainer,
  model,
}: {
  readonly trainer?: string;
  readonly model?: string;
}): BundleEntry | string {
  if (trainer !== undefined && model === undefined) return { trainer };
  if (trainer !== undefined || model === undefined) {
    return 'give either `trainer`, a command, or `model`, a file of the bundle';
  }
  if (!isModulePath(model)) return `\`model\` takes the TypeScript file of a model, and ${model} is none`;
  const entry = { model: model.replace(/^(?:\.\/)+/u, '') };
  const fault = faultOfModelName(modelNameOf(entry));
  return fault === undefined ? entry : `rename ${model}, whose name is that of the model: ${fault}`;
}

/** Describes a bundle to the training tasks in the same form as a trainer or model that the peer was started with. */
export function installedCodeOf({ digest, entry }: BundleCode): Installed {
  return 'trainer' in entry ? entry : { models: { [modelNameOf(entry)]: `${entry.model}#${digest}` } };
}

function readFiles(archive: Uint8Array): BundleFile[] {
  try {
    return readTar(archive);
  } catch (error) {
    throw error instanceof ActRefused ? new TaskRefused(refusalWords(error.message)) : error;
  }
}

function checkScript(command: string, files: readonly BundleFile[]): void {
  const { program, file } = readCommandNeeds(command);
  if (file === undefined) return;
  // Interpreters also run a folder, and Node adds a missing ending.
  const prefixes = [`${file}/`, ...(program?.endsWith('node') === true ? [`${file}.`] : [])];
  const paths = files.map(({ path }) => path);
  if (paths.some((path) => path === file || prefixes.some((prefix) => path.startsWith(prefix)))) return;
  const ending = /\.\w+$/u.exec(file)?.[0] ?? '';
  const alike = paths.filter((path) => path.endsWith(ending));
  const shown = (alike.length > 0 ? alike : paths).slice(0, 5).join(', ');
  throw new TaskRefused(`the command runs ${file}, which the bundle lacks: name one of its files, such as ${shown}`);
}

/** Gives the digest of a tar archive, and the archive as a receiver stores it. Runs nothing. Throws `TaskRefused`. */
export function inspectBundle(
  tar: Uint8Array,
  entry: BundleEntry,
): { readonly digest: string; readonly archive: Uint8Array } {
  const files = readFiles(tar);
  if ('trainer' in entry) checkScript(entry.trainer, files);
  if ('model' in entry && !files.some(({ path }) => path === entry.model)) {
    const modules = files.map(({ path }) => path).filter(isModulePath);
    const others = modules.length === 0 ? 'nor any other TypeScript file' : `but ${modules.slice(0, 5).join(', ')}`;
    throw new TaskRefused(`the bundle has no file ${entry.model}, ${others}`);
  }
  return { digest: rootOf(files), archive: writeTar(files) };
}

/** A task of a peer whose model is that of a bundle. `run` computes it in this process. */
interface ModelTask<Result> {
  readonly task: string;
  readonly input: ValueMap;
  readonly run: () => Result;
}

/** Computes a task with the code of a bundle. Throws `TaskRefused`. */
export function runWithBundle<Result extends Value>(
  { digest, archive, entry }: BundleCode,
  { task, input, run }: ModelTask<Result>,
  context: TaskContext,
): Result {
  const files = readFiles(context.read(archive));
  if (rootOf(files) !== digest) {
    throw new TaskRefused(
      "the stored bundle does not have the installed digest: the peer's owner must install it again",
    );
  }
  const program = { id: JSON.stringify([digest, entry]), files };
  if ('trainer' in entry) return runWithPackedProgram({ ...program, command: entry.trainer }, run);
  const module = { path: entry.model, digest };
  return computePackedTask(program, { role: 'peer', task, input, module }, context) as Result;
}
