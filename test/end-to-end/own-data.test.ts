/** Runs on data of one's own: a table as CSV, divided by label, and weights to start from. */
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { verdictIn, verdictLineOf } from './orrery-process.ts';
import { smallText, writeScenario } from './scenario-files.ts';

/** Two features around one of three places, which the label names. */
function tableOf(rows: number): string {
  const places = [
    ['near', 0, 0],
    ['far', 4, 0],
    ['high', 0, 4],
  ] as const;
  const lines = Array.from({ length: rows }, (_, row) => {
    const [label, x, y] = places[row % 3]!;
    return `${x + ((row * 7) % 11) / 11},${y + ((row * 5) % 13) / 13},${label}`;
  });
  return `x,y,label\n${lines.join('\n')}\n`;
}

test('a table is learned although each worker knows few of its labels', async () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'data', 'own'), { recursive: true });
  writeFileSync(join(folder, 'data', 'own', 'places.csv'), tableOf(240));
  const training =
    'training: { dataset: "csv:own/places.csv", model: softmax, partition: dirichlet, alpha: 0.3, rate: 0.2, ';
  const file = writeScenario(folder, smallText.replace('training: { model: bowl, ', training));
  const surroundings = { folder, environment: { ORRERY_DATA: join(folder, 'data') } };
  const { exitCode, stdout, stderr } = await orreryHere(['run', file, '--quiet', '--no-report'], surroundings);
  expect({ exitCode, ...verdictLineOf(stdout) }, stderr).toMatchObject({ exitCode: 0, verdict: 'pass' });
  expect(verdictIn(join(folder, 'runs', 'small', '1'))['accuracy']).toBeGreaterThan(0.9);
});

test('a table beside the scenario is found without a data folder, by the run and by its replay from elsewhere', async () => {
  const folder = temporaryFolder();
  const home = join(folder, 'my tables (2)');
  mkdirSync(join(home, 'own'), { recursive: true });
  writeFileSync(join(home, 'own', 'größe.csv'), tableOf(60).replaceAll(',', ';').replace('label', 'place'));
  const file = writeScenario(
    home,
    smallText.replace('model: bowl', 'dataset: "csv:own/größe.csv", label: Place, model: softmax'),
  );
  const ran = await orreryHere(['run', file, '--no-report'], { folder, environment: {} });
  expect(verdictLineOf(ran.stdout), ran.stderr).toMatchObject({ verdict: 'pass' });
  expect(ran.stderr).toContain('own/größe.csv: The column "place" is what is learned.');
  const { trace } = verdictLineOf(ran.stdout);
  const elsewhere = temporaryFolder();
  const replayed = await orreryHere(['replay', join(folder, 'runs', 'small', '1')], {
    folder: elsewhere,
    environment: {},
  });
  expect(verdictLineOf(replayed.stdout), replayed.stderr).toMatchObject({ verdict: 'pass', trace });
});

test('a data folder goes before the folder of the scenario, which says so, and the scenario may say otherwise', async () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'data'));
  const [inData, beside] = [tableOf(60), tableOf(90)];
  writeFileSync(join(folder, 'data', 'places.csv'), inData);
  writeFileSync(join(folder, 'places.csv'), beside);
  const file = writeScenario(folder, smallText.replace('model: bowl', 'dataset: "csv:places.csv", model: softmax'));
  const used = async (...flags: readonly string[]): Promise<string> => {
    const { stderr } = await orreryHere(['run', file, '--no-report', ...flags], {
      folder,
      environment: { ORRERY_DATA: 'data' },
    });
    expect(stderr.includes('To use the one next to the scenario')).toBe(flags.length === 0);
    return readFileSync(join(folder, 'runs', 'small', '1', 'data', 'places.csv'), 'utf8');
  };
  expect(await used()).toBe(inData);
  expect(await used('--set', 'dataFolder=.')).toBe(beside);
});

test('more workers than rows: those without a share take no part, and nothing is broken', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'few.csv'), tableOf(9));
  const text = smallText
    .replace('worker: 6', 'worker: 12')
    .replace('model: bowl, rounds: 4', 'dataset: "csv:few.csv", model: softmax, rounds: 8')
    .replace(/sometimes: .*/u, 'sometimes: the committee took a checkpoint');
  const file = writeScenario(folder, text);
  const { stdout, stderr } = await orreryHere(['run', file, '--quiet', '--no-report'], { folder, environment: {} });
  expect(verdictLineOf(stdout), stderr).toMatchObject({ verdict: 'pass' });
});

test('a run starts from the model of another, whose digest is part of what it is', async () => {
  const folder = temporaryFolder();
  const data = join(folder, 'data');
  mkdirSync(data);
  const file = writeScenario(folder);
  const run = join(folder, 'runs', 'small', '1');
  const surroundings = { folder, environment: { ORRERY_DATA: data } };
  const drawn = await orreryHere(['run', file, '--quiet', '--no-report'], surroundings);
  const before = verdictIn(run)['accuracy'] as number;
  const measured = (): string[] => readFileSync(join(run, 'measures.csv'), 'utf8').trim().split('\n');
  const firstAccuracy = (): number => {
    const column = measured()[0]!.split(',').indexOf('accuracy');
    return Number(
      measured()
        .map((line) => line.split(',')[column]!)
        .find((cell, line) => line > 0 && cell !== ''),
    );
  };
  expect(firstAccuracy()).toBeLessThan(before - 0.05);

  copyFileSync(join(run, 'model.safetensors'), join(data, 'start.safetensors'));
  const started = await orreryHere(
    ['run', file, '--quiet', '--no-report', '--set', 'training.start=start.safetensors'],
    surroundings,
  );
  const { verdict, trace, id } = verdictLineOf(started.stdout);
  expect(verdict, started.stderr).toBe('pass');
  expect(id).not.toBe(verdictLineOf(drawn.stdout)['id']);
  expect(firstAccuracy()).toBeGreaterThan(before - 0.01);
  const replayed = await orreryHere(['replay', 'latest'], surroundings);
  expect(verdictLineOf(replayed.stdout), replayed.stderr).toMatchObject({ verdict: 'pass', trace });

  appendFileSync(join(data, 'start.safetensors'), 'x');
  const spoiled = await orreryHere(
    ['run', file, '--quiet', '--no-report', '--set', 'training.start=start.safetensors'],
    surroundings,
  );
  expect(spoiled.exitCode).toBe(2);
  expect(spoiled.stderr).toMatch(/training\.start: start\.safetensors: there are 1 bytes after the last tensor/u);
});
