/**
 * The timeline of a run: faults, leaders, rounds and findings as rows of one table, on one time axis.
 *
 * A row of the table is a span (begin_s and end_s) or a moment (moment_s). Lanes are in the order of `order`;
 * only marks with enough room have a label.
 */
import type { TimelineSpan } from '../../authoring/actors/system.ts';
import { findingTitle } from '../../judge/verdict.ts';
import { counted, truncated } from '../../kernel/text/plain-words.ts';
import { tableOf, type TableCell, type Table } from '../../kernel/text/table.ts';
import type { VerdictFile } from '../../run/folder/verdict-file.ts';
import type { FaultTime } from './fault-times.ts';
import type { LifeSpan } from './node-lives.ts';
import { seconds } from './reading.ts';

/** Maximum number of lanes for single faults; further ones share a lane. */
const faultLanesMax = 10;
/** Maximum number of labels side by side. */
const leaderLabelsMax = 8;

type Entry = Record<string, TableCell>;

const columns = ['lane', 'order', 'what', 'begin_s', 'end_s', 'moment_s', 'label', 'detail'];

/** Columns: lane, order, what, begin_s, end_s, moment_s, label, detail. */
export function timelineTable(
  faults: readonly FaultTime[],
  lives: readonly LifeSpan[],
  systems: readonly (readonly TimelineSpan[])[],
  findings: VerdictFile['findings'],
): Table {
  const lanes = [
    ...faultLanes(faults),
    leaderLane(lives),
    ...systems.map(laneOf),
    findings
      .filter((finding) => finding.class !== 'vacuous')
      .map((finding): Entry => ({
        lane: 'findings',
        what: 'finding',
        moment_s: seconds(finding.at),
        detail: findingTitle(finding),
      })),
  ].filter((lane) => lane.length > 0);
  return tableOf(
    columns,
    lanes.flatMap((lane, order) => lane.map((entry) => ({ label: '', ...entry, order }))),
  );
}

function faultLanes(faults: readonly FaultTime[]): Entry[][] {
  const single = faults.length <= faultLanesMax ? faults.length : faultLanesMax - 1;
  const lanes = faults.slice(0, single).map((fault) => [faultEntry(fault, fault.id)]);
  const rest = faults.slice(single);
  if (rest.length > 0) lanes.push(rest.map((fault) => faultEntry(fault, counted(rest.length, 'other fault'))));
  return lanes;
}

function faultEntry({ id, words, beginUs, endUs, hits, nodes }: FaultTime, lane: string): Entry {
  const who = nodes.length === 0 ? '' : `: ${nodes.slice(0, 8).join(', ')}${nodes.length > 8 ? ' …' : ''}`;
  const detail = `${id}, ${shortenWords(words)}, ${counted(hits, 'hit')}${who}`;
  if (endUs > beginUs) return { lane, what: 'fault', begin_s: seconds(beginUs), end_s: seconds(endUs), detail };
  return { lane, what: 'fault', moment_s: seconds(beginUs), detail };
}

function leaderLane(lives: readonly LifeSpan[]): Entry[] {
  const leaders = lives.filter(({ state }) => state === 'leader').sort((a, b) => a.beginUs - b.beginUs);
  return leaders.map(({ node, beginUs, endUs }, index) => ({
    lane: 'leader',
    what: index % 2 === 0 ? 'leader' : 'next leader',
    begin_s: seconds(beginUs),
    end_s: seconds(endUs),
    label: leaders.length <= leaderLabelsMax ? node : '',
    detail: `${node} leads`,
  }));
}

function laneOf(spans: readonly TimelineSpan[]): Entry[] {
  return spans.map(({ beginUs, endUs, ...others }) => ({
    ...others,
    begin_s: seconds(beginUs),
    end_s: seconds(endUs),
  }));
}

const wordsMax = 90;

function shortenWords(words: string): string {
  return words.length <= wordsMax ? words : `${truncated(words, wordsMax)}…`;
}
