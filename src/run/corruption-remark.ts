/** Tells the reader of a failure that a role may have been given a message which no node sent. */
import type { Finding } from '../judge/verdict.ts';
import type { Micros } from '../kernel/time.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

/** `corruptions` has the time at which each fault first corrupted a datagram. */
export function withCorruptionRemark(
  finding: Finding,
  corruptions: ReadonlyMap<string, Micros> | undefined,
  { faults, draws }: ResolvedScenario,
): Finding {
  if (!['fail', 'crash', 'stalled'].includes(finding.class)) return finding;
  const earlier = faults.filter(({ id }) => (corruptions?.get(id) ?? Infinity) <= finding.at);
  if (earlier.length === 0) return finding;
  const remark =
    (draws ?? 1) < 3 && earlier.some(({ drawn }) => drawn)
      ? '(after chaos corrupted a datagram; with "draws: 3" it corrupts none)'
      : '(after a fault corrupted a datagram)';
  // Failures without a property are grouped by their first line, so that line stays as it is.
  const [first, ...others] = finding.message.split('\n');
  const separator = finding.property === '' ? '\n' : ' ';
  return { ...finding, message: [`${first}${separator}${remark}`, ...others].join('\n') };
}
