/**
 * Handles a stored run that this code does not reproduce, because other code made it: another version of Orrery, of its
 * role files or its scenario.
 *
 * That is not a verdict about the run. Its record can still be read, and its scenario can be run again.
 */
import type { Finding } from '../judge/verdict.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { unnamedVersion } from '../kernel/verdicts/unnamed-version.ts';
import { sha256Node } from '../platform/sha256.ts';
import { version } from '../platform/version.ts';
import { runId } from '../scenario/identity.ts';
import { roleFilesOf } from '../scenario/roles/role-files.ts';
import { againLine, type OpenRun } from './folder/open.ts';
import type { RunResult } from './result.ts';
import type { StoredScenario } from './stored-scenario.ts';

/** Whether a run was made by other code than this. */
export function isMadeByOtherCode(
  { verdict }: Pick<OpenRun, 'verdict'>,
  { file, scenario, files }: StoredScenario,
): boolean {
  const data = Object.fromEntries([...files].map(([name, bytes]) => [name, toHex(sha256Node(bytes))]));
  return runId(scenario, roleFilesOf(scenario, file), data) !== verdict.id;
}

/** Says that the programs of a run were on another version of Node than this one, as a sentence without a full stop. */
export function otherNodeWords({ node }: Pick<OpenRun['verdict'], 'node'>): string | undefined {
  if (node === undefined || node === process.version) return undefined;
  return `the programs of this run were on Node ${node}, and this is Node ${process.version}, whose library may differ`;
}

/** The result of a replay that found a difference in a run made by other code. `folder` is how the user names it. */
export function endOfOtherCode({ verdict }: Pick<OpenRun, 'verdict'>, folder: string, difference: Finding): RunResult {
  const reason =
    'this run was made by another version of Orrery, its role files or its scenario, and is not repeated bit for bit';
  const message = `${otherNodeWords(verdict) ?? reason}: ${difference.message}`;
  const madeBy = verdict.orrery ?? unnamedVersion;
  const replay = againLine(folder);
  return {
    verdict: { ...verdict, verdict: 'invalid', findings: [{ ...difference, class: 'invalid', message }], replay },
    report: [
      `INVALID  ${verdict.scenario}, seed ${verdict.seed}`,
      message,
      ...(madeBy === version() ? [] : [`Orrery ${madeBy} made it, and this is Orrery ${version()}`]),
      'report, ui and export read it as before; to run it again, as this version does:',
      `  ${replay}`,
    ].join('\n'),
    folder: null,
  };
}
