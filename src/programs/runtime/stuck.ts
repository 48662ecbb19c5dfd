/** Where a step is stuck. An ended step leaves no stack, so it is taken once more, briefly, under V8's profiler. */
import type { Profiler, Session } from 'node:inspector';
import { stuckStep, watched } from '../../platform/watchdog.ts';
import { compiled } from '../bundle/compiled.ts';
import { ask, openSession } from '../inspector.ts';
import type { Bundle } from '../program.ts';
import { takeIsolateBack } from './isolate.ts';

/** On a busy machine, the first attempts may end before the step has reached the place. */
const attemptsSeconds = [0.3, 1.5, 8];
/** A line with fewer samples may only lie on the way to the place where the step is stuck. */
const samplesMin = 50;

/** The inspector's session stays open, because closing it would also stop a test runner's coverage. */
let session: Session | undefined;

function profileOf(step: () => void, seconds: number): Profiler.Profile {
  session ??= openSession();
  ask(session, 'Profiler.enable');
  ask(session, 'Profiler.start');
  try {
    watched(step, seconds);
  } catch {
    takeIsolateBack(); // The step was ended again, as expected.
  }
  return ask<Profiler.StopReturnType>(session, 'Profiler.stop').profile;
}

type Line = readonly [url: string, line: number];

/** By `FILE:LINE` of the program. Time in Node's library counts for the line that has called it. */
function samplesOf(bundle: Bundle, profile: Profiler.Profile): Map<string, number> {
  const code = compiled(bundle);
  const nodes = new Map(profile.nodes.map((node) => [node.id, node]));
  const samples = new Map<string, number>();
  const count = ([url, line]: Line, hits: number): void => {
    const place = code.placeOf(url, line, Number.MAX_SAFE_INTEGER);
    const words = `${place?.file}:${place?.line}`;
    if (place !== undefined) samples.set(words, (samples.get(words) ?? 0) + hits);
  };
  const visit = (id: number, callerLine: Line | undefined): void => {
    const { callFrame, hitCount = 0, positionTicks = [], children = [] } = nodes.get(id)!;
    const isOwn = code.has(callFrame.url);
    const line = isOwn ? ([callFrame.url, positionTicks[0]?.line ?? callFrame.lineNumber + 1] as const) : callerLine;
    if (isOwn && positionTicks.length > 0) for (const one of positionTicks) count([callFrame.url, one.line], one.ticks);
    else if (line !== undefined) count(line, hitCount);
    for (const child of children) visit(child, line);
  };
  visit(nodes.keys().next().value!, undefined);
  return samples;
}

/** The line where a step spends most of its time. `prepare` makes its process again, and gives the step. */
export function busiestPlace(bundle: Bundle, prepare: () => () => void): string | undefined {
  for (const seconds of attemptsSeconds) {
    const step = prepare();
    const pausesBefore = stuckStep.countPauses();
    const [busiest] = [...samplesOf(bundle, profileOf(step, seconds))].toSorted((a, b) => b[1] - a[1]);
    // A step that has filled the heap is paused, so a longer attempt would give no more samples of it.
    const wasPaused = stuckStep.countPauses() > pausesBefore;
    if (busiest !== undefined && (busiest[1] >= samplesMin || wasPaused)) return busiest[0];
  }
  return undefined;
}
