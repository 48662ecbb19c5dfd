/** Profiles a piece of work with V8's sampling profiler, as `node --cpu-prof` does a whole process. */
import { writeFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { basename } from 'node:path';

const hottestShown = 12;

/** Writes a profile that Chromium's developer tools open, and names the functions that took most time themselves. */
export async function profile(work: () => Promise<unknown>, file: string): Promise<readonly string[]> {
  const session = new Session();
  session.connect();
  try {
    await session.post('Profiler.enable');
    await session.post('Profiler.start');
    await work();
    const taken = (await session.post('Profiler.stop')).profile;
    writeFileSync(file, JSON.stringify(taken));
    return hottestOf(taken);
  } finally {
    session.disconnect();
  }
}

/** `7.1 % encodeInto (codec.ts:52)`, the hottest first. */
function hottestOf({ nodes, samples = [] }: Profiler.Profile): readonly string[] {
  const names = new Map(
    nodes.map(({ id, callFrame: { functionName, url, lineNumber } }) => {
      const place = url === '' ? '' : ` (${basename(url)}:${lineNumber + 1})`;
      return [id, `${functionName === '' ? 'a function without a name' : functionName}${place}`];
    }),
  );
  const hits = new Map<string, number>();
  for (const sample of samples) hits.set(names.get(sample)!, (hits.get(names.get(sample)!) ?? 0) + 1);
  const hottest = [...hits].sort(([, a], [, b]) => b - a).slice(0, hottestShown);
  return hottest.map(([name, count]) => `${((count / samples.length) * 100).toFixed(1)} % ${name}`);
}
