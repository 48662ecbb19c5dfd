/**
 * `orrery run --resume RUN`: gives a scenario the folder of an earlier run, which may be anywhere, under a fixed name.
 */
import { existsSync, realpathSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import type { SystemDefinition } from '../../../authoring/actors/system.ts';
import { checkpointFile } from '../../../authoring/protocols/results/checkpoints.ts';
import { namedRun } from '../../../run/folder/named-run.ts';
import { runFiles } from '../../../run/folder/place.ts';
import { storedVerdict } from '../../../run/folder/succession.ts';
import { vocabularyOf } from '../../../scenario/registry.ts';
import { runOfCheckpoint } from '../../../scenario/stored/resumed.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { LoadedScenario } from '../../../terminal/surroundings.ts';

/** No path of the machine gets into the scenario, so the trace does not depend on where the folder is. */
const name = 'earlier-run';

export interface EarlierRun {
  readonly name: string;
  /** Without links, since `latest` will name the new run. */
  readonly folder: string;
  /** What makes the scenario continue from it, as `--set` takes it. */
  readonly override: string;
}

/** Finds the run that `--resume` names. Throws `CommandRefused` if this run cannot continue from it. */
export function earlierRun(run: string, systems: readonly SystemDefinition[], usesWebGpu: boolean = false): EarlierRun {
  const [key] = systems
    .flatMap(({ roles }) => roles)
    .flatMap(({ protocols }) => protocols)
    .flatMap(({ section, outcome }) =>
      section === undefined || outcome?.checkpoints === undefined ? [] : [`${section.key}.${outcome.checkpoints.key}`],
    );
  if (key === undefined) {
    throw new CommandRefused('--resume needs a protocol that writes checkpoints, and there is none');
  }
  const folder = namedRun(run);
  if (![checkpointFile, runFiles.model].some((file) => existsSync(join(folder, file)))) {
    throw new CommandRefused(
      `${folder} has no ${checkpointFile} and no ${runFiles.model}: ` +
        '--resume takes the folder of a run that finished a round',
    );
  }
  const verdict = storedVerdict(runOfCheckpoint(realpathSync(folder)));
  if (!usesWebGpu && typeof verdict === 'object' && verdict.numerics !== undefined) {
    throw new CommandRefused(
      `${folder} was trained through WebGPU (${verdict.numerics}), so no bit-exact run continues it: ` +
        'resume it in a live world with --webgpu',
    );
  }
  return { name, folder: relative('.', realpathSync(folder)) || '.', override: `${key}=${name}` };
}

/** Throws `CommandRefused` for a scenario that no checkpoint continues. */
export function requireResumable({ scenario, registry }: LoadedScenario, { folder }: EarlierRun): void {
  const roles = Object.keys(scenario.nodes).filter((role) => scenario.nodes[role]!.length > 0);
  const protocols = [...vocabularyOf(registry, roles).protocols.values()].filter(
    ({ outcome }) => outcome !== undefined,
  );
  if (protocols.some(({ outcome }) => outcome?.checkpoints !== undefined)) return;
  const key = protocols
    .map(({ section }) => section?.key)
    .find((one) => one !== undefined && 'start' in (scenario.sections[one] ?? {}));
  const remedy =
    key === undefined
      ? ''
      : `. To train on from the earlier model, copy ${join(folder, runFiles.model)} ` +
        `beside the scenario, and write "start: ${runFiles.model}" under ${key}. Rounds and optimisers then start from the beginning`;
  throw new CommandRefused(
    `--resume cannot continue ${scenario.name}, because its runs write no ${checkpointFile} file${remedy}`,
  );
}

/** How the name of the new run's folder ends: never as that of the earlier one, which it would displace. */
export function resumedEnding(earlier: string | undefined): string {
  if (earlier === undefined) return '';
  const found = /-resumed(?:-(\d+))?(?:-live-\d+)?$/u.exec(basename(runOfCheckpoint(earlier)));
  return found === null ? '-resumed' : `-resumed-${Number(found[1] ?? 1) + 1}`;
}
