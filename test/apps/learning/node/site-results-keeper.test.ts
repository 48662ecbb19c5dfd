/** Which comparison a live site keeps beside its model. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SiteResultsKeeper } from '../../../../src/apps/learning/node/site-results-keeper.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const made = { weights: 'first', samples: 9, joining: 'paid', figures: { federated: { loss: 1 }, alone: { loss: 2 } } };

it.each([
  ['the same model again', 'paid', 'model-received', { weights: 'first' }],
  ['another model', 'gone', 'model-received', { weights: 'second' }],
  ['no comparison of the same model', 'paid', 'site-compared', { weights: 'first', whyNot: 'restarted' }],
  ['no comparison of another model', undefined, 'site-compared', { weights: 'second', whyNot: 'restarted' }],
  ['a new comparison', 'unclear', 'site-compared', { ...made, joining: 'unclear' }],
])('after %s, the stored verdict of a site is %s', (_, verdict, kind, data) => {
  const folder = temporaryFolder();
  const keeper = new SiteResultsKeeper({ folder, section: {}, log: { say() {} }, personalLayers() {} });
  keeper.wrote({ entry: 'observed', kind: 'site-compared', data: made });
  keeper.wrote({ entry: 'observed', kind, data });
  const path = join(folder, 'comparison.json');
  expect(existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).joining : 'gone').toBe(verdict);
});
