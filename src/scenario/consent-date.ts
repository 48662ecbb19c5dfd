/**
 * The key `consent.date` of a section, by which a run judges the dates of consents (kernel/consent-date.ts).
 *
 * The key is taken out of its section before that is decoded. So it switches on nothing else of `consent`, no node gets
 * it, and it is never kept as a default.
 */
import type { SectionDefinition } from '../authoring/protocols/define.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { omitKeys } from '../kernel/collections/maps.ts';
import { consentDateIn } from '../kernel/consent-date.ts';
import { isoTextOf } from '../kernel/time.ts';
import { isRecord } from '../kernel/values/rich-values.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';
import { withEdits } from './stored/rewrite.ts';
import { nodeAt, type SourceNode } from './text/source.ts';

/** A scenario without the key, and the key's value with its path. */
export interface DatedSource {
  readonly root: SourceNode;
  readonly stated: readonly { readonly path: readonly string[]; readonly node: SourceNode }[];
}

export function takeConsentDate(written: SourceNode, registry: Registry): DatedSource {
  const stated = [...registry.sections.values()].flatMap(({ key, judgesConsents }) => {
    const path = [key, 'consent', 'date'];
    const node = judgesConsents === true ? nodeAt(written, path) : undefined;
    return node === undefined ? [] : [{ path, node }];
  });
  const removals = stated.map(({ path }) => {
    const consent = nodeAt(written, path.slice(0, -1));
    const isAlone = consent?.kind === 'map' && consent.entries.size === 1;
    return [isAlone ? path.slice(0, -1) : path, undefined] as const;
  });
  return { root: withEdits(written, removals), stated };
}

/** The values that a section keeps from an earlier run, without the day of that run. */
export function withoutKeptDate({ judgesConsents }: SectionDefinition, values: ValueMap): ValueMap {
  const { consent, ...others } = values;
  if (judgesConsents !== true || !isRecord(consent) || consent['date'] === undefined) return values;
  const rest = omitKeys(consent, ['date']);
  return Object.keys(rest).length === 0 ? others : { ...others, consent: rest };
}

/** The day or time that a value of the key names; undefined if it is none. */
export function readDay(node: SourceNode): string | undefined {
  const text = node.kind === 'scalar' ? String(node.value) : '';
  if (!/^\d{4}-\d\d-\d\d(?:T\d\d:\d\d:\d\dZ)?$/u.test(text)) return undefined;
  const timeMs = Date.parse(text);
  // The parser takes 30 February for a day in March.
  return !Number.isNaN(timeMs) && isoTextOf(timeMs).startsWith(text.slice(0, 10)) ? text : undefined;
}

/** The section in which a scenario's date is written; undefined if none reads tables. */
export const findDatedSection = ({ sections }: ResolvedScenario, registry: Registry): string | undefined =>
  Object.keys(sections).find((key) => registry.sections.get(key)?.judgesConsents === true);

/** The value of `--set` with which a run judges by the same day again. It is empty if the run needs none. */
export function listDateOverrides(
  scenario: ResolvedScenario,
  registry: Registry,
  files: ReadonlyMap<string, Uint8Array>,
): string[] {
  const [date, key] = [consentDateIn(files), findDatedSection(scenario, registry)];
  const isNeeded = date !== undefined && key !== undefined && scenario.consentDate === undefined;
  return isNeeded ? [`${key}.consent.date=${date}`] : [];
}
