/**
 * One repetition of a workload: the run, and the bare loop over as many events right behind it.
 *
 * Both meet the same machine at the same moment, and both are held to the processor time of their thread:
 * other load on the machine changes wall time by a multiple, and this by a few hundredths.
 */
import { runBareLoop } from './bare.ts';
import { allocatedBytes } from './heap-bytes.ts';
import type { RepeatableRun } from './scenario-runs.ts';

export interface Repetition {
  readonly events: number;
  readonly pending: number;
  readonly trace: string;
  readonly virtualSeconds: number;
  readonly wallSeconds: number;
  /** Processor time of the thread that ran it. */
  readonly threadSeconds: number;
  /** Processor time of the bare loop over as many events. */
  readonly bareSeconds: number;
  /** Bytes allocated on V8's heap; nearly all of them are freed again. */
  readonly allocatedBytes: number;
  /** The most memory that the process has ever had resident. */
  readonly residentBytesMax: number;
}

export async function repeatOnce(run: RepeatableRun): Promise<Repetition> {
  // No collection is forced here: it would throw away the compiled code that refers to the last run, and the compiler
  // would be measured.
  const from = performance.now();
  const before = process.threadCpuUsage();
  const { result, bytes } = await allocatedBytes(run);
  const threadSeconds = secondsSince(before);
  const wallSeconds = (performance.now() - from) / 1_000;
  const bareBefore = process.threadCpuUsage();
  runBareLoop(result.events, result.pending);
  const bareSeconds = secondsSince(bareBefore);
  const residentBytesMax = process.resourceUsage().maxRSS * 1_024;
  return { ...result, wallSeconds, threadSeconds, bareSeconds, allocatedBytes: bytes, residentBytesMax };
}

function secondsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000_000;
}
