/** The flag `--model`, by which a node's owner installs TypeScript models. */
import { statSync } from 'node:fs';
import { parse, relative } from 'node:path';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { faultOfModelName } from '../../../protocols/learning/learner/installed-models.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';

/** Names each model after its file, and gives its path from `folder`. Throws `CommandRefused`. */
export function nameModelFiles(files: readonly string[], folder: string): Record<string, string> {
  const models = new Map<string, string>();
  for (const file of files) {
    if (!isModulePath(file) || statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
      throw new CommandRefused(`--model takes the TypeScript file of a model, and ${file} is none`);
    }
    const { name } = parse(file);
    const fault = models.has(name) ? 'another model has it' : faultOfModelName(name);
    if (fault !== undefined) throw new CommandRefused(`rename ${file}, whose name others will use: ${fault}`);
    models.set(name, relative(folder, file));
  }
  return Object.fromEntries(models);
}
