/** TypeScript models in bundles, which run in a process of their own, at live and at simulated peers. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { plantsTable, tarOf } from '../../support/networks/bundles.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { eventually, introduce, livePeer } from './live-peers.ts';

const svmFile = 'examples/own-model/linear-svm.ts';

/** Writes the table and the archive. On its import, the model writes its process and its folder to `marker`. */
function writeInputs() {
  const folder = temporaryFolder();
  const [csv, tar, marker] = ['plants.csv', 'code.tar', 'marker'].map((name) => join(folder, name)) as string[];
  const model = `import { writeFileSync } from 'node:fs';
    console.log('This line must not reach the replies.');
    writeFileSync(${JSON.stringify(marker)}, JSON.stringify([process.pid, process.cwd()]));
    export { default } from './parts/svm.ts';`;
  const files = { 'linear-svm.ts': model, 'parts/svm.ts': readFileSync(svmFile, 'utf8'), 'broken.ts': 'export {' };
  writeFileSync(csv!, plantsTable);
  writeFileSync(tar!, tarOf(files));
  return { folder, csv: csv!, tar: tar!, marker: marker! };
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

function simulate(folder: string, peerWork: object, rest: object = {}) {
  const file = join(folder, 'plants.yaml');
  const scenario = {
    name: 'plants',
    nodes: { peer: 2 },
    peerWork: { csv: 'plants.csv', rounds: 3, model: 'linear-svm', ...peerWork },
    limits: { virtualTime: '15s' },
    expect: [{ sometimes: 'bundle-installed' }],
    ...rest,
  };
  writeFileSync(file, JSON.stringify(scenario));
  return runScenario(file, { records: ['peer-round-closed', 'bundle-installed'] });
}

const bundle = { tar: 'code.tar', model: 'linear-svm.ts', installedBy: 'all' };

test("a worker's bundle trains beside the coordinator's own file, as simulated peers do, and ends when withdrawn", async () => {
  const { folder, csv, tar, marker } = writeInputs();
  const [alice, bob] = [await livePeer(undefined, '--model', svmFile), await livePeer()];
  await introduce(alice, bob, 'bob');
  await bob.ask('work authorize alice');
  const { root } = await alice.ask<{ root: string }>('bundle send bob code --tar', tar);
  expect((await alice.run('bundle install --model linear-svm.ts --tar', tar)).stderr).toContain(
    'was started with a model',
  );
  await alice.ask('dataset distribute bob --seed 7 --ignore width --csv', csv);
  await alice.ask('training start --model linear-svm --rounds 3 --epochs 2 --batch 8 --rate 0.05');
  await eventually(() => alice.ask('training status')).toMatchObject({
    problem: expect.stringContaining(`orrery peer bundle install ${root} --model FILE`),
  });
  expect(existsSync(marker)).toBe(false);

  await bob.ask(`bundle install ${root} --model linear-svm.ts`);
  await eventually(() => alice.ask('training status')).toMatchObject({ phase: 'finished' });
  const { digest } = await alice.ask('model get');

  const [pid, unpacked] = JSON.parse(readFileSync(marker, 'utf8')) as [number, string];
  expect([pid === process.pid, isRunning(pid), existsSync(unpacked)]).toEqual([false, true, true]);
  await bob.ask('bundle uninstall linear-svm');
  await eventually(() => [isRunning(pid), existsSync(unpacked)]).toEqual([false, false]);

  await bob.ask('bundle install --model broken.ts --tar', tar);
  await alice.ask('work authorize bob');
  await bob.ask('dataset distribute alice --csv', csv);
  expect((await bob.run('training start --model broken')).stderr).toContain('broken.ts cannot be imported');

  const settings = { seed: 7, ignore: ['width'], epochs: 2, batch: 8, rate: 0.05 };
  const { observations } = await simulate(folder, { ...settings, bundle });
  expect(observations.at(-1)!.data).toMatchObject({ round: 3, weights: digest });
});

test('simulated peers give the live weights of a built-in model, with the defaults of a table', async () => {
  const { folder, csv } = writeInputs();
  const [alice, bob] = [await livePeer(), await livePeer()];
  await introduce(alice, bob, 'bob');
  await bob.ask('work authorize alice');
  await alice.ask('dataset distribute bob --csv', csv);
  await alice.ask('training start --rounds 3 --hidden 4');
  await eventually(() => alice.ask('training status')).toMatchObject({ phase: 'finished' });
  const { digest } = await alice.ask('model get');

  const weightsWith = async (peerWork: object) => {
    const rest = { seed: 5, expect: [{ sometimes: 'peer-round-closed' }] };
    const { observations } = await simulate(folder, { model: 'mlp', hidden: 4, ...peerWork }, rest);
    return observations.at(-1)!.data['weights'];
  };
  expect(await weightsWith({})).toBe(digest);
  expect(await weightsWith({ seed: 2 })).not.toBe(digest);
});

test("a simulated owner's installation outlasts a restart, and a withdrawn one is not made again", async () => {
  const { findings, observations, execution } = await simulate(
    writeInputs().folder,
    { rounds: 1_000, bundle },
    {
      faults: [
        { id: 'first', at: '5500ms', kill: { id: 'peer-01' }, restart: '100ms' },
        { id: 'second', at: '10s', kill: { id: 'peer-01' }, restart: '100ms' },
      ],
      operate: [{ at: '9s', node: 'peer-01', name: 'bundle.uninstall', input: { model: 'linear-svm' } }],
    },
  );
  expect(findings).toEqual([]);
  expect(observations.filter(({ kind }) => kind === 'bundle-installed')).toHaveLength(2);
  expect(observations.at(-1)!.at).toSatisfy((at: number) => at > 8e6 && at < 9.5e6);
  expect(execution.outcome.warnings).toEqual([expect.stringContaining('has not installed the bundle')]);
});
