/**
 * Adds remarks to findings about causes that their own messages cannot show, such as a datagram that a fault corrupted
 * earlier, or why a trigger never fired.
 */
import type { Finding } from '../judge/verdict.ts';
import type { Observation } from '../kernel/properties.ts';
import { toSecondsText, type Micros } from '../kernel/time.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

const interruptionsToldMax = 3;

/** A role may have been given a message that no node sent. `corruptions` has the time at which each fault first corrupted a datagram. */
export function withCorruptionRemark(
  finding: Finding,
  corruptions: ReadonlyMap<string, Micros> | undefined,
  { faults }: ResolvedScenario,
): Finding {
  if (!faults.some(({ id }) => (corruptions?.get(id) ?? Infinity) <= finding.at)) return finding;
  // Failures without a property are grouped by their first line, so that line stays as it is.
  return withRemark(finding, `${finding.property === '' ? '\n' : ' '}(after a fault corrupted a datagram)`);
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

/** Finds misspelt fields under `where`. Only a run can, because charts and programs do not declare their fields. */
export class TriggerFields {
  readonly #awaited: readonly { readonly id: string; readonly kind: string; readonly field: string }[];
  /** By awaited kind, the fields that its observations had; null before the first one. */
  readonly #seen: Map<string, Set<string> | null>;

  constructor({ faults, calls }: ResolvedScenario) {
    this.#awaited = [...faults.filter(({ drawn }) => !drawn), ...(calls?.written ?? [])].flatMap(({ id, trigger }) =>
      trigger.kind === 'record' ? Object.keys(trigger.where).map((field) => ({ id, kind: trigger.record, field })) : [],
    );
    this.#seen = new Map(this.#awaited.map(({ kind }) => [kind, null]));
  }

  observe({ kind, data }: Observation): void {
    if (!this.#seen.has(kind)) return;
    const fields = this.#seen.get(kind) ?? new Set<string>();
    for (const field of Object.keys(data)) fields.add(field);
    this.#seen.set(kind, fields);
  }

  /** Warns of each awaited field that no observation of its kind had. */
  warnOfUnseen(): void {
    for (const { id, kind, field } of this.#awaited) {
      const fields = this.#seen.get(kind);
      if (!fields || fields.has(field)) continue;
      const known = [...fields].join(', ') || 'none';
      warnOnce(`\`where\` of ${id} names the field "${field}", which no ${kind} of this run had: they had ${known}`);
    }
  }
}
