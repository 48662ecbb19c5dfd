/** Checks the Python packages of an image against the imports of a trainer. */
import { spawnSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { textOf } from '../../../deploy/edited-files.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { choosePython } from '../../../platform/subprocesses/program-environment.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf } from '../../../terminal/deployment-record.ts';
import { packageRoot } from '../init/init-manifest.ts';

export interface PythonCode {
  readonly folder: string;
  /** The files that the trainer is known to run. */
  readonly scripts: readonly string[];
  /** All its files in the image. */
  readonly paths: readonly string[];
  readonly isPrivate: boolean;
}

const checker = join(packageRoot, 'sdk/python/orrery_trainer/missing_packages.py');

/** Throws `CommandRefused` if the image lacks a package that the trainer imports. Returns a note if that is not known. */
export function refuseMissingPackages(code: PythonCode, requirementsFile: string | undefined): string[] {
  const { folder, scripts, paths, isPrivate } = code;
  const fromFolder = (files: readonly string[]): string[] =>
    files.filter((file) => file.endsWith('.py')).map((file) => relative(folder, file));
  const requirements = requirementsFile === undefined ? null : textOf(contentOf(requirementsFile)!);
  const input = JSON.stringify([fromFolder(scripts), fromFolder(paths), requirements, isPrivate]);
  const python = choosePython(folder, process.env);
  const { status, stdout } = spawnSync(python, [checker], { cwd: folder, input, encoding: 'utf8' });
  if (status !== 0) return [`${python} could not check that requirements.txt lists all that the trainer imports.`];

  const missing = Object.entries(JSON.parse(stdout) as Record<string, string>);
  if (missing.length === 0) return [];
  const packages = printable(missing.map(([name, path]) => `${name} (for ${path})`).join(', '));
  const remedy = `add a line for each to ${requirementsFile ?? 'a new file requirements.txt'}`;
  throw new CommandRefused(`the trainer would not start in its image, which lacks ${packages}: ${remedy}`);
}

/** Whether the image gets a library that downloads pretrained models from Hugging Face. */
export const listsHubLibrary = (requirementsFile: string): boolean =>
  /^\s*(?:huggingface.hub|(?:sentence.)?transformers|peft|timm|diffusers)\b/imu.test(
    textOf(contentOf(requirementsFile)!),
  );
