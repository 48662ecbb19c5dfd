/**
 * Coverage of statecharts for the user: the parts of the roles' charts that no run of a hunt exercised.
 *
 * The hunt's own table has a summary of a few lines for each role; `--coverage` writes everything. Missing
 * coverage is not a failure: a transition that no run took may be one that no run can take.
 */
import type { RoleTally, TransitionTally } from '../../host/intent.ts';
import { counted } from '../../kernel/text/plain-words.ts';

/** Maximum number of unexercised parts that the hunt's table lists for one role. */
const shownMax = 12;

/** How much of a role's chart was exercised. */
export interface CoverageShares {
  readonly states: Share;
  readonly transitions: Share;
  /** Guards that were seen both true and false. */
  readonly guards: Share;
  /** Buggify points that fired. */
  readonly points: Share;
}
interface Share {
  readonly taken: number;
  readonly of: number;
}

export function coverageShares({ states, transitions, points }: RoleTally): CoverageShares {
  const guarded = transitions.flatMap(({ guard }) => (guard === null ? [] : [guard]));
  const share = <Item>(items: readonly Item[], isTaken: (item: Item) => boolean): Share => ({
    taken: items.filter(isTaken).length,
    of: items.length,
  });
  return {
    states: share(states, ({ runs }) => runs > 0),
    transitions: share(transitions, ({ runs }) => runs > 0),
    guards: share(guarded, ({ seenTrue, seenFalse }) => seenTrue > 0 && seenFalse > 0),
    points: share(points, ({ fired }) => fired > 0),
  };
}

/** The parts of a role's chart that were never exercised, one line each. */
export function neverTaken({ states, transitions, points }: RoleTally): string[] {
  return [
    ...states.filter(({ runs }) => runs === 0).map(({ name }) => `state ${name}`),
    ...transitions.filter(({ runs }) => runs === 0).map(({ name }) => name),
    ...transitions.flatMap(oneSided),
    ...points.filter(({ fired }) => fired === 0).map(({ name }) => `buggify point ${name}`),
  ];
}

/** A guard that always gave the same answer, where it was evaluated and the transition does not show it already. */
function oneSided({ name, runs, guard }: TransitionTally): string[] {
  if (guard === null) return [];
  if (guard.seenTrue > 0 && guard.seenFalse === 0) return [`guard ${guard.name} never false: ${name}`];
  return runs === 0 && guard.seenFalse === 0 ? [`guard ${guard.name} never evaluated: ${name}`] : [];
}

/** The lines of the hunt's table. */
export function coverageLines(tallies: readonly RoleTally[]): string[] {
  return tallies.flatMap((tally) => {
    const never = neverTaken(tally);
    const hidden = never.length - shownMax;
    return [
      `${summaryOf(tally)}${never.length === 0 ? '' : '; never taken:'}`,
      ...never.slice(0, shownMax).map((name) => `  ${name}`),
      ...(hidden > 0 ? [`  … and ${hidden} more, with --coverage FILE`] : []),
    ];
  });
}

/** `coverage of worker in 40 runs: states 17 of 18, transitions 41 of 52, guards both ways 20 of 31` */
function summaryOf(tally: RoleTally): string {
  const { states, transitions, guards, points } = coverageShares(tally);
  const words = ({ taken, of }: Share): string => `${taken} of ${of}`;
  const fired = points.of === 0 ? '' : `, buggify points ${words(points)}`;
  return (
    `coverage of ${tally.role} in ${counted(tally.runs, 'run')}: ` +
    `states ${words(states)}, transitions ${words(transitions)}, guards both ways ${words(guards)}${fired}`
  );
}

/** All data, as a table of plain text: the number of runs in which each part was exercised. */
export function coverageTable(tallies: readonly RoleTally[]): string {
  const lines = tallies.flatMap((tally) => [
    summaryOf(tally),
    ...section(
      'states, by runs that entered them',
      tally.states.map(({ name, runs }) => [runs, name]),
    ),
    ...section(
      'transitions, by runs that took them',
      tally.transitions.map(({ name, runs }) => [runs, name]),
    ),
    ...section(
      'guards, by runs that saw them true and false',
      tally.transitions.flatMap(({ name, guard }) =>
        guard === null ? [] : [[`${guard.seenTrue}/${guard.seenFalse}`, name] as const],
      ),
    ),
    ...section(
      'buggify points, by times that they fired',
      tally.points.map(({ name, fired }) => [fired, name]),
    ),
    '',
  ]);
  return `${lines.join('\n').trimEnd()}\n`;
}

function section(title: string, rows: readonly (readonly [string | number, string])[]): string[] {
  return rows.length === 0
    ? []
    : [`  ${title}:`, ...rows.map(([count, name]) => `    ${String(count).padStart(9)}  ${name}`)];
}

/** All data, by role. */
export function coverageJson(tallies: readonly RoleTally[]): Record<string, unknown> {
  return Object.fromEntries(
    tallies.map((tally) => [tally.role, { ...coverageShares(tally), neverTaken: neverTaken(tally), tally }]),
  );
}
