/** Tells the reader of a failure about earlier damage that the failure's own message cannot show. */
import type { Finding } from '../judge/verdict.ts';
import { toSecondsText, type Micros } from '../kernel/time.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

const interruptionsToldMax = 3;

/** A role may have been given a message that no node sent. `corruptions` has the time at which each fault first corrupted a datagram. */
export function withCorruptionRemark(
  finding: Finding,
  corruptions: ReadonlyMap<string, Micros> | undefined,
  { faults, draws }: ResolvedScenario,
): Finding {
  const earlier = faults.filter(({ id }) => (corruptions?.get(id) ?? Infinity) <= finding.at);
  if (earlier.length === 0) return finding;
  const remark =
    (draws ?? 1) < 3 && earlier.some(({ drawn }) => drawn)
      ? '(after chaos corrupted a datagram; with "draws: 3" it corrupts none)'
      : '(after a fault corrupted a datagram)';
  // Failures without a property are grouped by their first line, so that line stays as it is.
  return withRemark(finding, `${finding.property === '' ? '\n' : ' '}${remark}`);
}

/** Says where the latest kills before a failure fell inside file calls. `interruptions` has the time of each. */
export function withInterruptionRemark(
  finding: Finding,
  interruptions: ReadonlyMap<string, Micros> = new Map(),
): Finding {
  const earlier = [...interruptions].filter(([, atUs]) => atUs <= finding.at).sort(([, a], [, b]) => a - b);
  const remarks = earlier.slice(-interruptionsToldMax).map(([words, atUs]) => `at ${toSecondsText(atUs)} s, ${words}`);
  // The nodes that a first line names are part of a failure's shape, which must not depend on the number of kills.
  return remarks.length === 0 ? finding : withRemark(finding, `\n(${remarks.join('; ')})`);
}

function withRemark(finding: Finding, remark: string): Finding {
  if (!['fail', 'crash', 'stalled'].includes(finding.class)) return finding;

  const [first, ...others] = finding.message.split('\n');
  return { ...finding, message: [`${first}${remark}`, ...others].join('\n') };
}
