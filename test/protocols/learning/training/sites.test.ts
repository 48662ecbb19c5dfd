/** Which site each worker of a run gets. */
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { packFolder } from '../../../../src/ml/data/packed-folder.ts';
import { defaultPolicy, policiesFileOf } from '../../../../src/ml/data/sites/site-policy.ts';
import { declaredEncoding } from '../../../../src/protocols/learning/training/site-shape.ts';
import { dealSites, packedName, type RawOptions } from '../../../../src/protocols/learning/training/sites.ts';
import { file } from '../../../ml/data/site-files.ts';

const raw: RawOptions = {
  dataset: 'sites',
  model: 'mlp',
  label: 'y',
  seed: 1,
  sites: { columns: { x: 'number' }, classes: ['a', 'b'] },
};

/** Site n has 50 (n + 1) rows, of which it holds out a fifth, and a policy that no other site has. */
const sites = [0, 1, 2].map((index) => {
  const rows = Array.from({ length: 50 * (index + 1) }, (_, row) => `${row},${'ab'[row % 2]}`);
  const policy = { ...defaultPolicy, person: 'off', files: [`rows-${index}.csv`] };
  return { name: `site-${index}`, bytes: packFolder([file(['x,y', ...rows].join('\n'), policy.files[0])]), policy };
});
const files = new Map([
  [packedName(raw, 'sites', 'sites')!, packFolder(sites.map(({ name, bytes }) => ({ name, bytes })))],
  [policiesFileOf('sites'), Buffer.from(JSON.stringify(sites.map(({ name, policy }) => ({ name, policy }))))],
]);

const dealTo = (worker: readonly number[]) =>
  dealSites(raw, declaredEncoding(raw), {
    files,
    counts: { worker: worker.length },
    indices: { worker },
    gunzip: gunzipSync,
    write: (bytes) => ({ blob: '0'.repeat(64), bytes: bytes.length }),
    module: () => expect.unreachable('sites need no module'),
  }).ofNodes;

test.each([[[0]], [[1]], [[2]], [[0, 1]], [[0, 2]], [[1, 2]], [[0, 1, 2]]])(
  'each of the workers %j gets the rows and the policy of the site with its own index',
  (indices) => {
    const expected = indices.map((index) => [
      `worker-0${index}`,
      {
        site: expect.objectContaining({ samples: 40 * (index + 1), testSamples: 10 * (index + 1) }),
        policy: sites[index]!.policy,
      },
    ]);
    expect(dealTo(indices)).toEqual(Object.fromEntries(expected));
  },
);

test('a worker beyond the last site is refused, even if other sites are unused', () => {
  expect(() => dealTo([0, 3])).toThrow('so worker-03 has none');
});
