/** The flags of `orrery market join` by which an owner installs its own models. */
import { statSync } from 'node:fs';
import { parse, relative } from 'node:path';
import { isModulePath } from '../../../../../kernel/modules.ts';
import { faultOfModelName } from '../../../../../protocols/market/home/options.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { folderOf, type Call } from '../../../../chain/cli/flags.ts';

export interface InstallingFlags {
  readonly model?: readonly string[];
  readonly trainer?: string;
  readonly foreignWeights?: boolean;
}

function modelsOf(files: readonly string[], folder: string): Record<string, string> {
  const models = new Map<string, string>();
  for (const file of files) {
    if (!isModulePath(file) || statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
      throw new CommandRefused(`--model takes the TypeScript file of a model, and ${file} is none`);
    }
    const { name } = parse(file);
    const fault = models.has(name) ? 'another model has it' : faultOfModelName(name);
    if (fault !== undefined) throw new CommandRefused(`rename ${file}, whose name leases will use: ${fault}`);
    models.set(name, relative(folder, file));
  }
  return Object.fromEntries(models);
}

/** Values of the node's scenario, by their paths. A trainer runs in the folder where it was named. */
export function installedBy(call: Call<InstallingFlags>, role: string): [path: string, value: string][] {
  const { model, trainer, foreignWeights = false } = call.flags;
  if (role !== 'owner' && (model ?? trainer) !== undefined) {
    throw new CommandRefused('only an owner installs models: leave out --model and --trainer');
  }
  if (foreignWeights && trainer === undefined) throw new CommandRefused('--foreign-weights goes with --trainer');
  const folder = folderOf(call);
  const values = {
    ...(model !== undefined && { 'owner.models': modelsOf(model, folder) }),
    ...(trainer !== undefined && {
      'owner.trainer': trainer,
      'owner.foreignWeights': foreignWeights,
      programFolder: relative(folder, '.') || '.',
    }),
  };
  return Object.entries(values).map(([path, value]) => [path, JSON.stringify(value)]);
}
