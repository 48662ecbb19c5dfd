/**
 * How sites learn from tables, from edition 5 on. test/protocols/learning/learner/pooled-study.long.test.ts compares
 * these defaults with training on pooled rows.
 */
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isEnabled } from '../editions.ts';

/** What a section may consult for its own defaults at sites. */
export interface SiteDefaultsInput {
  /** Whether the scenario writes this key of the section. */
  readonly isWritten: (word: string) => boolean;
  /** Whether the rows are a table, there is no noise, and the scenario leaves the choice of a rate to Orrery. */
  readonly isUntunedTable: boolean;
  readonly siteCount: number;
}

/** A section's defaults at sites. Written keys take precedence. */
export type SiteDefaults = (section: ValueMap, input: SiteDefaultsInput) => ValueMap;

/** Many steps reach the optimum in few rounds. The falling rate then ends each site's drift towards its own rows. */
export const tableSteps = { localSteps: 40, momentum: 0.9, rateSchedule: 'cosine' } as const;

/** Adds the defaults to the section `key`, if it has sites. */
export function withSiteDefaults(
  section: ValueMap,
  input: DefaultsInput,
  { key, role, siteDefaults }: { readonly key: string; readonly role: string; readonly siteDefaults?: SiteDefaults },
): ValueMap {
  if (!isEnabled('siteDefaults', input.draws)) return section;
  if (section['dataset'] !== 'sites' || siteDefaults === undefined) return section;

  const isWritten = (word: string): boolean => input.isWritten([key, word]);
  const isTable = (section['sites'] as ValueMap | undefined)?.['columns'] !== undefined;
  const isTuned = section['rate'] !== 'auto' || (isWritten('optimizer') && section['optimizer'] !== 'sgd');
  const isUntunedTable = isTable && !isTuned && section['privacy'] === undefined;
  const siteCount = input.nodes?.get(role)?.length ?? 0;
  const defaults = Object.entries(siteDefaults(section, { isWritten, isUntunedTable, siteCount }));
  return { ...section, ...Object.fromEntries(defaults.filter(([word]) => !isWritten(word))) };
}

interface RawStepOptions {
  readonly dataset: string;
  readonly rate: number | 'auto';
  readonly optimizer?: string;
  readonly momentum: number;
  readonly privacy?: unknown;
}

/** In fewer steps, Adam at its automatic rate moves no weight by 0.5. */
const slowStepsMin = 500;

/** Warns of sites that take few `steps` in all at the automatic rate, with Adam or without momentum. */
export function adviseOnSlowSteps(raw: RawStepOptions, key: string, steps: number): string[] {
  const { dataset, rate, optimizer = 'sgd', momentum, privacy } = raw;
  const isSlow = optimizer !== 'sgd' || (momentum === 0 && privacy === undefined);
  if (dataset !== 'sites' || rate !== 'auto' || !isSlow || steps >= slowStepsMin) return [];

  const how = optimizer === 'sgd' ? 'sgd without momentum' : `${optimizer} at 0.001`;
  const remedy = 'Write a higher rate. For tables without privacy, the defaults of edition: 5 learn faster.';
  return [`${key}.rate is auto, and ${how} may learn little by step ${steps}, the last. ${remedy}`];
}
