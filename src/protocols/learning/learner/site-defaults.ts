/**
 * How sites learn from tables. docs/reference/topics/sites.md compares these defaults with training on pooled
 * rows.
 */
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { penaltyMax } from '../../../ml/tasks/task-inputs.ts';
import { compressionOf, type RawCompressionOptions } from '../compression-options.ts';

/** What a section may consult for its own defaults at sites. */
export interface SiteDefaultsInput {
  /** Whether the scenario writes this key of the section. */
  readonly isWritten: (word: string) => boolean;
  /** Whether the rows are a table, there is no noise, and the scenario leaves the choice of a rate to Orrery. */
  readonly isUntunedTable: boolean;
  /** Whether it is also a built-in model, whose whole updates from few sites go into a mean. */
  readonly isPlainTable: boolean;
  readonly siteCount: number;
  /** What the scenario states of the sites' lines. */
  readonly line: Pick<DefaultsInput, 'bandwidthBitsPerSecond' | 'latencyUs'>;
}

/** A section's defaults at sites. Written keys take precedence. */
export type SiteDefaults = (section: ValueMap, input: SiteDefaultsInput) => ValueMap;

/** Many steps reach the optimum in few rounds. The falling rate then ends each site's drift towards its own rows. */
const tableSteps = { localSteps: 40, momentum: 0.9, rateSchedule: 'cosine' } as const;

/** More sites are devices, each with few rows, and longer trainings cost too much there. */
const plainSitesMax = 100;

const usualRounds = 40;
/** In fewer rounds a site works more, up to this factor. With more steps, sites would drift too far apart. */
const workFactorMax = 4;

/** A line is slow from these figures on. */
const slowLine = { bitsPerSecond: 1_000_000, latencyUs: 200_000 } as const;
/** The rounds on a slow line, if each message has one vector. */
const slowLineRounds = 20;

/**
 * The penalty of all sites together. In these terms, the penalty of scikit-learn's linear models is between 1 and 2.
 */
const totalPenalty = 3;
/** The `adaptivePenalty` of all sites together, for each column. Each further column lets a network fit more noise. */
const adaptivePenaltyOfColumn = 3.5;
/** Standardised rows seldom give a longer gradient. A site whose values are far beyond the declared scales does. */
const gradientNormMax = 3;

function isNarrowLine({ bandwidth }: ValueMap, line: SiteDefaultsInput['line']): boolean {
  const declared = [bandwidth ?? []].flat().map(Number);
  return Math.min(line.bandwidthBitsPerSecond, ...declared) <= slowLine.bitsPerSecond;
}

/** Gives `rounds`, or fewer on a slow line, where each round trip is costly. */
export function fitRoundsToLine(rounds: number, section: ValueMap, line: SiteDefaultsInput['line']): number {
  return isNarrowLine(section, line) || (line.latencyUs ?? 0) >= slowLine.latencyUs ? slowLineRounds : rounds;
}

/** On a narrow line, a training whose messages have more vectors takes fewer rounds, and so sends no more bytes. */
function chooseRounds(section: ValueMap, { line }: SiteDefaultsInput, vectorsSent: number): number {
  // The weights of a linear model are a small part of a round's bytes.
  if (isNarrowLine(section, line) && section['model'] !== 'softmax') return slowLineRounds / vectorsSent;
  return fitRoundsToLine(usualRounds, section, line);
}

/** Divides the penalties of all sites together among the sites. */
function choosePenalties(section: ValueMap, { siteCount }: SiteDefaultsInput): ValueMap {
  const divide = (total: number): number =>
    Math.min(penaltyMax, Number((total / Math.max(1, siteCount)).toPrecision(3)));
  const l2Penalty = divide(totalPenalty);
  if (section['model'] !== 'mlp') return { l2Penalty };

  const columnCount = Object.keys((section['sites'] as ValueMap)['columns'] as object).length;
  return { l2Penalty, adaptivePenalty: divide(adaptivePenaltyOfColumn * columnCount) };
}

/**
 * The defaults that all ways of training have for a plain table, and the factor by which the work of a round grows
 * because there are few rounds. `vectorsSent` counts the vectors of the model's length in a message.
 */
export function planTableTraining(
  section: ValueMap,
  input: SiteDefaultsInput,
  { vectorsSent }: { readonly vectorsSent: number },
): { readonly defaults: ValueMap; readonly workFactor: number } {
  const { isWritten } = input;
  const rounds = isWritten('rounds') ? Number(section['rounds']) : chooseRounds(section, input, vectorsSent);
  return {
    defaults: { rounds, gradientNormMax, ...(!isWritten('weightDecay') && choosePenalties(section, input)) },
    workFactor: Math.min(workFactorMax, Math.max(1, usualRounds / rounds)),
  };
}

/** The local steps on a table, in the ways that do not correct the drift of sites. Shorter rounds limit it. */
export function chooseTableSteps(section: ValueMap, input: SiteDefaultsInput): ValueMap {
  if (!input.isPlainTable) return tableSteps;
  const { defaults, workFactor } = planTableTraining(section, input, { vectorsSent: 1 });
  const localSteps = Math.min(tableSteps.localSteps, Math.round((workFactor * tableSteps.localSteps) / 2));
  return { ...tableSteps, ...defaults, localSteps };
}

/** Whether built-in steps make the updates, and their mean is taken without compression. */
function isPlainTraining({ model, trainer, aggregate, preAggregate, ...others }: ValueMap): boolean {
  const hasOwnCode = trainer !== undefined || (typeof model === 'string' && isModulePath(model));
  const isCompressed = compressionOf(others as RawCompressionOptions) !== null;
  return !hasOwnCode && aggregate === 'mean' && preAggregate === undefined && !isCompressed;
}

/** Adds the defaults to the section `key`, if it has sites. */
export function withSiteDefaults(
  section: ValueMap,
  input: DefaultsInput,
  { key, role, siteDefaults }: { readonly key: string; readonly role: string; readonly siteDefaults?: SiteDefaults },
): ValueMap {
  if (section['dataset'] !== 'sites' || siteDefaults === undefined) return section;

  const isWritten = (word: string): boolean => input.isWritten([key, word]);
  const isTable = (section['sites'] as ValueMap | undefined)?.['columns'] !== undefined;
  const isTuned = section['rate'] !== 'auto' || (isWritten('optimizer') && section['optimizer'] !== 'sgd');
  const isUntunedTable = isTable && !isTuned && section['privacy'] === undefined;
  const siteCount = input.nodes?.get(role)?.length ?? 0;
  const isPlainTable = isUntunedTable && isPlainTraining(section) && siteCount <= plainSitesMax;
  const facts = { isWritten, isUntunedTable, isPlainTable, siteCount, line: input };
  const defaults = Object.entries(siteDefaults(section, facts));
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
  return [`${key}.rate is auto, and ${how} may learn little by step ${steps}, the last. Write a higher rate.`];
}
