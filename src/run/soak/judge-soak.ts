/** Judges a soak from its folder alone, whether it is finished, interrupted or still running. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Micros } from '../../kernel/time.ts';
import { timelineLines } from '../../kernel/verdicts/call-timeline.ts';
import { unnamedVersion } from '../../kernel/verdicts/unnamed-version.ts';
import { nodeIdsOf } from '../../live/service/network/roster.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { networkFolder, readLines, readPlan, type SoakPlan } from './soak-files.ts';
import { readHistory, workParts, type NetworkHistory, type WorkTally } from './soak-properties.ts';
import { judgeProcesses, seriesOf, silentNodes, type SoakSeries } from './soak-series.ts';
import {
  figureWords,
  soakExitCodes,
  timeWords,
  type JudgedTrend,
  type SoakedSummary,
  type SoakFinding,
  type SoakVerdict,
} from './soak-verdict.ts';
import { conclusiveUs, trendOf, warmUpShare, windowCount, windowUsOf } from './trend.ts';

export interface JudgedSoak {
  readonly verdict: SoakVerdict;
  readonly series: SoakSeries;
  readonly histories: readonly NetworkHistory[];
}

interface Judgement {
  readonly trends: readonly JudgedTrend[];
  readonly findings: readonly SoakFinding[];
}

/** Throws `FolderRefused` or `JournalRefused`. */
export async function judgeSoak(
  folder: string,
  systems: readonly SystemDefinition[],
  dataFolder: string | undefined,
): Promise<JudgedSoak> {
  const plan = readPlan(folder);
  const series = await seriesOf(readLines(folder));
  const { begunAt, durationUs, end, endedNetworks } = series;
  if (begunAt === Infinity) {
    throw new FolderRefused(`the soak in ${folder} has not begun, so there is nothing to judge`, folder);
  }
  const histories: NetworkHistory[] = [];
  for (const { name, work } of plan.networks) {
    const complete = end === 'time' && !endedNetworks.some(({ network }) => network === name);
    histories.push(
      await readHistory({
        folder: networkFolder(folder, name),
        work,
        begunAt,
        durationUs,
        complete,
        systems,
        dataFolder,
      }),
    );
  }
  return { verdict: soakVerdictOf(plan, series, histories), series, histories };
}

export function soakVerdictOf(plan: SoakPlan, series: SoakSeries, histories: readonly NetworkHistory[]): SoakVerdict {
  const { durationUs } = series;
  const parts = [
    ...histories.map((history) => judgeNetwork(history, series)),
    judgeProcesses(series, '', ['supervisor']),
  ];
  const trends = parts.flatMap((part) => part.trends);
  const classes = Object.keys(soakExitCodes);
  const all = [...parts.flatMap((part) => part.findings), ...trends.flatMap(findingOfTrend)];
  // One reason is enough for a soak that is too short to be flat.
  const findings = [
    ...findingsOfLength(plan, series),
    ...all.filter((one) => one.class !== 'inconclusive' || durationUs >= conclusiveUs),
  ].toSorted((a, b) => classes.indexOf(a.class) - classes.indexOf(b.class));
  return {
    format: 1,
    kind: 'soak',
    orrery: plan.orrery ?? unnamedVersion,
    verdict: findings[0]?.class ?? 'flat',
    seed: plan.seed,
    code: plan.code,
    startedAt: plan.startedAt,
    plannedSeconds: plan.durationUs / 1e6,
    seconds: Math.round(durationUs / 1e6),
    findings,
    networks: histories.map((history) => summaryOf(history, plan)),
    trends,
  };
}

function findingsOfLength(plan: SoakPlan, { durationUs, end }: SoakSeries): SoakFinding[] {
  const after = `after ${timeWords(durationUs)} of ${timeWords(plan.durationUs)}`;
  return [
    ...(end === 'interrupted' ? [`the soak was interrupted ${after}`] : []),
    ...(end === undefined ? [`the soak is still running, or was killed ${after}`] : []),
    ...(durationUs < conclusiveUs
      ? [`${timeWords(durationUs)} is too short: a slow leak needs ${timeWords(conclusiveUs)}`]
      : []),
  ].map((message) => ({ class: 'inconclusive', network: '', message }));
}

