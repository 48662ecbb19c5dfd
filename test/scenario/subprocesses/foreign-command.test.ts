/** A scenario that came over a network runs only the bundle that the file on this machine names. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { foreignCommand } from '../../../src/scenario/subprocesses/foreign-command.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const training = { rounds: 1, model: 'trainer' };
const bundle = { tar: 'code.tar', trainer: 'sh run.sh', installedBy: ['peer-00'] };
const own = {
  name: 'plants',
  nodes: { peer: 2 },
  peerWork: { ...training, bundle },
  expect: [{ eventually: 'the peers finish their training' }],
};
const withBundle = (other: object) => ({ peerWork: { ...training, bundle: other } });
const refused = expect.stringContaining('is started only where');

test.each([
  ['the same bundle', { seed: 2 }, undefined],
  ['its keys in another order', withBundle(Object.fromEntries(Object.entries(bundle).toReversed())), undefined],
  ['a further peer that installs it', withBundle({ ...bundle, installedBy: ['peer-00', 'peer-01'] }), refused],
  ['an installation by all peers', withBundle({ ...bundle, installedBy: 'all' }), refused],
  ['an archive of the same name in another folder', { dataFolder: 'downloads' }, refused],
  ['a trainer that reads like the bundle', { peerWork: { ...training, trainer: 'sh run.sh in code.tar' } }, refused],
])('%s', async (_, changes, expected) => {
  const file = join(temporaryFolder(), 'plants.yaml');
  writeFileSync(file, JSON.stringify(own));
  const loaded = await loadScenario({ file, text: JSON.stringify({ ...own, ...changes }), overrides: [], systems });
  assert(loaded.kind === 'loaded');
  expect(await foreignCommand(loaded, { file, systems })).toEqual(expected);
});
