/** Deployed swarms, gossip and FedBuff with invitations, whose sites run only the trainers that they have installed. */
import { appendFileSync, cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { project } from '../../../live/service/membership/network.ts';
import { readingSites, SiteProject } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { freePort } from '../../../support/ports.ts';

const { trainer } = readingSites;

test.each([
  ['swarm', 'swarm-peer', 'swarm-peer', { linger: '2s', outerRate: 1, outerMomentum: 0, slack: '2m' }],
  ['gossip-averaging', 'gossip-learner', 'gossip-learner', {}],
  ['asynchronous', 'async-worker', 'parameter-server', { buffer: 2 }],
])('%s goes on without a site that lacks the trainer, and gives it the model', async (key, role, founder, options) => {
  const section = { dataset: 'sites', trainer, rounds: 1, localSteps: 1, ...options };
  const expected = [{ eventually: 'every site has the model' }];
  const scenario = { name: 'study', nodes: { [founder]: 1, [role]: 3 }, [key]: section, expect: expected };
  const { at, deploy, done, start } = await project(JSON.stringify(scenario));
  const { folder } = new SiteProject(
    {},
    [3, 3, 100].map((weight) => ({ weight, count: 10 })),
  );
  cpSync(join(folder, 'sites'), at('.'), { recursive: true });
  const script = readFileSync(join(folder, 'reading.mjs'), 'utf8').replace('bytes: 4,', 'bytes: 4, steps: 1,');
  for (const place of ['.', 'site-0', 'site-1']) writeFileSync(at(`${place}/reading.mjs`), script);
  writeFileSync(at('site-2/reading.mjs'), `writeFileSync('started', '');${script}`);

  await done(`${deploy} --invite ${role}`);
  const home = `live/127.0.0.1/${founder}-00`;
  if (founder === role) {
    appendFileSync(at(`${home}/node.yaml`), `site: ${JSON.stringify(at('site-0'))}\ntrainer: ${trainer}\n`);
  }
  const registrar = start(home);
  await registrar.says('listening on');
  await registrar.says('is ready for training 1');

  const flagsOfReadme = /node join FILE (.*)/u.exec(readFileSync(at('live/README.txt'), 'utf8'))![1]!;
  for (const index of founder === role ? [1, 2] : [0, 1, 2]) {
    const port = String(await freePort());
    const flags = flagsOfReadme.replace('DATA', '.').replace('ADDRESS', '127.0.0.1').replace('PORT', port).split(' ');
    flags.splice(flags.indexOf('--trainer'), 2, ...(index < 2 ? ['--trainer', trainer] : []));
    const invitation = at(`live/invitations/${role}-0${index}.invitation`);
    const joined = await orreryHere(['node', 'join', invitation, ...flags], { folder: at(`site-${index}`) });
    expect(joined.exitCode, joined.stderr).toBe(0);
    start(`site-${index}`);
  }

  const lacksTrainer = `${key}.trainer: "${trainer}" is not installed`;
  expect(await done('node training wait --config live')).toContain(`${role}-02 declined: ${lacksTrainer}`);
  // A submitted training also brings the trainer's file, so the site gives both of its reasons.
  const submitted = await done('node training submit net.yaml --set name=next --wait --config live');
  const declined = submitted.split('\n').find((line) => line.includes(`${role}-02 declined: `));
  expect(declined).toContain('takes no submitted code');
  expect(declined).toContain(lacksTrainer);
  await done('node training fetch --config live');

  const model = at(`site-2/${role}-02/models/next/model.safetensors`);
  await vi.waitUntil(() => existsSync(model), patiently);
  expect(readFileSync(model)).toEqual(readFileSync(at('models/next/model.safetensors')));
  expect(readFileSync(model).subarray(-4).readFloatLE()).toBeCloseTo(3, 3);
  expect(existsSync(at('site-2/started'))).toBe(false);
});
