/** Four unequal sites train in each way, live from the package. One starts late, and one's trainer always fails. */
import { appendFileSync, cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../src/protocols/learning/result/training-result.ts';
import { classification, makeRows, ways, writeTable } from '../../support/learning/unequal-sites.ts';
import { outputOf } from '../../support/outside-programs.ts';
import { freePort, freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { installForFile, type User } from './user.ts';

const createUser = installForFile();
const script = join(import.meta.dirname, 'result.py');
const [broken, late] = [2, 3];

function createOwner(site: number): User {
  const owner = createUser();
  mkdirSync(join(owner.folder, 'rows'));
  for (const part of ['train', 'test'] as const) owner.write(`rows/${part}.csv`, writeTable(makeRows(site, part)));
  cpSync(script, join(owner.folder, 'trainer.py'));
  appendFileSync(join(owner.folder, 'train'), `#!/bin/sh\nexec "${python}" -B trainer.py\n`, { mode: 0o755 });
  if (site === broken) owner.write('broken', '');
  return owner;
}

const near = (figure: number): number => expect.closeTo(figure, 6);

test.for(ways)(
  'learning: $key states who counted, and the figures of its file (needs scikit-learn)',
  async ({ key, role, servers }, context) => {
    for (const name of ['pandas', 'sklearn']) needs(context, name);
    const owners = [0, 1, 2, 3].map(createOwner);
    const coordinator = owners[0]!;
    const ask = (line: string) => coordinator.run(`node training ${line} --config net`);
    coordinator.write('study.yaml', {
      name: 'study',
      draws: 5,
      nodes: { ...servers, [role]: 4 },
      [key]: { ...classification, trainer: './train' },
      expect: [{ sometimes: 'round-opened' }],
    });
    await coordinator.run(
      `deploy study.yaml --target systemd --invite ${role} --out net --port ${await freeRange(12)}`,
    );

    const isAmongPeers = Object.keys(servers).length === 0;
    const founders = (isAmongPeers ? [role] : Object.keys(servers)).map((founder) =>
      coordinator.start(`node --config net/127.0.0.1/${founder}-00/node.yaml${isAmongPeers ? ' --site rows' : ''}`),
    );
    await Promise.all(founders.map((node) => node.waitFor(/listening on/u)));
    await Promise.all(founders.map((node) => node.waitFor(/is ready for training 1/u)));

    async function joinSite(site: number): Promise<void> {
      const owner = owners[site]!;
      owner.write('my.invitation', coordinator.read(`net/invitations/${role}-0${site}.invitation`));
      await owner.run(
        `node join my.invitation --site rows --trainer ./train --listen /ip4/127.0.0.1/tcp/${await freePort()}`,
      );
      await owner.start('node --config node.yaml').waitFor(/is ready for training 1/u);
    }
    await Promise.all((isAmongPeers ? [1, 2] : [0, 1, 2]).map(joinSite));
    await joinSite(late);

    const shown = await ask('wait');
    await ask('fetch');
    const result = JSON.parse(coordinator.read('models/study/metrics.json')) as TrainingResult;
    expect(JSON.parse(await ask('list --json'))).toMatchObject({ state: 'finished', result });
    expect(shown).toMatch(new RegExp(`warning: ${role}-0${broken} counted in no round.*its training failed`, 'u'));
    expect(shown).toMatch(new RegExp(`${role}-0${late} +${result.sites![late]!.rounds} `, 'u'));
    expect(result.sites!.map(({ rounds }) => rounds > 0)).toEqual([true, true, false, true]);

    const tables = owners.map(({ folder }) => join(folder, 'rows/test.csv'));
    const model = join(coordinator.folder, 'models/study/model.safetensors');
    const { accuracy, loss, trivial, recall } = JSON.parse(outputOf(python, ['-B', script, model, ...tables]));
    expect(result.evaluation).toMatchObject({
      sites: 4,
      accuracy: near(accuracy),
      loss: near(loss),
      trivial: { accuracy: near(trivial) },
      classes: recall.map((share: number) => ({ recall: near(share) })),
    });
    expect(accuracy).toBeGreaterThan(trivial);
  },
);
