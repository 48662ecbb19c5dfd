/** A trainer fails to give its outputs at one live site. */
import { expect, test } from 'vitest';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { needs, python } from '../../../support/python.ts';
import { coordinator, federation } from './federation.ts';

const writeTrainer = (outputs: string): string => `
import numpy as np
from orrery_trainer import serve
serve(
    lambda job: {"w": np.zeros(1)}, lambda weights, job: ({"w": weights["w"] + 1}, {"loss": 1}), lambda weights, job: {"loss": 1},
    predict=lambda weights, job: ${outputs})`;

test("an error in scoring reaches that site's log, and no other node (needs NumPy)", async (context) => {
  needs(context, 'numpy');
  const trainer = `"${python}" train.py`;
  const sound = writeTrainer('job.x[:, :1] * [0, 1]');
  const training = { ...tableSites, model: undefined, trainer, figures: 'all' };
  const net = await federation(training, [patients(100), patients(100)], { 'train.py': sound });
  const others = ['client', 'bootstrap', 'aggregator'].map((role) => net.start(coordinator(role)));
  await others[0]!.says('listening');
  net.write('site-0/train.py', sound);
  net.write('site-1/train.py', writeTrainer('float("Ada")'));
  others.push(await net.join(0, '--site', 'rows.csv', '--trainer', trainer));
  const failing = await net.join(1, '--site', 'rows.csv', '--trainer', trainer);

  const shown = await net.training('wait');
  expect(shown).toContain('For "ill", on 20 of these rows: AUC 1.000');
  await failing.says('worker-01 cannot compute recall, R² or AUC');
  expect(failing.log()).toContain("could not convert string to float: 'Ada' (train.py:6)");
  expect([shown, ...others.map((node) => node.log())].join()).not.toContain('Ada');
});
