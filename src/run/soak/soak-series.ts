/**
 * Reads the samples of a soak as series, and judges their trends. A soak has a fixed number of samples, however long it
 * is.
 */
import { parseNodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { SoakLine } from './soak-files.ts';
import { timeWords, type JudgedTrend, type SoakFinding } from './soak-verdict.ts';
import {
  conclusiveUs,
  trendOf,
  warmUpShare,
  windowsOf,
  windowUsOf,
  type Point,
  type Tolerance,
  type Trend,
} from './trend.ts';

type Line<Kind> = Extract<SoakLine, { kind: Kind }>;

/** The supervisor has only the figures of a process. */
type Sample = Omit<Line<'supervisor'>, 'kind'> & Partial<Omit<Line<'node'>, 'kind'>>;

export interface SoakMeasure {
  readonly name: string;
  readonly unit: string;
  readonly about: string;
  readonly of: (sample: Sample, before: Sample | undefined) => number | null | undefined;
  /** Without one it is only shown. */
  readonly tolerance?: Tolerance;
  /** The figure of the reference process by which the machine's load is divided out. */
  readonly against?: 'probeUs' | 'stepUs';
}

const per = (value: number | null | undefined, unit: number): number | undefined =>
  typeof value === 'number' ? value / unit : undefined;
const mebibyte = 1_048_576;

/**
 * The heap is exact, so it may grow least. Resident memory also has the allocator's slack. A socket and its successor
 * may both be open. Times vary most, even beside the reference, so they may double, and a probe may also wait for one
 * time slice of the scheduler.
 */
export const measures: readonly SoakMeasure[] = [
  {
    name: 'heap',
    unit: 'MiB',
    about: 'Objects and buffers that survive a full collection.',
    of: ({ heapBytes }) => per(heapBytes, mebibyte),
    tolerance: { share: 0.05, amount: 2 },
  },
  {
    name: 'resident memory',
    unit: 'MiB',
    about: 'What the process has for itself.',
    of: ({ residentBytes }) => residentBytes / mebibyte,
    tolerance: { share: 0.1, amount: 8 },
  },
  {
    name: 'descriptors',
    unit: '',
    about: 'Open files and sockets.',
    of: ({ descriptors }) => descriptors,
    tolerance: { share: 0.05, amount: 2 },
  },
  {
    name: 'step time',
    unit: 'ms',
    about: 'The median time to handle an input, as measured.',
    of: ({ stepMedianUs }) => per(stepMedianUs, 1_000),
    tolerance: { share: 1, amount: 1 },
    against: 'stepUs',
  },
  {
    name: 'probe time',
    unit: 'ms',
    about: 'How long a request waits for the event loop, as measured.',
    of: ({ probeUs }) => per(probeUs, 1_000),
    tolerance: { share: 1, amount: 5 },
    against: 'probeUs',
  },
  {
    name: 'processor use',
    unit: '%',
    about: 'Of one core.',
    tolerance: { share: 1, amount: 1 },
    against: 'stepUs',
    of: (now, before) =>
      before && (1e8 * (now.processorSeconds - before.processorSeconds)) / Math.max(1, now.at - before.at),
  },
  {
    name: 'actor state',
    unit: 'KiB',
    about: 'The encoded snapshot. It is not judged, but often explains a growing heap.',
    of: ({ snapshotBytes }) => per(snapshotBytes, 1_024),
  },
  {
    name: 'records on disk',
    unit: 'MiB',
    about: 'Not judged, because a role may have to keep its history.',
    of: ({ diskBytes }) => per(diskBytes, mebibyte),
  },
];

export interface SampledProcess {
  /** Empty for the supervisor. */
  readonly network: string;
  readonly node: string;
  /** Their times count from the beginning of the soak. */
  readonly samples: Sample[];
}

export interface SoakSeries {
  /** On the clock of the journals. */
  readonly begunAt: Micros;
  readonly durationUs: Micros;
  /** Undefined while the soak runs, and if its supervisor was killed. */
  readonly end: Line<'ended'>['how'] | undefined;
  readonly endedNetworks: readonly Line<'network-ended'>[];
  readonly processes: readonly SampledProcess[];
  readonly reference: readonly Line<'reference'>[];
}

export async function seriesOf(lines: AsyncIterable<SoakLine> | Iterable<SoakLine>): Promise<SoakSeries> {
  const processes = new Map<string, SampledProcess>();
  const reference: Line<'reference'>[] = [];
  const endedNetworks: Line<'network-ended'>[] = [];
  let begunAt = Infinity;
  let durationUs = 0;
  for await (const line of lines) {
    if (line.kind === 'begun') begunAt = line.at;
    const at = Math.max(0, line.at - begunAt);
    durationUs = Math.max(durationUs, at);
    if (line.kind === 'ended') {
      return { begunAt, durationUs, end: line.how, endedNetworks, processes: [...processes.values()], reference };
    }
    if (line.kind === 'reference') reference.push({ ...line, at });
    else if (line.kind === 'network-ended') endedNetworks.push({ ...line, at });
    else if (line.kind !== 'begun') {
      const { network, node } = line.kind === 'node' ? line : { network: '', node: 'supervisor' };
      const sampled = processes.get(`${network} ${node}`) ?? { network, node, samples: [] };
      processes.set(`${network} ${node}`, sampled);
      sampled.samples.push({ ...line, at });
    }
  }
  return { begunAt, durationUs, end: undefined, endedNetworks, processes: [...processes.values()], reference };
}

/** The time series of one measure for one process. No difference is taken across a restart. */
export function pointsOf({ samples }: SampledProcess, measure: SoakMeasure): Point[] {
  return samples.flatMap((sample, index): Point[] => {
    const before = samples[index - 1];
    const value = measure.of(sample, before?.incarnation === sample.incarnation ? before : undefined);
    return typeof value === 'number' ? [[sample.at, value]] : [];
  });
}

/** Whether one process lived from the warm-up to the end. A restart would hide a leak. */
export function isLongLived({ samples }: SampledProcess, durationUs: Micros): boolean {
  const first = samples.findLast(({ at }) => at <= durationUs * warmUpShare);
  const resident = windowsOf(
    samples.map(({ at, residentBytes }) => [at, residentBytes]),
    durationUs,
  );
  return first !== undefined && resident !== undefined && first.incarnation === samples.at(-1)!.incarnation;
}

/**
 * The other nodes may keep the work going while one hangs, and a node without samples has no trend.
 * In a short soak, an ordinary restart may take longer than a window.
 */
export function silentNodes(
  { processes, durationUs }: SoakSeries,
  network: string,
  nodes: readonly string[],
): SoakFinding[] {
  if (durationUs < conclusiveUs) return [];
  const windowUs = windowUsOf(durationUs);
  return nodes.flatMap((node): SoakFinding[] => {
    const samples = processes.find((one) => one.network === network && one.node === node)?.samples ?? [];
    const times = [0, ...samples.map(({ at }) => at), durationUs];
    const silentAt = times.find((at, index) => (times[index + 1] ?? at) - at > windowUs);
    if (silentAt !== undefined) {
      return [
        {
          class: 'stalled',
          network,
          message: `${node} did not answer for a whole window, from ${timeWords(silentAt)} on`,
        },
      ];
    }
    // A node that was never busy, or whose part is done within the warm-up, is only idle.
    const steppedAt = samples.findLast(({ stepMedianUs }) => typeof stepMedianUs === 'number')?.at ?? 0;
    if (steppedAt <= durationUs * warmUpShare || durationUs - steppedAt <= windowUs) return [];
    return [
      {
        class: 'inconclusive',
        network,
        message: `${node} took its last step after ${timeWords(steppedAt)}; it may be stuck`,
      },
    ];
  });
}

/** Times scatter so much that the median of fewer says nothing. */
const timesPerWindowMin = 5;

/**
 * A time that rises only as measured shows a slower machine, and one that rises only against the reference a faster
 * one. So the smaller of the two trends counts.
 */
function trendOfTime(
  windows: readonly number[],
  load: readonly number[],
  tolerance: Tolerance,
  durationUs: Micros,
): Trend {
  const measured = trendOf(windows, tolerance, durationUs);
  const corrected = trendOf(
    windows.map((value, index) => (value * load[0]!) / load[index]!),
    tolerance,
    durationUs,
  );
  return corrected.growth < measured.growth ? corrected : measured;
}

/**
 * The trends of the long-lived processes of a network, and a finding for each role or measure that could not be judged.
 */
export function judgeProcesses(
  { processes, reference, durationUs }: SoakSeries,
  network: string,
  roles: readonly string[],
): { readonly trends: JudgedTrend[]; readonly findings: SoakFinding[] } {
  const judged = processes.filter((one) => one.network === network && isLongLived(one, durationUs));
  const gaps = roles
    .filter((role) => !judged.some(({ node }) => (parseNodeId(node)?.role ?? node) === role))
    .map((role) => `no ${role} lived and answered from the warm-up to the end`);
  const trends = measures.flatMap((measure) => {
    const { name, unit, tolerance, against } = measure;
    if (tolerance === undefined) return [];
    const samplesMin = against === undefined ? 1 : timesPerWindowMin;
    const load =
      against &&
      windowsOf(
        reference.map((line) => [line.at, Math.max(1, line[against])]),
        durationUs,
        samplesMin,
      );
    if (against !== undefined && load === undefined) {
      gaps.push(`the reference process has too few samples to judge the ${name}`);
      return [];
    }
    return judged.flatMap((one): JudgedTrend[] => {
      const windows = windowsOf(pointsOf(one, measure), durationUs, samplesMin);
      // An idle node takes no steps, and Windows has no descriptors; but every process has a heap.
      if (windows === undefined && name === 'heap') gaps.push(`${one.node} has too few samples of its heap`);
      if (windows === undefined) return [];
      const trend =
        load === undefined
          ? trendOf(windows, tolerance, durationUs)
          : trendOfTime(windows, load, tolerance, durationUs);
      return [{ network, subject: one.node, measure: name, unit, ...trend }];
    });
  });
  return { trends, findings: gaps.map((message) => ({ class: 'inconclusive', network, message })) };
}
