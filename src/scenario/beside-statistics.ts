/**
 * Adapts the scenario of a training when it runs as statistics. Statistics train no model and have fewer rounds, so
 * expectations about a model and faults of later rounds are left out, each with a note.
 */
import type { StatisticsDefinition } from '../authoring/protocols/results/statistics.ts';
import { resolveFaults } from './faults/faults.ts';
import type { ResolveContext } from './resolve-context.ts';
import type { Expectation, ResolvedScenario } from './resolved.ts';

type Faults = ResolvedScenario['faults'];

function wantedStatistics({ vocabulary, sections }: ResolveContext): StatisticsDefinition | undefined {
  const isWanted = (key: string, statistics?: StatisticsDefinition): boolean =>
    statistics?.isWanted(sections[key] ?? {}) === true;
  return [...vocabulary.protocols.values()].find(({ section, outcome }) =>
    isWanted(section?.key ?? '', outcome?.statistics),
  )?.outcome?.statistics;
}

/** Leaves out bounds on measures of a model, and adds a note that names them. */
export function expectedOfStatistics(expect: Expectation[], context: ResolveContext, notes: string[]): Expectation[] {
  const statistics = wantedStatistics(context);
  if (statistics === undefined) return expect;

  const absent = (one: Expectation): string[] =>
    'measure' in one && statistics.absentMeasures.includes(one.measure.split('.')[0]!) ? [one.measure] : [];
  const kept = expect.filter((one) => absent(one).length === 0);
  if (kept.length === expect.length) return expect;

  notes.push(`Statistics train no model, so expect leaves out ${expect.flatMap(absent).join(', ')}.`);
  const hasProgress = kept.some(({ kind }) => kind === 'eventually' || kind === 'sometimes');
  return hasProgress ? kept : [...kept, { kind: 'eventually', phrase: statistics.finished }];
}

/** `resolveFaults`. Beside statistics it leaves out faults of rounds after the last, and adds a note that names them. */
export function resolveWrittenFaults(
  words: Parameters<typeof resolveFaults>[0],
  virtualTimeMaxUs: number,
  context: ResolveContext,
  notes: string[],
): Faults {
  if (wantedStatistics(context) === undefined) return resolveFaults(words, virtualTimeMaxUs, context);

  const { vocabulary, sections } = context;
  const isLate = ({ trigger }: Faults[number]): boolean => {
    if (trigger.kind !== 'record') return false;
    const bound = vocabulary.recordBounds.get(trigger.record)?.(sections);
    return bound !== undefined && Number(trigger.where[bound.field]) > bound.max;
  };
  const unbounded = { ...context, vocabulary: { ...vocabulary, recordBounds: new Map() } };
  const faults = resolveFaults(words, virtualTimeMaxUs, unbounded);

  const late = faults.filter(isLate).map(({ id }) => id);
  if (late.length > 0) notes.push(`Statistics end before these faults, which are left out: ${late.join(', ')}.`);
  return faults.filter((fault) => !isLate(fault));
}
