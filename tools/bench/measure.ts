/** Figures of a workload, from repetitions in a process of its own. Those that warm it up count nowhere. */
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Repetition } from './repetition.ts';
import { spreadOf, spreadText, type Spread } from './spread.ts';
import { whole } from './whole.ts';
import { WorkloadProcess } from './workload-process.ts';

export interface WorkloadFigures {
  readonly name: string;
  /** By the wall clock, median. */
  readonly eventsPerSecond: number;
  /** Share of the bare loop's speed in the same repetition, by processor time, median. */
  readonly bareShare: number;
  /** Bytes allocated on V8's heap an event, median; nearly all of them are freed again. */
  readonly bytesPerEvent: number;
  /** Of `eventsPerSecond`. */
  readonly spread: Spread;
  /** Nanoseconds of processor time an event. */
  readonly nanosecondsPerEvent: Spread;
  readonly bareShareSpread: Spread;
  /** Virtual seconds a second of wall time; 0 where no time is simulated. */
  readonly timesRealTime: Spread;
  /** The most memory that the process had resident, repetitions and all. */
  readonly residentBytesMax: number;
  readonly events: number;
  readonly pending: number;
}

export interface Measuring {
  readonly root: string;
  readonly repeat: number;
  readonly long: boolean;
  /** The folder where a profile of one more run goes. */
  readonly profiles?: string;
}

/** What some repetitions of one workload come to. They have to have done the same. */
export function figuresOf(name: string, repetitions: readonly Repetition[]): WorkloadFigures {
  const { events, pending, trace } = repetitions[0]!;
  if (repetitions.some((one) => one.trace !== trace)) throw new Error(`two runs of ${name} have different traces`);
  const spread = (of: (one: Repetition) => number): Spread => spreadOf(repetitions.map(of));
  const speeds = spread(({ wallSeconds }) => events / wallSeconds);
  const shares = spread(({ bareSeconds, threadSeconds }) => bareSeconds / threadSeconds);
  return {
    name,
    eventsPerSecond: speeds.median,
    bareShare: shares.median,
    bytesPerEvent: spread(({ allocatedBytes }) => allocatedBytes / events).median,
    spread: speeds,
    nanosecondsPerEvent: spread(({ threadSeconds }) => (threadSeconds * 1e9) / events),
    bareShareSpread: shares,
    timesRealTime: spread(({ virtualSeconds, wallSeconds }) => virtualSeconds / wallSeconds),
    residentBytesMax: Math.max(...repetitions.map((one) => one.residentBytesMax)),
    events,
    pending,
  };
}

/** Measures one workload, and profiles it if asked to; `hottest` names the functions that took most time. */
export async function measure(
  workload: string,
  { root, repeat, long, profiles }: Measuring,
): Promise<{ readonly figures: WorkloadFigures; readonly hottest: readonly string[] }> {
  const runner = new WorkloadProcess({ root, workload, long });
  try {
    await runner.warmUp();
    const repetitions: Repetition[] = [];
    for (let count = 0; count < repeat; count += 1) repetitions.push(await runner.repeat());
    const figures = figuresOf(workload, repetitions);
    if (profiles === undefined) return { figures, hottest: [] };
    mkdirSync(profiles, { recursive: true });
    return { figures, hottest: await runner.profile(join(resolve(profiles), `${workload}.cpuprofile`)) };
  } finally {
    runner.close();
  }
}

export function describeWorkload(figures: WorkloadFigures): string {
  const {
    name,
    events,
    pending,
    bytesPerEvent,
    spread,
    nanosecondsPerEvent,
    bareShareSpread,
    timesRealTime,
    residentBytesMax,
  } = figures;
  const share = spreadText(bareShareSpread, (one) => (one * 100).toFixed(2));
  const lines = [
    name,
    `  ${spreadText(spread, whole)} events/s, ${spreadText(nanosecondsPerEvent, whole)} ns of processor time an event`,
    `  ${share} % of the bare loop, ${whole(bytesPerEvent)} bytes allocated an event`,
    `  ${whole(events)} events a run, at most ${whole(pending)} pending, ${whole(residentBytesMax / 1_048_576)} MiB resident`,
  ];
  if (timesRealTime.max > 0) lines.push(`  ${spreadText(timesRealTime, (times) => times.toFixed(1))} × real time`);
  return lines.join('\n');
}
