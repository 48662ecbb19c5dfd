/**
 * Keeps hunts and studies from reusing runs whose inputs Orrery cannot know.
 *
 * A trainer, a project or a role's package may read anything, so no digest shows that an earlier result still holds.
 * The key of such a run therefore ends with a *stamp*, the time at which its hunt or study began. Only a command that
 * resumes takes the stamp of an earlier one. The stamp is part of the key, so it also holds for a queue's database and
 * for the ledgers of its workers.
 */
import { isProgramFile } from '../../kernel/user-code/programs.ts';
import { isProgramPath } from '../../scenario/programs/program-roles.ts';
import { textsOfRoles } from '../../scenario/roles/role-files.ts';
import type { RunKey } from './entry.ts';
import type { Ledger } from './ledger.ts';

/** A stamp is a number of milliseconds in this many hexadecimal digits. It replaces the last digits of a digest. */
const stampDigits = 12;

/** Matches code that may load or read more than its imports show. A false match only costs time. */
const outsideReads = /\b(?:require|import)\s*\(|\bnode:(?:fs|module|child_process|sqlite)\b|\bprocess\.(?:env|get)/u;

/** Whether runs with these role files and data files may depend on something that is not in their keys. */
export function hasUnknownInputs(roleFiles: readonly string[], dataNames: readonly string[]): boolean {
  if (dataNames.some(isProgramFile)) return true;
  // The digest of a Node program covers its packages and files, and it can read nothing else.
  const texts = textsOfRoles(roleFiles.filter((path) => !isProgramPath(path)));
  return texts === undefined || texts.some((text) => outsideReads.test(text));
}

export const withoutStamp = (digest: string): string => digest.slice(0, -stampDigits);

/**
 * Returns a function that stamps a digest. If the command `resumes`, the stamp is the latest that any of `keys` has in
 * the ledger. It is the same for all, so that results of different commands are never mixed. Throws `LedgerRefused`.
 */
export function chooseStamp(
  ledger: Ledger,
  keys: readonly Omit<RunKey, 'seed'>[],
  resumes: boolean,
): (digest: string) => string {
  const latest = keys.reduce((soFar, { code, scenario }) => {
    const stamp = ledger.findLastScenario(code, withoutStamp(scenario))?.slice(-stampDigits) ?? '0';
    return Math.max(soFar, Number.parseInt(stamp, 16));
  }, 0);
  const stamp = resumes && latest > 0 ? latest : Math.max(Date.now(), latest + 1);
  return (digest) => withoutStamp(digest) + stamp.toString(16).padStart(stampDigits, '0');
}

/** How to go on after an early end, as a part of a sentence. */
export const describeResuming = (isStamped: boolean): string =>
  isStamped
    ? 'the same command with --resume continues from there, as long as your packages and data stay the same'
    : 'the same command continues from there';