function judgeNetwork(
  { scenario, findings: broken, work, hitFaults, excused, unread }: NetworkHistory,
  series: SoakSeries,
): Judgement {
  const network = scenario.name;
  const findings = broken.map((finding) => findingOfProperty(finding, network));
  findings.push(...unread.map((message): SoakFinding => ({ class: 'inconclusive', network, message })));
  const ended = series.endedNetworks.find((line) => line.network === network);
  if (ended !== undefined) {
    const after = timeWords(ended.at);
    findings.push(
      ended.how === 'crashed'
        ? { class: 'crash', network, message: `${ended.node} crashed after ${after}: ${ended.words}` }
        : {
            class: 'stalled',
            network,
            message: `its nodes had finished after ${after}; give the scenario work for the whole soak`,
          },
    );
    return { trends: [], findings };
  }
  if (series.end === 'time' && hitFaults.length === 0 && scenario.faults.some(({ drawn }) => drawn)) {
    findings.push({ class: 'vacuous', network, message: 'no drawn fault hit anything' });
  }
  findings.push(
    ...silentNodes(
      series,
      network,
      nodeIdsOf(scenario.nodes).filter((node) => !excused.has(node)),
    ),
  );
  const roles = Object.keys(scenario.nodes).filter((role) => scenario.nodes[role]!.length > 0);
  const parts = [judgeProcesses(series, network, roles), ...work.map((tally) => judgeWork(tally, network, series))];
  return {
    trends: parts.flatMap((part) => part.trends),
    findings: [...findings, ...parts.flatMap((part) => part.findings)],
  };
}

function findingOfProperty(
  { class: found, property, node, at, message, facts, timeline }: Finding,
  network: string,
): SoakFinding {
  const where = `after ${timeWords(at)}${node === '' ? '' : ` at ${node}`}`;
  const otherwise = found === 'bounded' ? 'inconclusive' : 'fail';
  const lines = [`"${property}" ${where}: ${message}`, ...facts.map((fact) => `  ${fact.node}: ${fact.words}`)];
  return {
    class: found === 'crash' || found === 'stalled' || found === 'vacuous' ? found : otherwise,
    network,
    message: [...lines, ...timelineLines(timeline)].join('\n'),
  };
}

/** Work must not pause for a whole window, or for half of a short soak, and must not become twice as slow. */
function judgeWork(
  { kind, counts, longestGap }: WorkTally,
  network: string,
  { durationUs, end }: SoakSeries,
): Judgement {
  const windowUs: Micros = windowUsOf(durationUs);
  // A soak that was cut short may not have had time for any work.
  const gapUsMax = durationUs >= conclusiveUs ? windowUs : end === 'time' ? durationUs / 2 : conclusiveUs / 2;
  if (longestGap.us > gapUsMax) {
    const message = `no node recorded ${kind} for ${timeWords(longestGap.us)}, from ${timeWords(longestGap.from)} on`;
    return { trends: [], findings: [{ class: 'stalled', network, message }] };
  }
  const judged = counts.slice(workParts * warmUpShare);
  const size = judged.length / windowCount;
  const windows = Array.from(
    { length: windowCount },
    (_, index) =>
      windowUs /
      1e6 /
      Math.max(
        1,
        judged.slice(index * size, (index + 1) * size).reduce((sum, count) => sum + count, 0),
      ),
  );
  const trend = trendOf(windows, { share: 1, amount: 0 }, durationUs);
  return { trends: [{ network, subject: kind, measure: 'interval', unit: 's', ...trend }], findings: [] };
}

function findingOfTrend({
  outcome,
  network,
  subject,
  measure,
  unit,
  windows,
  growth,
  tolerated,
}: JudgedTrend): SoakFinding[] {
  if (outcome === 'flat') return [];
  const amount = (value: number): string => `${figureWords(value)} ${unit}`.trim();
  const rise = `the ${measure} of ${subject} rose by ${amount(growth)} from ${amount(windows[0]!)}, and may rise by ${amount(tolerated)}`;
  if (outcome === 'grows') return [{ class: 'grows', network, message: rise }];
  return [{ class: 'inconclusive', network, message: `${rise}; the rise is not steady, so soak for longer` }];
}

function summaryOf(
  { scenario, work, hitFaults, kills, observations, exercised }: NetworkHistory,
  plan: SoakPlan,
): SoakedSummary {
  return {
    name: scenario.name,
    ownCode: plan.networks.find(({ name }) => name === scenario.name)?.ownCode ?? [],
    nodes: nodeIdsOf(scenario.nodes).length,
    faults: hitFaults.length,
    kills,
    observations,
    properties: exercised,
    work: work.map(({ kind, counts, longestGap }) => ({
      kind,
      count: counts.reduce((sum, count) => sum + count, 0),
      longestGapSeconds: Math.round(longestGap.us / 1e6),
    })),
  };
}
