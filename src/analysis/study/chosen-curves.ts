/** Chooses the measures whose curves a study keeps, and checks the charts that draw them. */
import { nearestWord } from '../../scenario/nearest-word.ts';
import type { ReportProblem } from '../../scenario/problems.ts';
import { vocabularyOf, type Registry } from '../../scenario/registry.ts';
import { roundFieldOf } from './measures/curves.ts';
import { chooseMeasure, type ChosenMeasure } from './measures/define.ts';
import { findStudyMeasure } from './measures/registry.ts';
import type { DecodedChart } from './words.ts';

export interface TracedMeasure extends ChosenMeasure {
  /** Whether the study asks about it, or it is the quality of the scenario's result. Its curve is then drawn unasked. */
  readonly isAsked: boolean;
}

interface CurvesRequest {
  readonly measures: readonly ChosenMeasure[];
  readonly charts: readonly DecodedChart[];
  /** The roles of all cells. */
  readonly roles: ReadonlySet<string>;
  readonly isDirect: boolean;
}

/**
 * The curves of the table's measures, of the measures that these derive from, and of the charts. All else that the roles
 * report by round is kept too, so that a further chart needs no further run.
 */
export function chooseCurves(request: CurvesRequest, registry: Registry, report: ReportProblem): TracedMeasure[] {
  const { measures, charts, roles, isDirect } = request;
  const vocabulary = vocabularyOf(registry, roles);
  const kindOf = ({ measure }: ChosenMeasure) => findStudyMeasure(registry, measure)?.curve;
  const find = (column: string): ChosenMeasure[] => {
    const ofTable = measures.find((measure) => measure.column === column);
    if (ofTable !== undefined) return [ofTable];
    const known = findStudyMeasure(registry, column);
    return known === undefined || (isDirect && known.worksDirectly !== true) ? [] : [chooseMeasure(known, column, {})];
  };

  const derivedFrom = measures.map(({ parameters }) => parameters['of']).filter((name) => typeof name === 'string');
  const drawn = charts.filter(({ chart }) => chart === 'study-curves').map(({ y }) => y);
  const quality = vocabulary.progress?.quality ?? [];
  const asked = new Set([quality, measures.map(({ column }) => column), derivedFrom, drawn].flat());
  const byRound = [...vocabulary.measures.values()].filter((measure) => roundFieldOf(measure) !== undefined);
  const curves = [...asked.union(new Set(byRound.map(({ name }) => name)))]
    .flatMap(find)
    .filter((measure) => kindOf(measure) !== undefined)
    .map((measure) => ({ ...measure, isAsked: asked.has(measure.column) }));

  const columns = curves.map(({ column }) => column);
  for (const [index, { chart, x, y }] of charts.entries()) {
    if (chart !== 'study-curves') continue;
    const curve = curves.find(({ column }) => column === y);
    if (curve === undefined) {
      const others = columns.length === 0 ? 'choose another chart' : `expected ${columns.join(', ')}`;
      report(['charts', index, 'y'], `"${y}" has no values through a run: ${others}`, nearestWord(y, columns));
    } else if (x === 'round' && kindOf(curve) !== 'by round') {
      report(['charts', index, 'x'], `"${y}" is not reported per round: draw it by seconds or bytes`);
    } else if (x !== 'round' && isDirect) {
      report(['charts', index, 'x'], 'the world direct has no network or time: draw by round, or use the world sim');
    }
  }
  return curves;
}
