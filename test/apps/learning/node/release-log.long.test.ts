/** Live sites on loopback, of which one cannot write its log of releases. */
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { prepareNode } from '../../../../src/live/service/run-node.ts';
import { superviseMachine } from '../../../../src/live/service/supervisor/machine.ts';
import { PrivateProject } from '../../../support/learning/private-project.ts';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { skipWithout } from '../../../support/platform.ts';
import { freeRange } from '../../../support/ports.ts';

const rounds = { worker: 2, bootstrap: 1, aggregator: 1, client: 1 };
const ofRounds = { quorum: '100%', roundTimeout: 'off', joinTimeout: 'off' };
const ofSteps = { rounds: 2, localSteps: 2, awaitSites: '1h' };

test.for([
  ['training', rounds, { ...ofRounds, rounds: 2 }],
  ['training', rounds, { ...ofRounds, statistics: 'columns', model: undefined }],
  ['swarm', { 'swarm-peer': 2 }, { rounds: 2, localSteps: 2, minGroup: 2, slack: '2m' }],
  ['asynchronous', { 'async-worker': 1, 'parameter-server': 1 }, { ...ofSteps, buffer: 1 }],
  ['gossip-averaging', { 'gossip-learner': 2 }, ofSteps],
] as const)('%s with %j and %j: the site stops, and has sent no update', async ([key, nodes, words]) => {
  const project = new PrivateProject();
  const section = { ...tableSites, dataset: 'sites', ...words };
  const expected = [{ eventually: 'every site has the model' }];
  project.write('study.yaml', JSON.stringify({ name: 'study', nodes, [key]: section, expect: expected }));
  project.write('package.json', '{}');
  project.write('site/rows.csv', patients(40));
  await project.output(`deploy study.yaml --target systemd --out net --port ${await freeRange(16)}`);
  const ids = Object.entries(nodes).flatMap(([role, count]) =>
    Array.from({ length: count }, (_, at) => `${role}-0${at}`),
  );

  const stopping = new AbortController();
  const sent: string[] = [];
  const runs = ids.map(async (id) => {
    const config = project.path(`net/127.0.0.1/${id}/node.yaml`);
    const flags = { site: project.path('site'), control: 'off' };
    const prepared = await prepareNode({ config, flags, environment: {}, write: () => {} });
    if (prepared.kind === 'refused') throw new Error(JSON.stringify(prepared.problems));
    const wrote = (entry: { readonly entry: string }): void => {
      if (id !== ids[0]) return;
      // A site reads its log as it starts, so the log breaks only once the role runs.
      mkdirSync(project.path(`net/127.0.0.1/${id}/data/releases.jsonl`), { recursive: true });
      if (entry.entry === 'sent') sent.push(JSON.stringify(entry));
    };
    return superviseMachine({ ...prepared.node, watcher: { wrote, settled: () => {} } }, stopping.signal);
  });
  onTestFinished(async () => {
    stopping.abort();
    await Promise.allSettled(runs);
  });

  await expect(Promise.race(runs)).rejects.toThrow(/releases\.jsonl is a folder.*releases nothing/u);
  expect(sent).not.toEqual([]);
  // The answers in a secure sum hold only keys and their shares.
  expect(sent.filter((message) => message.includes('"blob"') && !message.includes('SumAnswered'))).toEqual([]);
});

test('when the room for the log runs out, each release before the refusal has its whole line', () => {
  skipWithout('shell');
  const project = new PrivateProject();
  const module = new URL('../../../../src/apps/learning/node/release-log.ts', import.meta.url);
  const script = `const log = new (await import('${module}')).ReleaseLog('.', 1);
    for (let round = 1; round < 100; round += 1) { log.append({ round }); console.log(String(round)); }`;
  const command = ['-c', 'ulimit -f 1; exec "$0" --input-type=module -e "$1"', process.execPath, script];

  const { stdout, stderr } = spawnSync('sh', command, { cwd: project.folder, encoding: 'utf8', env: {} });

  expect(stderr).toMatch(/the file would exceed the size limit\. To make room, .*\. This site releases nothing/u);
  const lines = project.read('releases.jsonl').split('\n').slice(0, -1);
  expect(lines.map((line) => String(JSON.parse(line).round))).toEqual(stdout.trim().split('\n'));
});
