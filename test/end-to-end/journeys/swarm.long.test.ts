/** A private swarm with a built-in model, live from the package. swarm-torch.long.test.ts has one with PyTorch. */
import { expect, test } from 'vitest';
import { deploySites, expectOneModel, privacy, sizes, startPeer, verifyArtifact } from './swarm-sites.ts';
import { prepareUsers, type User } from './user.ts';

const createUser = prepareUsers();

test('swarm: sites train privately through a kill, and one with other columns is left out', async () => {
  const owners = await deploySites(createUser, 3, { model: 'softmax', privacy, siteMetrics: 'local', minGroup: 2 });
  const [killed, misfit, late] = owners as [User, User, User];
  misfit.write('rows/train.csv', misfit.read('rows/train.csv').replace('pulse', 'heart_rate'));

  // No group can form before the late site starts, so the kill costs exactly one training.
  const nodes = [killed, misfit].map(startPeer);
  await nodes[0]!.waitFor(/budget-charged/u);
  await nodes[0]!.waitFor(/swarm-peer-01 is left out, because .*pulse/u);
  process.kill(nodes[0]!.pid, 'SIGKILL');
  await nodes[0]!.ended;
  nodes[0] = startPeer(killed);
  await expectOneModel(owners, [...nodes, startPeer(late)]);

  for (const owner of [killed, late]) await verifyArtifact(owner, 16);
  const releases = late.read('peer/data/releases.jsonl').trim().split('\n');
  expect(releases.map((line) => JSON.parse(line))).toMatchObject(
    [1, 2, 3].map((round) => ({ round, what: 'update', noise: 'dp-sgd', samples: sizes[2] })),
  );
  expect(misfit.read('peer/data/releases.jsonl')).not.toContain('update');
});
