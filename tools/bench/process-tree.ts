/** Runs a command, and measures it together with its threads and child processes. Nothing is loaded into it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

export interface TreeUsage {
  /** User and system time. */
  readonly processorSeconds: number;
  /** The greatest sum of the resident peaks of processes that lived at the same time; 0 without /proc. */
  readonly peakBytes: number;
}

export interface MeasuredCommand extends TreeUsage {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

const sampleEveryMs = 50;
const ticksPerSecond = 100;
/** The second line of `times` has the user and system time of all descendants that were waited for. */
const timingScript = '"$@" 3>&-; code=$?; times >&3; exit $code';

/** Empty when the process has ended. */
function readProc(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function threadsOf(pid: string): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}`);
  } catch {
    return [];
  }
}

function descendantsOf(pid: string): string[] {
  const children = threadsOf(pid).flatMap((thread) => readProc(`${thread}/children`).match(/\d+/gu) ?? []);
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

function peakBytesOf(pid: string): number {
  return 1_024 * Number(/^VmHWM:\s*(\d+)/mu.exec(readProc(`/proc/${pid}/status`))?.[1] ?? 0);
}

function secondsOf(pid: string): number {
  const fields = readProc(`/proc/${pid}/stat`).split(') ').at(-1)!.split(' ');
  return sum(fields.slice(11, 13).map(Number)) / ticksPerSecond;
}

function waitedSeconds(times: string): number {
  const spans = [...times.replaceAll(',', '.').matchAll(/(\d+)m\s*([\d.]+)s/gu)].slice(2);
  return sum(spans.map(([, minutes, seconds]) => 60 * Number(minutes) + Number(seconds)));
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export async function measureTree(command: readonly string[], folder: string): Promise<MeasuredCommand> {
  const words = ['-c', timingScript, 'sh', ...command];
  const shell = spawn('/bin/sh', words, { cwd: folder, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
  const sampledSeconds = new Map<string, number>();
  let peakBytes = 0;
  const sampling = setInterval(() => {
    const pids = descendantsOf(String(shell.pid));
    peakBytes = Math.max(peakBytes, sum(pids.map(peakBytesOf)));
    for (const pid of pids) sampledSeconds.set(pid, Math.max(sampledSeconds.get(pid) ?? 0, secondsOf(pid)));
  }, sampleEveryMs);
  try {
    const output = (descriptor: number): Promise<string> => text(shell.stdio[descriptor] as Readable);
    const [stdout, stderr, times] = await Promise.all([output(1), output(2), output(3), once(shell, 'close')]);
    // The shell omits processes that no parent waited for, and samples omit the last moment of each process.
    const processorSeconds = Math.max(waitedSeconds(times), sum([...sampledSeconds.values()]));
    return { exitCode: shell.exitCode, stdout, stderr, processorSeconds, peakBytes };
  } finally {
    clearInterval(sampling);
  }
}
