/** Counts the calls that the clients of a Flower project compute in a hunt with two jobs. */
import { cpSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { insertBefore } from '../support/learning/flower-project.ts';
import { needs } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { orrery } from './orrery-process.ts';

/** Calls that differ only by rounding get one name. */
const noteCall = `import os
    from orrery_trainer.flower_app.host import Answers, SharedAnswers
    if not os.environ["REUSES"]: Answers.keep = SharedAnswers.keep = lambda *_: None
    weights = message.content["arrays"].to_numpy_ndarrays()[0].round(9)
    call = message.content["config"]["server-round"], context.node_config["partition-id"], weights.tolist()
    with open(os.environ["CALLS"], "a") as file: file.write(f"{os.getpid()}|{call}\\n")
    `;

/** Gives the calls of each Python, in the order of their first calls, and the trace of each seed. */
async function hunt(jobs: number, reuses: boolean): Promise<{ calls: string[][]; traces: unknown[] }> {
  const [folder, TMPDIR] = [temporaryFolder(), temporaryFolder()];
  cpSync(join(import.meta.dirname, '../actors/flower/projects/numpy'), join(folder, 'app'), { recursive: true });
  insertBefore(folder, 'app/regression/client_app.py', 'model = fit', noteCall);

  const environment = { TMPDIR, CALLS: join(TMPDIR, 'calls'), REUSES: reuses ? '1' : '' };
  const words = `hunt . --seeds 1..6 --jobs ${jobs} --run-seconds 600 --set vary=[] --set flower.probes=false`.split(
    ' ',
  );
  const { exitCode, stdout, stderr } = await orrery(words, { folder, environment });
  expect(exitCode, stderr + stdout).toBe(0);
  expect(readdirSync(TMPDIR).join()).not.toContain('orrery-answers');

  const ledger = new DatabaseSync(join(folder, 'hunts/ledger.sqlite'));
  const traces = ledger.prepare('SELECT trace FROM runs WHERE trace IS NOT NULL ORDER BY seed').all();
  ledger.close();

  const lines = readFileSync(environment.CALLS, 'utf8').trim().split('\n');
  const byProcess = Map.groupBy(lines, (line) => line.split('|')[0]);
  return { calls: Array.from(byProcess.values(), (own) => own.map((line) => line.split('|')[1]!)), traces };
}

test('a hunt of an app in a subfolder computes a call once, but for its checks, and that changes no trace', async (context) => {
  needs(context, 'flwr');
  const { calls, traces } = await hunt(2, true);
  const [baseline, jobs, repeat] = [calls[0]!, calls.slice(1, -1), calls.at(-1)!];
  expect(baseline).toHaveLength(12);
  expect(repeat.some((call) => baseline.includes(call))).toBe(true);

  // One job checks one run. Two jobs may meet a new call at the same time, so they are not compared with each other.
  const again = jobs.map((own) => own.filter((call, index) => baseline.includes(call) || own.indexOf(call) < index));
  expect(again.filter((own) => own.length > 0)).toHaveLength(1);
  expect(again.flat().length).toBeLessThanOrEqual(baseline.length);

  const unshared = await hunt(1, false);
  expect(unshared.calls.flat().length).toBeGreaterThan(7 * baseline.length);
  expect(traces).toHaveLength(6);
  expect(traces).toEqual(unshared.traces);
});
