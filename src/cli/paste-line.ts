/** The command to paste that repeats a run, quoted for a POSIX shell. */
import { listSetFlags } from '../platform/masking.ts';
import { shellWord } from '../platform/user-shell.ts';
import { scenarioArgument } from '../scenario/project-name.ts';

/** The arguments of a run on the command line. */
export interface PastedRun {
  readonly verb: 'run' | 'replay' | 'shrink' | 'why';
  readonly scenario: string;
  readonly seed: number;
  readonly overrides: readonly string[];
  readonly world: string;
  /** The live run that it reproduces. */
  readonly fromJournal?: string;
  /** The run that it continues. */
  readonly resume?: string | undefined;
  readonly webgpu?: string | undefined;
}

/** The arguments of a study on the command line. */
export interface PastedStudy {
  readonly grid: 'full' | 'small';
  readonly seeds?: string;
  readonly set: readonly string[];
  readonly gallery?: string;
  readonly world?: string | undefined;
}

/** `npx orrery run scenarios/a.yaml --seed 7 --set network.loss=1%` */
export function pasteLine({ verb, scenario, seed, overrides, world, fromJournal, resume, webgpu }: PastedRun): string {
  const sets = listSetFlags(overrides);
  const worlds = world === 'sim' ? [] : ['--world', world, ...(webgpu === undefined ? [] : ['--webgpu', webgpu])];
  const journal = fromJournal === undefined ? [] : ['--from-journal', fromJournal];
  const earlier = resume === undefined ? [] : ['--resume', resume];
  const subject = [scenarioArgument(scenario), '--seed', String(seed)];
  return ['npx', 'orrery', verb, ...subject, ...worlds, ...sets, ...journal, ...earlier].map(shellWord).join(' ');
}

/** `npx orrery study sims/a.yaml --grid small`, with the flags that affect the results. */
export function studyPasteLine(files: readonly string[], flags: PastedStudy): string {
  const { grid, seeds, set, gallery, world } = flags;
  const words = [
    ...(world === undefined ? [] : ['--world', world]),
    ...(grid === 'full' ? [] : ['--grid', grid]),
    ...(seeds === undefined ? [] : ['--seeds', seeds]),
    ...listSetFlags(set),
    ...(gallery === undefined ? [] : ['--gallery', gallery]),
  ];
  return ['npx', 'orrery', 'study', ...files, ...words].map(shellWord).join(' ');
}
