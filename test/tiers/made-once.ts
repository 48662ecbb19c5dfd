/** Costly files that several test files need, made once for a run of vitest. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runUncounted } from './costs.ts';

const waitMsMax = 1_200_000;

/** Vitest's global setup: gives the workers a shared folder, and returns what removes it. */
export function setup(): () => void {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-test-shared-'));
  process.env['ORRERY_TEST_SHARED'] = folder;
  return () => rmSync(folder, { recursive: true, force: true });
}

/** The folder that `make` has filled. The first worker to ask calls `make`; others wait, and share its failure too. */
export function makeOnce(name: string, make: (folder: string) => void): string {
  const place = join(process.env['ORRERY_TEST_SHARED']!, name);
  const [draft, made, failure] = [join(place, 'draft'), join(place, 'made'), join(place, 'failure')];
  const isFirst = mkdirSync(place, { recursive: true }) !== undefined;
  if (isFirst) {
    try {
      mkdirSync(draft);
      runUncounted(() => make(draft));
      renameSync(draft, made);
    } catch (error) {
      writeFileSync(failure, String(error));
    }
  }

  const deadline = Date.now() + waitMsMax;
  while (!existsSync(made)) {
    if (existsSync(failure)) throw new Error(`The ${name} could not be made: ${readFileSync(failure, 'utf8')}`);
    if (Date.now() > deadline) throw new Error(`Another worker began to make the ${name}, and did not finish.`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  }
  return made;
}
