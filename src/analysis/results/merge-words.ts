/** What attackers have sent, and what the merges made of it, in sentences for `why` and for a run's report. */
import { capitalized, counted, groupDigits } from '../../kernel/text/plain-words.ts';
import { tableOf, type Table } from '../../kernel/text/table.ts';
import type { MeasuredMerge, RunMerges } from '../../scenario/merge-watch.ts';

/** A run with more measured rounds gets sentences on its first, its worst and its last round. */
const toldRoundsMax = 4;

const refusalWords: ReadonlyMap<string, string> = new Map([
  ['nonFiniteUpdate', 'a number that is not finite'],
  ['overflowingUpdate', 'a number that is too large to merge'],
  ['wrongSize', 'another size than the model'],
  ['wrongSamples', 'an impossible number of rows'],
  ['malformed', 'bytes that cannot be unpacked'],
  ['unreadableUpdate', 'bytes that cannot be decompressed'],
]);

/** A number with three significant digits. */
function formatFigure(value: number): string {
  const size = Math.abs(value);
  if (size !== 0 && (size < 0.001 || size >= 1e9)) return value.toExponential(2);
  const rounded = Number(value.toPrecision(3));
  return size >= 1_000 ? groupDigits(rounded) : String(rounded);
}

/** The distance of a result from the honest mean, in units of the spread; undefined if the honest updates are equal. */
const countSpreads = ({ distance, spread }: MeasuredMerge): number | undefined =>
  spread === 0 ? undefined : distance / spread;

const pointsAgainst = ({ cosine }: MeasuredMerge): boolean => cosine !== null && cosine < 0;

function nameMerger(rule: string): string {
  if (rule === 'mean' || rule === 'strategy') return `the ${rule}`;
  return rule === 'sum' ? 'the job sum' : `the rule ${rule}`;
}

function formatRange(least: number, most: number): string {
  return [...new Set([least, most].map(formatFigure))].join(' to ');
}

function describeLengths(merge: MeasuredMerge): string {
  const { attackerUpdates, attackerLengthMin: least, attackerLengthMax: most, honestUpdates, honestLength } = merge;
  const whose = attackerUpdates === 1 ? "the attacker's update" : `the ${attackerUpdates} updates of attackers`;
  const honest =
    honestUpdates === 1 ? 'that of the honest update' : `the median length of the ${honestUpdates} honest ones`;
  const length = `${whose} had a length of ${formatRange(least, most)}`;
  if (honestLength === 0) return `${length}, and ${honest} was 0.`;
  const factor = formatRange(least / honestLength, most / honestLength);
  return `${length}, which is ${factor} times ${honest} (${formatFigure(honestLength)}).`;
}

function describeRows({ rows, attackerUpdates }: MeasuredMerge): string[] {
  if (rows === undefined) return [];
  const [who, hold] = attackerUpdates === 1 ? ['The attacker', 'holds'] : ['The attackers', 'hold'];
  const number = Number.isSafeInteger(rows.claimed) ? groupDigits(rows.claimed) : formatFigure(rows.claimed);
  const claimed = `${number} ${rows.claimed === 1 ? 'row' : 'rows'}`;
  const honest = `the honest senders hold ${groupDigits(rows.honest)}`;
  return [`${who} claimed ${claimed} but ${hold} ${rows.held === 0 ? 'none' : groupDigits(rows.held)}; ${honest}.`];
}

function describeResult(merge: MeasuredMerge): string {
  const { rule, distance, spread, cosine } = merge;
  const spreads = countSpreads(merge);
  const inSpreads =
    spreads === undefined
      ? 'and the honest updates had no spread'
      : `which is ${formatFigure(spreads)} times the honest spread (${formatFigure(spread)})`;
  const away = `The result of ${nameMerger(rule)} lay ${formatFigure(distance)} from the honest mean, ${inSpreads}.`;
  if (cosine === null) return `${away} The result or the honest mean was 0, so they have no angle.`;
  const direction = pointsAgainst(merge) ? 'pointed against' : 'did not point against';
  return `${away} It ${direction} the honest mean (cosine ${cosine.toFixed(2)}).`;
}

function describeRound(merge: MeasuredMerge): string {
  const { round, node, merges } = merge;
  const place = merges === 1 ? '' : `, in the worst of ${merges} merges, at ${node}`;
  return [`In round ${round}${place}, ${describeLengths(merge)}`, ...describeRows(merge), describeResult(merge)].join(
    ' ',
  );
}

