/** A resumed training keeps the values of the run that it continues. */
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const scenario = {
  name: 'parts',
  nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
  training: { model: 'bowl', saveEvery: 2 },
  expect: [{ eventually: 'training finished' }],
};

/** The first run has `batch: 5`, which stands for a default of the version that made it. */
async function startProject() {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'parts.yaml'), JSON.stringify(scenario));
  const run = async (flags, out) => {
    const words = `run parts.yaml --no-report --out ${out} ${flags}`.split(' ');
    const { exitCode, stderr } = await orreryHere(words, { folder });
    expect(exitCode, stderr).toBe(0);
    return parse(readFileSync(join(folder, out, 'scenario.resolved.yaml'), 'utf8')).training;
  };
  await run('--set training.batch=5 --set training.rounds=3', 'first');
  return { folder, run };
}

test.each(['--resume first', '--set training.resume=first'])(
  'with %s, but for the length of a finished run',
  async (flags) => {
    const { run } = await startProject();
    expect(await run(flags, 'second')).toMatchObject({ batch: 5, rounds: 20 });
  },
);

test('from the folder of one round, after its run is gone', async () => {
  const { folder, run } = await startProject();
  cpSync(join(folder, 'first/checkpoints/2'), join(folder, 'kept'), { recursive: true });
  rmSync(join(folder, 'first'), { recursive: true });
  expect(await run('--resume kept', 'second')).toMatchObject({ batch: 5, rounds: 3 });
});

test("a training that changes another key gets today's defaults", async () => {
  const { run } = await startProject();
  expect(await run('--resume first --set training.rate=0.01', 'second')).toMatchObject({ batch: 32, rate: 0.01 });
});

test('warns if the earlier sites followed no policy, and so held out other rows', async () => {
  const { folder } = await startProject();
  const resume = () => orreryHere('run parts.yaml --no-report --resume first'.split(' '), { folder });
  expect((await resume()).stderr).not.toContain('followed no policy');
  appendFileSync(join(folder, 'first/scenario.resolved.yaml'), 'siteRules: lenient\n');
  expect((await resume()).stderr).toContain('warning: the sites of the earlier run followed no policy');
});
