/** What it means that the stored folder of a run opens whole. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import { Explorer } from '../../src/explorer/explorer.ts';
import { Query } from '../../src/explorer/query.ts';
import type { VerdictFile } from '../../src/run/folder/verdict-file.ts';
import type { Surroundings } from '../end-to-end/orrery-process.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { trustRuns } from '../support/trust-runs.ts';

type Place = Pick<Surroundings, 'folder' | 'environment'>;

const readVerdict = ({ folder }: Place, run: string): VerdictFile =>
  JSON.parse(readFileSync(join(folder, run, 'verdict.json'), 'utf8'));

/** Asks what the page of `orrery ui` asks about a run. */
async function expectExplored({ folder }: Place, run: string, verdict: string): Promise<void> {
  const explorer = new Explorer({
    engine: { ...engine, runLine: () => '', dataFolder: undefined },
    root: folder,
    version: '0',
  });
  onTestFinished(() => explorer.close());
  const { run: name } = await explorer.open(join(folder, run));
  const ask = (...words: string[]) =>
    explorer.answer('GET', ['runs', name, ...words], new Query(new URLSearchParams()), undefined);
  expect(JSON.stringify(await ask())).toContain(`"verdict":"${verdict}"`);
  for (const part of ['scenario', 'faults', 'measures', 'events']) expect(await ask(part), part).toBeDefined();
}

/** Expects a run to have a report and an export. Neither loads a role. */
export async function expectReadableRun(place: Place, run: string): Promise<void> {
  const orrery = (line: string) => orreryHere(line.split(' '), place);
  const { trace } = readVerdict(place, run);

  expect(await orrery(`report ${run} --out report.html`)).toMatchObject({ exitCode: 0 });
  expect(readFileSync(join(place.folder, 'report.html'), 'utf8')).toContain(trace.slice(0, 12));
  const exported = await orrery(`export ${run} --format jsonl --out -`);
  expect(exported.exitCode, exported.stderr).toBe(0);
  expect(exported.stdout).toContain('"node":');
}

/**
 * Also expects its pages in the explorer, and a replay that agrees. Another version need not repeat a trace, and then
 * says how the run is made again.
 */
export async function expectOpenRun(place: Place, run: string): Promise<void> {
  await expectReadableRun(place, run);
  const { verdict, trace } = readVerdict(place, run);
  trustRuns(); // The upgrade step for a run of own roles whose project is gone.
  await expectExplored(place, run, verdict);

  const { stdout, stderr } = await orreryHere(['replay', run, '--quiet', '--json'], place);
  const replayed = JSON.parse(stdout) as VerdictFile;
  if (replayed.verdict !== 'invalid') return expect(replayed, stderr).toMatchObject({ verdict, trace });
  expect(stderr).toMatch(/made by another version of Orrery|the programs of this run were on Node /u);
  expect(stderr).toContain(`npx orrery run ${run}/scenario.resolved.yaml`);
}

/** Expects the scenario in a run's folder to give the run's verdict again. The new run is in the folder `again`. */
export async function expectSameVerdict(place: Place, run: string): Promise<void> {
  trustRuns(); // The upgrade step for a run of own roles whose project is gone.
  const line = `run ${run}/scenario.resolved.yaml --world sim --no-report --quiet --json --out again`;
  const { stdout, stderr } = await orreryHere(line.split(' '), place);
  expect(JSON.parse(stdout), stderr).toMatchObject({ verdict: readVerdict(place, run).verdict });
}

/** Copies the stored run in `stored` into a new project, as runs/stored. The project lasts until the end of the test. */
export function placeRun(stored: string): Place {
  const folder = temporaryFolder();
  cpSync(stored, join(folder, 'runs', 'stored'), { recursive: true });
  return { folder };
}
