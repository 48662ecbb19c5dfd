/** Three unequal sites train in each way, live from the package. One starts late, and one's trainer always fails. */
import { appendFileSync, cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../src/protocols/learning/result/training-result.ts';
import { heldOut, rescore } from '../../protocols/learning/result/rescoring.ts';
import { classification, makeRows, ways, writeTable } from '../../support/learning/unequal-sites.ts';
import { freePort, freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { machines, startHub } from './hub.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();
const sites = [0, 1, 2];
const [broken, late] = [1, 2];
const siteFlags = '--site rows --trainer ./train';

const ofWay = {
  training: { rounds: 4, quorum: '60%' },
  swarm: { rounds: 4 },
  // Its server waits for nobody, so a short training could end without a slow site.
  asynchronous: {},
  'gossip-averaging': { rounds: 4 },
};

function createOwner(site: number): User {
  const owner = createUser();
  mkdirSync(join(owner.folder, 'rows'));
  for (const part of ['train', 'test'] as const) owner.write(`rows/${part}.csv`, writeTable(makeRows(site, part)));
  cpSync(join(import.meta.dirname, 'result.py'), join(owner.folder, 'trainer.py'));
  appendFileSync(join(owner.folder, 'train'), `#!/bin/sh\nexec "${python}" -B trainer.py\n`, { mode: 0o755 });
  if (site === broken) owner.write('broken', '');
  return owner;
}

test.for(ways)(
  'learning: $key states who counted, and the figures of its file (needs NumPy)',
  async ({ key, role, servers }, context) => {
    needs(context, 'numpy');
    const owners = sites.map(createOwner);
    const coordinator = owners[0]!;
    const ask = (line: string) => coordinator.run(`node training ${line} --config net`);
    coordinator.write('study.yaml', {
      name: 'study',
      nodes: { ...servers, [role]: sites.length },
      ...(key === 'training' && { machines }),
      [key]: { ...classification, trainer: './train', ...ofWay[key] },
      expect: [{ sometimes: 'round-opened' }],
    });
    await coordinator.run(
      `deploy study.yaml --target systemd --invite ${role} --out net --port ${await freeRange(12)}`,
    );

    const isAmongPeers = Object.keys(servers).length === 0;
    const [first = role] = Object.keys(servers);
    const founder =
      key === 'training'
        ? await startHub(coordinator)
        : coordinator.start(`node --config net/127.0.0.1/${first}-00/node.yaml${isAmongPeers ? ` ${siteFlags}` : ''}`);
    await founder.waitFor(/listening on/u);
    await founder.waitFor(/is ready for training 1/u);

    async function joinSite(site: number): Promise<void> {
      const owner = owners[site]!;
      owner.write('my.invitation', coordinator.read(`net/invitations/${role}-0${site}.invitation`));
      await owner.run(`node join my.invitation ${siteFlags} --listen /ip4/127.0.0.1/tcp/${await freePort()}`);
      await owner.startShared('node --config node.yaml').waitFor(/is ready for training 1/u);
    }
    await Promise.all((isAmongPeers ? [broken] : [0, broken]).map(joinSite));
    await joinSite(late);

    const shown = await ask('wait');
    await ask('fetch');
    const result = JSON.parse(coordinator.read('models/study/metrics.json')) as TrainingResult;
    expect(JSON.parse(await ask('list --json'))).toMatchObject({ state: 'finished', result });
    expect(shown).toMatch(new RegExp(`warning: ${role}-0${broken} counted in no round.*its training failed`, 'u'));
    expect(shown).toMatch(new RegExp(`${role}-0${late} +${result.sites![late]!.rounds}\\b`, 'u'));
    expect(result.sites!.map(({ rounds }) => rounds > 0)).toEqual([true, false, true]);

    const model = readFileSync(join(coordinator.folder, 'models/study/model.safetensors'));
    expect(result.evaluation).toMatchObject({ sites: sites.length, ...rescore(model, heldOut(sites)) });
    expect(result.evaluation!.accuracy).toBeGreaterThan(result.evaluation!.trivial!.accuracy!);
  },
);
