/**
 * Writes a shrunk scenario to a file, and verifies the file by loading and running it.
 *
 * A file goes into scenarios/found only at the user's request. Its name is the violated property plus a few digits of a
 * digest of the trace, so that two failures of one property do not collide.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { failsTheSameWay } from '../../judge/failure-shape.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { isProgramFile } from '../../kernel/user-code/programs.ts';
import { keepEarlierContent, type OnKept } from '../../platform/own-files.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { replaceFile } from '../../platform/whole-file.ts';
import { TrialRunner, trialEnd } from '../../run/trial.ts';
import { withRolesSeenFrom } from '../../scenario/load-roles.ts';
import { loadScenario } from '../../scenario/load.ts';
import type { OpenedRun } from './failing-run.ts';
import type { Shrunk } from './shrink.ts';
import { slugOf } from './slug.ts';
import { cutShort, storyOf, withStory, type Origin } from './story.ts';
import { tell, withModulesInPlace } from './tell.ts';

/** The folder of failures that are kept under version control. */
export const foundFolder = join('scenarios', 'found');

/** Points to scenario.schema.json, relative to that folder. The schema covers only the built-in roles. */
const schemaLine = '# yaml-language-server: $schema=../../scenario.schema.json\n';

export interface KeepRequest {
  readonly shrunk: Shrunk;
  readonly run: OpenedRun;
  readonly origin: Origin;
  /** The file to write; undefined to write into `foundFolder`. */
  readonly file: string | undefined;
  readonly systems: readonly SystemDefinition[];
  /** Receives the place of an earlier file with other content, which the user may have edited. */
  readonly onKept?: OnKept;
}

/**
 * Writes the file and gives its path. Throws `FolderRefused` where it cannot be written, or does not fail as it should.
 */
export async function keepShrunk({ shrunk, run, origin, file, systems, onKept }: KeepRequest): Promise<string> {
  const wanted = file ?? join(foundFolder, `${slugOf(shrunk)}-${digestOf(shrunk)}.yaml`);
  const path =
    shrunk.cut !== null && (await isFinished(wanted)) ? wanted.replace(/(\.ya?ml)?$/u, '.unfinished$1') : wanted;
  const scenario = withModulesInPlace(withRolesSeenFrom(withStory(shrunk), run.file, dirname(path), run.files));
  const fitsSchema = file === undefined && Object.keys(scenario.roles).length === 0;
  const text = `${fitsSchema ? schemaLine : ''}${tell(scenario, run.registry, storyOf(shrunk, origin, path))}`;
  const temporary = `${path}.${process.pid}.tmp.yaml`;
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(temporary, text);
    await refuseAnother(temporary, { shrunk, run, systems });
    await rm(temporary);
  } catch (error) {
    // A file that does not run as it should is left for the user to examine; the message names it.
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    await rm(temporary, { force: true });
    throw new FolderRefused(`cannot write ${path}: ${error.message}`, path, error);
  }
  keepEarlierContent(path, text, onKept);
  replaceFile(path, text);
  return path;
}

/** Whether the file exists and comes from completed shrinking; a result that was cut short must not replace it. */
async function isFinished(path: string): Promise<boolean> {
  const text = await readFile(path, 'utf8').catch(() => undefined);
  return text !== undefined && !text.includes(cutShort);
}

function digestOf({ execution }: Shrunk): string {
  return toHex(sha256Node(new TextEncoder().encode(execution.traceWithoutHeader))).slice(0, 8);
}

/**
 * Runs the written file. Only the name and description may have changed, so the trace after the header must be the
 * same.
 */
async function refuseAnother(
  file: string,
  { shrunk, run, systems }: Pick<KeepRequest, 'shrunk' | 'run' | 'systems'>,
): Promise<void> {
  const loaded = await loadScenario({ file, overrides: [], systems });
  if (loaded.kind === 'refused') {
    throw new FolderRefused(`the shrunk scenario cannot be read again: ${loaded.problems[0]!.message}`, file);
  }
  const execution = await new TrialRunner().execute(loaded.scenario, { registry: loaded.registry, files: run.files });
  const { shape } = trialEnd(execution);
  // A trainer process may answer differently each time, so then only the failure has to recur.
  const isSame =
    [...run.files.keys()].some(isProgramFile) || execution.traceWithoutHeader === shrunk.execution.traceWithoutHeader;
  // The file's `about` quotes the failure, so loading it may have masked more. Both shapes must be masked alike.
  const { shape: wanted } = trialEnd(shrunk.execution);
  if (isSame && shape !== null && wanted !== null && failsTheSameWay(shape, wanted)) return;
  throw new FolderRefused(`the file of the shrunk scenario, ${file}, does not reproduce the shrunk run`, file);
}
