/** Simulated trainings of sites by FedBuff or gossip. */
import { expect } from 'vitest';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { patients, readingSites, SiteProject, tableSites } from './site-project.ts';

export const buffered = {
  key: 'asynchronous',
  role: 'async-worker',
  servers: { 'parameter-server': 1 },
  own: { buffer: 2 },
};
export const gossiping = { key: 'gossip-averaging', role: 'gossip-learner', servers: {}, own: { wait: '1s' } };
type Way = typeof buffered | typeof gossiping;

export const tables = [100, 150, 200, 250].map(patients);
export const otherColumns = patients(100).replace('age', 'years');
export const privately = { privacy: { mechanism: 'dp-sgd', epsilon: 4, samplingRate: '100%' }, siteMetrics: 'local' };

/** Its first training adds the `shift` of own.json to the one weight, and its loss is that weight. */
const shiftingTrainer = `
import { existsSync, readFileSync, readSync, writeFileSync } from 'node:fs';
const own = existsSync('own.json') ? JSON.parse(readFileSync('own.json', 'utf8')) : {};
const say = (head) => writeFileSync(1, JSON.stringify(head) + '\\n');
const byte = Buffer.alloc(1);
const read = () => (readSync(0, byte) === 0 ? process.exit(0) : byte[0]);
say({ orrery: 1 });
for (;;) {
  let line = '';
  while (!line.endsWith('\\n')) line += String.fromCharCode(read());
  const { id, call, bytes = 0, round, localSteps: steps } = JSON.parse(line);
  const body = Buffer.from(Array.from({ length: bytes }, read));
  const weight = bytes < 4 ? 0 : body.readFloatLE();
  if (own.error && ['train', 'evaluate'].includes(call)) say({ id, error: own.error });
  else if (call === 'evaluate') say({ id, loss: weight, samples: own.count });
  else {
    say({ id, bytes: 4, loss: 1, steps, samples: own.count, tensors: [{ name: 'w', shape: [1] }] });
    writeFileSync(1, Float32Array.of(weight + (call === 'train' && round === 1 ? own.shift : 0)));
  }
}`;

/** Each site is the text of its table, or its own.json. The run must have only the `findings` among `words`. */
export async function runSites(
  way: Way,
  sites: readonly (string | object)[],
  section: object = {},
  { findings: expected = [], ...words }: { readonly findings?: unknown[]; readonly [key: string]: unknown } = {},
  policy?: string,
) {
  const data = typeof sites[0] === 'string' ? tableSites : readingSites;
  const project = new SiteProject(data, sites);
  project.write('reading.mjs', shiftingTrainer);
  if (policy !== undefined) project.write('sites/policy.yaml', policy);
  const scenario = {
    name: 'sites',
    nodes: { ...way.servers, [way.role]: sites.length },
    [way.key]: { dataset: 'sites', ...data, rounds: 8, localSteps: 2, awaitSites: '40s', ...way.own, ...section },
    network: { profile: 'wan' },
    limits: { virtualTime: '20m' },
    expect: [{ sometimes: 'round-opened' }],
    ...words,
  };
  const { findings, observations } = await runScenario(scenario, { folder: project.folder });
  expect(findings.map(({ message }) => message)).toEqual(expected);

  const of = (kind: string, index?: number) =>
    observations.filter(
      (one) => one.kind === kind && (index === undefined || one.node === makeNodeId(way.role, index)),
    );
  /** The data of each site's last observation of a kind. */
  const lastOfEach = (kind: string) => sites.map((_, index) => of(kind, index).at(-1)?.data);
  for (const index of sites.keys()) expect([...of('world-left', index), ...of('world-killed', index)]).not.toEqual([]);
  return { observations, of, lastOfEach, models: lastOfEach('model-received') };
}
