/** The flags of `orrery market join` by which an owner installs its own models. */
import { relative } from 'node:path';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { folderOf, type Call } from '../../../../chain/cli/flags.ts';
import { nameModelFiles } from '../../../../learning/cli/model-files.ts';

export interface InstallingFlags {
  readonly model?: readonly string[];
  readonly trainer?: string;
  readonly foreignWeights?: boolean;
}

/** Values of the node's scenario, by their paths. A trainer runs in the folder where it was named. */
export function installedBy(call: Call<InstallingFlags>, role: string): [path: string, value: string][] {
  const { model, trainer, foreignWeights = false } = call.flags;
  if (role !== 'owner' && (model !== undefined || trainer !== undefined)) {
    throw new CommandRefused('only an owner installs models: leave out --model and --trainer');
  }
  if (foreignWeights && trainer === undefined) throw new CommandRefused('--foreign-weights goes with --trainer');
  const folder = folderOf(call);
  const values = {
    ...(model !== undefined && { 'owner.models': nameModelFiles(model, folder) }),
    ...(trainer !== undefined && {
      'owner.trainer': trainer,
      'owner.foreignWeights': foreignWeights,
      programFolder: relative(folder, '.') || '.',
    }),
  };
  return Object.entries(values).map(([path, value]) => [path, JSON.stringify(value)]);
}
