/**
 * Turns work from a queue into a plan that this machine can execute, or says why it cannot.
 *
 * Roles are code: only files inside the working folder are imported, and only if their digests match the sender's
 * files. The key that results are kept under is computed again here, so a machine whose data differ finds out before it
 * runs anything.
 */
import { realpathSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { problemText } from '../../scenario/problems.ts';
import { isProgramPath } from '../../scenario/programs/program-roles.ts';
import { openScenario } from '../../scenario/resolve.ts';
import { roleFileDigest } from '../../scenario/roles/role-files.ts';
import { nodeAt, plainValue } from '../../scenario/text/source.ts';
import { planScenario, type Planned } from '../hunt/plan.ts';
import type { HuntPlan, HuntScenario } from '../hunt/work.ts';
import { withoutStamp } from '../results/unknown-inputs.ts';
import { QueueRefused } from './address.ts';
import type { QueuedWork } from './batch.ts';

export interface ServingOptions {
  /** The working folder, absolute. */
  readonly folder: string;
  readonly systems: readonly SystemDefinition[];
  readonly dataFolder: string | undefined;
}

export type ServedWork =
  | { readonly kind: 'served'; readonly plan: HuntPlan }
  /** The end of a sentence that begins with the scenario's name. */
  | { readonly kind: 'refused'; readonly why: string };

const refused = (why: string): ServedWork => ({ kind: 'refused', why });

/** Throws `QueueRefused` for a scenario that has programs. */
export function refusePrograms({ file, roleFiles }: HuntScenario): void {
  if (!roleFiles.some(({ path }) => isProgramPath(path))) return;
  const reason = 'has programs, and the workers of a queue may have other packages or another Node';
  throw new QueueRefused(`${file} ${reason}: hunt without a queue, and give each machine its own --seeds`);
}

/** The work of a scenario as it is sent. Throws `QueueRefused` for roles that other machines could not find. */
export function queuedWork(code: string, scenario: HuntScenario, folder: string): QueuedWork {
  const { name, digest, text, overrides, data } = scenario;
  const file = relative(folder, resolve(folder, scenario.file));
  const isInside = file !== '' && !isAbsolute(file) && !file.startsWith('..');
  refusePrograms(scenario);
  if (!isInside && scenario.roleFiles.length > 0) {
    throw new QueueRefused(
      `${scenario.file} has its own role files, so it must be inside the working folder, which every worker has`,
    );
  }
  return {
    code,
    scenario: digest,
    name,
    text,
    overrides,
    data,
    // Without roles the path is only a name, and a local path means nothing to other machines.
    file: isInside ? file.split(sep).join('/') : `${name}.yaml`,
    roleFiles: scenario.roleFiles.map(({ written, digest: fileDigest }) => ({ written, digest: fileDigest })),
  };
}

/** Validates queued work and plans it on this machine. Throws only for bugs of Orrery. */
export async function serveWork(work: QueuedWork, seed: number, serving: ServingOptions): Promise<ServedWork> {
  const planned = await planForeignWork(work, seed, serving);
  if (typeof planned === 'string') return refused(planned);
  const { scenario } = planned;
  const otherData = Object.keys(work.data).find((name) => scenario.data[name] !== work.data[name]);
  if (otherData !== undefined) return refused(`needs ${otherData} as its sender has it, and the file here differs`);
  if (withoutStamp(scenario.digest) !== withoutStamp(work.scenario)) {
    return refused('has a different key here than on the sender');
  }
  const stamped = { ...scenario, digest: work.scenario };
  return { kind: 'served', plan: { code: work.code, scenarios: [stamped], seeds: [] } };
}

/** Plans a text that came through a queue, or says why not, as the end of a sentence. */
export async function planForeignWork(
  work: QueuedWork,
  seed: number,
  { folder, systems, dataFolder }: ServingOptions,
): Promise<Planned | string> {
  const file = resolve(folder, work.file);
  if (!isWithin(folder, file)) return `names ${work.file}, which is outside of the working folder`;
  const wrongRole = wrongWithRoles(work, file, folder);
  if (wrongRole !== undefined) return wrongRole;
  const refuseModule = (written: string): string | undefined => wrongWithFile('module', written, work, file, folder);
  const request = { overrides: work.overrides, seeds: [seed], systems, dataFolder, refuseModule, isForeign: true };
  const planned = await planScenario(file, request, work.text);
  if (planned.kind === 'refused') return `cannot be made here: ${planned.problems.map(problemText)[0] ?? ''}`;
  return planned;
}

/** What is wrong with the role files, checked before any of them is imported. */
function wrongWithRoles(work: QueuedWork, file: string, folder: string): string | undefined {
  const opened = openScenario(work.text, file, work.overrides);
  if (opened.kind === 'refused') return `cannot be read: ${opened.problems.map(problemText)[0] ?? ''}`;
  const roles = nodeAt(opened.root, ['roles']);
  const rolePaths = roles === undefined ? [] : Object.values((plainValue(roles) ?? {}) as Record<string, unknown>);
  return rolePaths
    .map((written) => wrongWithFile('role file', String(written), work, file, folder))
    .find((wrong) => wrong !== undefined);
}

function wrongWithFile(
  what: string,
  written: string,
  { roleFiles }: QueuedWork,
  file: string,
  folder: string,
): string | undefined {
  const digest = roleFiles.find((roleFile) => roleFile.written === written)?.digest;
  if (digest === undefined) return `names the ${what} ${written} without its digest`;
  const localDigest = digestWithin(folder, resolve(dirname(file), written));
  if (localDigest === undefined) return `needs the ${what} ${written}, which is not inside the working folder here`;
  return localDigest === digest
    ? undefined
    : `needs the ${what} ${written} as its sender has it, and the file here differs`;
}

/** The digest of a file after following links; undefined if the file is not inside the folder. */
function digestWithin(folder: string, path: string): string | undefined {
  try {
    const real = realpathSync(path);
    return isWithin(realpathSync(folder), real) ? toHex(roleFileDigest(real)) : undefined;
  } catch {
    return undefined;
  }
}

function isWithin(folder: string, path: string): boolean {
  const steps = relative(folder, path);
  return steps !== '' && !isAbsolute(steps) && steps !== '..' && !steps.startsWith(`..${sep}`);
}
