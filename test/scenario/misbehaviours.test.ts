/** Whoever deploys a node that attacks is told so, and so is the owner of that node. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { describeMisbehaviours } from '../../src/scenario/misbehaviours.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const training = {
  nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 },
  training: { model: 'bowl', rounds: 2 },
};
const liar = { ...training, wrap: { worker: { as: 'sign-flip', ids: ['worker-01'] } } };
const market = { nodes: { validator: 4, requester: 1, provider: 4, auditor: 3 }, ledger: { market: {} } };

test.for<[object, string[]]>([
  [training, []],
  [{ ...training, wrap: { worker: { as: 'zero', count: 0 } } }, []],
  [
    { ...training, wrap: { worker: [{ as: 'zero', ids: ['worker-00', 'worker-02'] }, liar.wrap.worker] } },
    [
      'wrap.worker: worker-00, worker-02 will attack as the adversary zero',
      'wrap.worker: worker-01 will attack as the adversary sign-flip',
    ],
  ],
  [
    { nodes: { validator: 4 }, wrap: { validator: { as: 'twins', ids: ['validator-03'] } } },
    ['wrap.validator: validator-03 will attack as the adversary twins'],
  ],
  [market, []],
  [
    { ...market, market: { strategies: { workers: { lazy: '50%' }, auditors: { colluding: 1 } } } },
    [
      'market.strategies.workers.lazy: provider-02, provider-03 will play the dishonest strategy lazy',
      'market.strategies.auditors.colluding: auditor-02 will play the dishonest strategy colluding',
    ],
  ],
  [{ nodes: { peer: 2 }, peerWork: { rounds: 1 } }, []],
  [
    { nodes: { peer: 2 }, peerWork: { rounds: 1, control: true } },
    ['peerWork.control: peer-00, peer-01 will try to pause and stop other peers, authorised or not'],
  ],
])('the misbehaviours of %j', async ([keys, sentences]) => {
  const text = JSON.stringify({ name: 'net', ...keys });
  const loaded = await loadScenario({ file: 'net.yaml', text, overrides: [], systems, isUnjudged: true });
  assert(loaded.kind === 'loaded', JSON.stringify(loaded.kind === 'refused' && loaded.problems));
  expect(describeMisbehaviours(loaded)).toEqual(sentences);
});

async function deploy(target: string, ...flags: string[]) {
  const folder = temporaryFolder();
  const scenario = { name: 'net', ...liar, expect: [{ eventually: 'training finished' }] };
  writeFileSync(join(folder, 'net.yaml'), JSON.stringify(scenario));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { orrery: '*' } }));
  return {
    folder,
    ...(await orreryHere(['deploy', 'net.yaml', '--target', target, '--out', 'net', ...flags], { folder })),
  };
}

const attack = 'worker-01 will attack as the adversary sign-flip';

const networkTargets = ['systemd', 'compose', 'kubernetes'];

test.for(networkTargets)('deploy --target %s refuses it, and writes nothing', async (target) => {
  const { exitCode, stderr, folder } = await deploy(target);
  expect(exitCode).toBe(2);
  expect(stderr.replaceAll(/\s+/gu, ' ')).toMatch(new RegExp(`${attack}.*--with-attackers`, 'u'));
  expect(existsSync(join(folder, 'net'))).toBe(false);
});

test.for([...networkTargets, 'kubernetes-job'])('deploy --target %s names one that is wanted', async (target) => {
  const { exitCode, stderr } = await deploy(target, ...(networkTargets.includes(target) ? ['--with-attackers'] : []));
  expect({ exitCode, stderr: stderr.replaceAll(/\s+/gu, ' ') }).toEqual({
    exitCode: 0,
    stderr: expect.stringContaining(attack),
  });
});

test('only the node that attacks logs a warning at its start', async () => {
  const { folder } = await deploy('systemd', '--with-attackers');
  const logOf = async (node: string): Promise<string> => {
    const flags = ['--config', `net/127.0.0.1/${node}/node.yaml`, '--listen', '/ip4/127.0.0.1/tcp/0'];
    return (await orreryHere(['node', ...flags, '--control', 'off'], { folder }, AbortSignal.abort())).stderr;
  };
  expect(await logOf('worker-01')).toMatch(new RegExp(`"warn".*${attack}`, 'u'));
  const honest = await logOf('worker-00');
  expect(honest).toContain('expect: not applied');
  expect(honest).not.toContain('adversary');
});