function findWorst(rounds: readonly MeasuredMerge[]): MeasuredMerge {
  return rounds.toSorted((a, b) => (countSpreads(b) ?? 0) - (countSpreads(a) ?? 0) || b.distance - a.distance)[0]!;
}

function summarise({ rounds, mergedRounds, notes }: RunMerges): string[] {
  if (rounds.length === 0) {
    if (notes.length > 0) return [];
    return mergedRounds === 0
      ? ["The run has made no merge that can be measured, so there are no figures on the attackers' updates."]
      : ['No honest node has merged an update that came straight from an attacker.'];
  }
  const mergers = [...new Set(rounds.map(({ rule }) => nameMerger(rule)))].join(' and ');
  // A job that takes the mean is counted only where it is measured.
  const some =
    mergedRounds < rounds.length
      ? counted(rounds.length, 'round')
      : `${rounds.length} of ${counted(mergedRounds, 'round')}`;
  const merged = `${capitalized(mergers)} was given updates of attackers in ${some}.`;
  if (rounds.length === 1) return [merged];

  const against = rounds.filter(pointsAgainst).length;
  const often = against === 0 ? 'none' : against === rounds.length ? 'all' : against;
  const worst = `Relative to the honest spread, it was furthest off in round ${findWorst(rounds).round}.`;
  return [`${merged} The result pointed against the honest mean in ${often} of them. ${worst}`];
}

function chooseRounds(rounds: readonly MeasuredMerge[]): readonly MeasuredMerge[] {
  if (rounds.length <= toldRoundsMax) return rounds;
  const firstClaim = rounds.find(({ rows }) => rows !== undefined);
  const chosen = new Set([rounds[0], findWorst(rounds), firstClaim, rounds.at(-1)]);
  return rounds.filter((merge) => chosen.has(merge));
}

/** Why the scenario's rule has no part in what happened. */
export function describeUnusedRule(rule: string): string {
  return `no role applied the rule ${rule} of training.aggregate`;
}

/** The paragraphs on a run: the whole run first, then some of its rounds, then what was not measured. */
export function describeMerges(merges: RunMerges): string[] {
  const { unusedRule, refused, firstFailure, rounds, notes } = merges;
  const refusals = refused.map(({ reason, updates }) => {
    const cause = refusalWords.get(reason) ?? `the fault ${reason}`;
    return `The attackers sent ${counted(updates, 'update')} with ${cause}, which no rule was given.`;
  });
  return [
    ...(unusedRule === undefined
      ? []
      : [`${capitalized(describeUnusedRule(unusedRule))}, so this run says nothing about that rule.`]),
    ...summarise(merges),
    ...refusals,
    ...(firstFailure === undefined ? [] : [`A merge failed: ${firstFailure.replace(/\.$/u, '')}.`]),
    ...chooseRounds(rounds).map(describeRound),
    ...notes,
  ];
}

/** What the figures mean. */
export const mergeTerms: string =
  "Lengths and distances are Euclidean. The honest spread is the root mean square of the honest updates' distances " +
  'from their mean. Where a merge takes a weighted mean, the honest mean and the spread have its weights.';

/** One row for each measured round. The result comes first, because a narrow screen shows only the first columns. */
export function tabulateMerges({ rounds }: RunMerges): Table {
  const round3 = (value: number): number => Number(value.toPrecision(3));
  const hasClaims = rounds.some(({ rows }) => rows !== undefined);
  const records = rounds.map((merge) => {
    const spreads = countSpreads(merge);
    return {
      round: merge.round,
      distance: round3(merge.distance),
      'in spreads': spreads === undefined ? '' : round3(spreads),
      cosine: merge.cosine === null ? '' : Number(merge.cosine.toFixed(2)),
      'longest of attackers': round3(merge.attackerLengthMax),
      'honest length': round3(merge.honestLength),
      ...(hasClaims && { 'rows claimed': merge.rows?.claimed ?? '', 'rows held': merge.rows?.held ?? '' }),
      attackers: merge.attackerUpdates,
      honest: merge.honestUpdates,
      'merged at': merge.node,
    };
  });
  return tableOf(Object.keys(records[0] ?? {}), records);
}
