/** A guided hunt whose lanes run in a worker with a folder of its own, through a real PostgreSQL. */
import { readdirSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MergedTally } from '../../../src/analysis/hunt/guided/merged-tally.ts';
import { codeId } from '../../../src/scenario/identity.ts';
import { runScenario, scenarioOf } from '../../../src/testing/testing.ts';
import { guidedHunt } from '../../cli/verbs/hunt/guided-hunts.ts';
import { ended, startOrrery } from '../../end-to-end/orrery-process.ts';
import { seatFind, seatScenario, writeSeatProject } from '../../support/bugs/seat-project.ts';
import { patiently } from '../../support/patience.ts';
import { postgresMissing } from '../../support/postgres-server.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { LinkedServer } from './linked-server.ts';

const server = new LinkedServer();
const project = (): string => writeSeatProject(temporaryFolder(), 'hasty');
const flags = (): string => `--first --jobs 0 --runs 100000 --queue ${server.url}`;
const hunt = () => guidedHunt(project(), flags());

/** Takes a lane in place of a worker, and sends no heartbeat. */
async function takeLane() {
  const link = await server.open(codeId());
  onTestFinished(() => link.close());
  const taken = await vi.waitUntil(() => link.lanes.take([]), patiently);
  if ('wrong' in taken) throw new Error(taken.wrong);
  const { search, lane } = taken.batch.guided!;
  const sendFind = async (text: string): Promise<void> => {
    const { scenario } = await scenarioOf(seatScenario, { folder: project() });
    const finding = { class: 'fail', property: '', at: 0, node: '', event: 0, message: 'sent', facts: [] } as const;
    const find = { verdict: finding.class, finding, cause: '', shape: '', seed: 1, faults: 0, run: 1, scenario, text };
    const report = { tally: new MergedTally().tally(), situations: [], find, corpus: null, processorSeconds: 0 };
    await link.searches.write(search, lane, { kind: 'report', ...report });
  };
  return { link, taken, search, sendFind };
}

describe.skipIf(postgresMissing !== undefined)('a guided hunt on a queue (needs PostgreSQL)', () => {
  it('stores the find and the corpus of a worker', async () => {
    const worker = startOrrery(['hunt-worker', '--jobs', '1', '--queue', server.url], { folder: project() });
    const workerEnd = ended(worker);
    const hunted = await hunt().finally(() => worker.kill('SIGINT'));
    expect(hunted, hunted.stderr).toMatchObject({ exitCode: 20, json: { scenarios: [{ ended: 'first', lanes: 1 }] } });
    expect((await runScenario(seatFind)).verdict).toBe('fail');
    expect(readdirSync('hunts/seats/corpus')).toHaveLength(1);
    expect((await workerEnd).stdout).toContain(`batches=1 runs=${hunted.json.runs} `);
  });

  it('keeps lanes out of the queue of seeds, refuses a find that names other code, and cleans up', async () => {
    const hunting = hunt();
    const { link, taken, search, sendFind } = await takeLane();
    expect(await link.queue.take([])).toBeUndefined();
    await sendFind(seatScenario.replace('./seats.ts', './other.ts'));
    expect(await hunting).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('./other.ts without its digest'),
    });
    expect(readdirSync('hunts/seats/found')).toEqual([]);
    expect([await link.searches.isWanted(search), await link.lanes.take([])]).toEqual([false, undefined]);
    await link.lanes.finish(taken);
  });

  it('offers the lane of a silent worker again, and loses no find in an outage', async () => {
    const hunting = guidedHunt(project(), `${flags()} --take-over-after 10s`);
    const { link, taken } = await takeLane();
    const isWaiting = async (): Promise<boolean> => (await link.lanes.states([taken.id])).get(taken.id) === 'waiting';
    await vi.waitUntil(isWaiting, { ...patiently, interval: 500 });
    const worker = startOrrery(['hunt-worker', '--jobs', '1', '--queue', server.url], { folder: project() });
    const workerEnd = ended(worker);
    let said = '';
    worker.stderr!.on('data', (text) => (said += text));
    await vi.waitUntil(() => said.includes('Searching lane'), patiently);
    await server.outage(() => vi.waitUntil(() => said.includes('is unreachable'), patiently));
    expect(await hunting.finally(() => worker.kill('SIGINT'))).toMatchObject({ exitCode: 20 });
    expect((await runScenario(seatFind)).verdict).toBe('fail');
    await workerEnd;
  });

  it('stores what was found for a coordinator that was killed', async () => {
    const killed = startOrrery(`hunt --search guided ${flags()}`.split(' '), { folder: project() });
    const killedEnd = ended(killed);
    const { link, taken, search, sendFind } = await takeLane();
    killed.kill('SIGKILL');
    await killedEnd;
    await sendFind(seatScenario);
    const { json } = await hunt();
    // The other tests share this database.
    await link.searches.remove(search);
    await link.lanes.finish(taken);
    for (let left = await link.lanes.take([]); left; left = await link.lanes.take([])) await link.lanes.finish(left);
    expect(json.scenarios).toMatchObject([{ failures: [{ message: 'sent', firstRun: null }] }]);
    expect(readdirSync('hunts/seats/found')).toHaveLength(1);
  });
});
