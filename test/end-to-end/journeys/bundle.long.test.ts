/** Alice deploys her trainer to Bob and Cy, who install it. A scenario then repeats their training on her table. */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clientOf } from '../../../src/apps/peers/client.ts';
import type { Json } from '../../../src/apps/peers/routes.ts';
import { plantsTable } from '../../support/networks/bundles.ts';
import { patiently } from '../../support/patience.ts';
import { needs, python } from '../../support/python.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();
const trainer = readFileSync(join(import.meta.dirname, 'bundle-trainer.py'), 'utf8');
const command = `${python} train.py`;

/** Starts the peer of a user, and gives the function that stops it. */
async function startPeer(user: User): Promise<() => Promise<unknown>> {
  const running = user.start(
    `peer start --data peer${existsSync(join(user.folder, 'peer')) ? '' : ' --listen 127.0.0.1:0'}`,
  );
  await running.waitFor(/^invitation=/mu);
  return () => (process.kill(running.pid, 'SIGTERM'), running.ended);
}

/** The peer's HTTP API, for the steps that are not the subject here. */
const ask = <Result = Json>(user: User, operation: string, input: Json = {}): Promise<Result> =>
  clientOf(join(user.folder, 'peer'))!.call<Result>(operation, input);

async function enlist(alice: User, worker: User, name: string): Promise<void> {
  const { invitation } = await ask(alice, 'node.status');
  const { fingerprint } = await ask(worker, 'node.status');
  await ask(worker, 'keyExchange.start', { invitation, peer: 'alice' });
  await ask(alice, 'keyExchange.accept', { peer: fingerprint, name });
  await ask(worker, 'work.authorize', { peer: 'alice' });
}

function pack(user: User, text: string): void {
  user.write('train.py', text);
  execFileSync('tar', ['-cf', 'code.tar', 'train.py'], { cwd: user.folder });
  rmSync(join(user.folder, 'train.py'));
}

const install = (user: User, what: string) =>
  user.run(['peer', 'bundle', 'install', ...what.split(' '), '--trainer', command, '--data', 'peer']);

const hasMarker = (user: User): boolean => existsSync(join(user.folder, 'marker'));

function weightsIn(user: User, file: string): Buffer {
  const bytes = readFileSync(join(user.folder, file));
  return bytes.subarray(8 + bytes.readUInt32LE(0));
}

test('peers: a deployed trainer runs once it is installed, and a scenario gives its weights (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const [alice, bob, cy] = [createUser(), createUser(), createUser()];
  const [, stopBob] = await Promise.all([alice, bob, cy].map(startPeer));
  const status = () => {
    return expect.poll(() => ask(alice, 'training.status'), { ...patiently, interval: 250 });
  };
  await enlist(alice, bob, 'bob');
  await enlist(alice, cy, 'cy');
  alice.write('plants.csv', plantsTable);
  pack(alice, trainer);
  await alice.run('peer dataset distribute bob cy --csv plants.csv --label species --data peer');
  const { root } = await alice.runForJson<{ root: string }>('peer bundle send bob code --tar code.tar --data peer');
  await alice.run('peer bundle send cy code --tar code.tar --data peer');
  expect(await bob.run('peer work status --data peer')).toMatch(new RegExp(`alice +code +${root}`, 'u'));

  // Nothing runs without an installation, and Alice is told what each owner must do.
  const train = 'peer training start --model trainer --rounds 6 --rate 0.3 --fresh --data peer';
  expect((await alice.attempt(train)).stderr).toContain('"orrery peer bundle install --tar FILE"');
  expect(hasMarker(alice)).toBe(false);
  const mistyped = (line: string) =>
    alice.attempt([...'peer bundle install --tar code.tar --data peer --trainer'.split(' '), line]);
  expect(await mistyped('python3 trian.py')).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('trian.py'),
  });
  expect((await mistyped('pyton3 train.py')).stderr).toContain('this shell finds no program pyton3');
  expect((await mistyped('sh train.py')).stderr).toBe('');
  await install(alice, '--tar code.tar');
  await alice.run(train);
  const advice = `the peer's owner has not installed the bundle, and must run: orrery peer bundle install ${root}`;
  await status().toMatchObject({
    round: 0,
    problem: expect.stringMatching(`^(?=.*bob: ${advice})(?=.*cy: ${advice})`),
  });
  expect([alice, bob, cy].map(hasMarker)).toEqual([true, false, false]);

  // The installation outlasts a restart.
  await ask(alice, 'training.stop');
  await install(bob, root);
  await install(cy, root);
  await stopBob!();
  await startPeer(bob);
  expect([bob, cy].map(hasMarker)).toEqual([false, false]);
  await alice.run(train);
  await status().toMatchObject({ phase: 'finished', round: 6, problem: null });
  expect([bob, cy].map(hasMarker)).toEqual([true, true]);
  await alice.run('peer model get --out live.safetensors --data peer');

  const oracle = [join(import.meta.dirname, 'bundle-oracle.py'), 'plants.csv', 'live.safetensors', '6', '0.3'];
  const folders = [alice, bob, cy].map(({ folder }) => folder);
  const figures = JSON.parse(execFileSync(python, [...oracle, ...folders], { cwd: alice.folder, encoding: 'utf8' }));
  expect(figures.rows).toBe(72);
  expect(figures.largest).toBeGreaterThan(0.1);
  expect(figures.distance).toBeLessThan(1e-6);

  // A scenario gives the same bits, and its stored run needs neither the files nor the trainer.
  const dana = createUser();
  dana.write('plants.csv', plantsTable);
  pack(dana, trainer);
  dana.write('plants.yaml', {
    name: 'plants',
    nodes: { peer: 3 },
    peerWork: {
      csv: 'plants.csv',
      label: 'species',
      rounds: 6,
      rate: 0.3,
      model: 'trainer',
      bundle: { tar: 'code.tar', trainer: command, installedBy: 'all' },
    },
    limits: { virtualTime: '10s' },
    expect: [{ eventually: 'the peers finish their training' }],
  });
  await dana.run('run plants.yaml --no-report');
  expect(weightsIn(dana, 'runs/plants/1/model.safetensors')).toEqual(weightsIn(alice, 'live.safetensors'));
  for (const file of ['plants.csv', 'code.tar', 'marker']) rmSync(join(dana.folder, file));
  expect(await dana.start('replay runs/plants/1').ended).toMatchObject({ exitCode: 0 });
  expect(hasMarker(dana)).toBe(false);

  // Bob gets other bytes under the same name, and Cy withdraws. New processes would write their markers again.
  pack(alice, trainer.replace('first version', 'second version'));
  const changed = await alice.runForJson<{ root: string }>('peer bundle send bob code --tar code.tar --data peer');
  await cy.run('peer bundle uninstall trainer --data peer');
  for (const worker of [bob, cy]) rmSync(join(worker.folder, 'marker'));
  await alice.run(train);
  const renewal = `the installed bundle has changed, so the peer's owner must run: orrery peer bundle install ${changed.root}`;
  await status().toMatchObject({
    round: 0,
    problem: expect.stringMatching(`^(?=.*bob: ${renewal})(?=.*cy: ${advice})`),
  });
  expect([bob, cy].map(hasMarker)).toEqual([false, false]);

  await ask(alice, 'training.stop');
  await install(alice, '--tar code.tar');
  await install(bob, changed.root);
  await alice.run(train);
  await status().toMatchObject({ phase: 'finished' });
  expect([bob.read('marker'), hasMarker(cy)]).toEqual(['second version\n', false]);
});
