/** A resumed training keeps the values of the run that it continues. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { loadScenario } from '../../../src/scenario/load.ts';
import { systemsOnDemand as systems } from '../../../src/scenario/systems-on-demand.ts';
import { toYaml } from '../../../src/scenario/write.ts';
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

test('also if it changes a key on which no default depends', async () => {
  const { run } = await startProject();
  expect(await run('--resume first --set training.saveEvery=5', 'second')).toMatchObject({ batch: 5, saveEvery: 5 });
});

describe('on the tables of sites, from a run of edition 1', () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 3 };
  const table = {
    dataset: 'sites',
    label: 'y',
    sites: { classes: ['a', 'b'], columns: { x: { mean: 0, deviation: 1 } } },
  };

  /** Loads a scenario that resumes the run of `earlierText`. */
  async function resume(training, earlierText) {
    const resumedFolder = temporaryFolder();
    writeFileSync(join(resumedFolder, 'scenario.resolved.yaml'), earlierText);
    const text = JSON.stringify({ ...scenario, training: { ...table, ...training, resume: 'earlier' } });
    const loaded = await loadScenario({ file: 'parts.yaml', text, overrides: [], systems, resumedFolder });
    if (loaded.kind === 'refused') throw new Error(loaded.problems[0]!.message);
    return {
      training: loaded.scenario.sections['training'],
      notes: loaded.notes,
      text: toYaml(loaded.scenario, loaded.registry),
    };
  }

  const firstRun = (training) => JSON.stringify({ ...scenario, edition: 1, training: { ...table, ...training } });

  test('the defaults outlast a second resume', async () => {
    const second = await resume({ privacy }, firstRun({ privacy }));
    expect(second.training).toMatchObject({ rounds: 20, rate: 'auto', privacy: { clip: 1 } });
    expect((await resume({ privacy }, second.text)).training).toEqual(second.training);
    const replayed = await loadScenario({ file: 'run.yaml', text: second.text, overrides: [], systems });
    expect(replayed.scenario.sections['training']).toEqual(second.training);
    const withOwnKey = second.text.replace('training:\n', 'training:\n  drawnInBase: true\n');
    expect((await resume({ privacy }, withOwnKey)).training).toEqual({ ...second.training, drawnInBase: true });
  });

  test("a training that adds privacy gets today's defaults, and says so", async () => {
    const { training, notes } = await resume({ privacy }, firstRun({}));
    expect(training).toMatchObject({ rounds: 60, privacy: { clip: 4 } });
    expect(notes).toContainEqual(expect.stringMatching(/other values of training\.privacy, .* chosen anew/u));
  });
});
