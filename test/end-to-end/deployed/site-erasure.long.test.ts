/** Erasing a patient at a deployed site. The results are compared with those of a file that never had the patient. */
import { readFileSync, rmSync } from 'node:fs';
import { expect, onTestFailed, test, vi } from 'vitest';
import { project as network } from '../../live/service/membership/network.ts';
import { PrivateProject } from '../../support/learning/private-project.ts';
import { rememberingTrainers } from '../../support/learning/remembering-trainers.ts';
import { tableSites, visits } from '../../support/learning/site-project.ts';
import { patiently } from '../../support/patience.ts';
import { skipWithout } from '../../support/platform.ts';
import { freePort, freeRange } from '../../support/ports.ts';
import { NodeProcess } from '../node-process.ts';
import { startOrrery, type Start } from '../orrery-process.ts';
import { shareProcessForNodes } from '../warm-command-line.ts';

const startShared = shareProcessForNodes();

const host = 'net/127.0.0.1';
const data = `${host}/worker-00/data`;
const waiting = { joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };

/** Thirty patients with four visits each. One visit of p7 has another spelling of the id. */
const ward = visits(120).replace(',p7\n', ',P07\n');
const without = (...ids: string[]): string =>
  ward
    .split('\n')
    .filter((line) => !ids.includes(line.split(',').at(-1)!))
    .join('\n');

/** It holds only trainings on the site's rows, and not the trial on a few made-up ones. It counts 100 of its own. */
const holdingTrainer = rememberingTrainers['remembering.mjs']
  .replace('arrays.at(-1).shape[0]', 'rows')
  .replace('let weight', 'const rows = arrays?.length > 1 ? arrays.at(-1).shape[0] : 100;\n  let weight')
  .replace("call === 'train'", "call === 'train' && rows >= 100")
  .replace('loss: weight,', 'loss: weight, samples: rows,');
const trainer = `exec "${process.execPath}" FOLDER/holding.mjs FOLDER/calls.txt`;

class Hospital extends PrivateProject {
  static async deploy(training: object, table: string = ward, workers = 1): Promise<Hospital> {
    const project = new Hospital();
    const words = {
      nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: workers },
      machines: [{ bootstrap: 0, aggregator: 0, client: 0 }],
      training: { ...tableSites, dataset: 'sites', rounds: 2, ...waiting, ...training },
      expect: [{ sometimes: 'round-closed' }],
    };
    await project.deployWords(words, table);
    return project;
  }

  async deployWords(words: object, table: string = ward): Promise<void> {
    const scenario = { name: 'study', ...words };
    this.write('package.json', '{}');
    this.write('holding.mjs', holdingTrainer);
    this.write('study.yaml', JSON.stringify(scenario).replaceAll('FOLDER', this.folder));
    this.write('site/ward.csv', table);
    this.write('site/policy.yaml', 'person: patient\n');
    await this.output(`deploy study.yaml --target systemd --out net --port ${await freeRange(16)}`);
  }

  start(id: string, flags: readonly string[] = [], launch: Start = startShared): NodeProcess {
    const node = new NodeProcess(
      this.path(`${host}/${id}`),
      'node',
      ['--log', 'json', ...flags],
      {},
      undefined,
      launch,
    );
    onTestFailed(() => console.error(id, node.lines.slice(-12), node.rest));
    return node;
  }

  /** A site that is to be killed needs `startOrrery`. */
  async startSite(id: string = 'worker-00', launch: Start = startShared): Promise<NodeProcess> {
    const command: string | undefined = JSON.parse(this.read('study.yaml')).training?.trainer;
    const approval = command === undefined ? [] : ['--trainer', command];
    const site = this.start(id, ['--site', this.path('site'), ...approval], launch);
    await site.says(({ message }) => message.startsWith('listening on'));
    return site;
  }

  /** Runs the training to its end, and gives all that the site has released. */
  async finish(site: NodeProcess, coordinator = this.start('aggregator-00')): Promise<unknown[]> {
    await site.says(({ message }) => message.includes('the finished model is in'));
    await Promise.all([site, coordinator].map((node) => node.signal('SIGTERM')));
    const lines = this.read(`${data}/releases.jsonl`).trim().split('\n');
    return [...new Set(lines.map((line) => line.replace(/"time":"[^"]*",/u, '')))].sort();
  }

  /** For each call of the trainer: how often its process has trained, the rows, and the process id. */
  calls(): number[][] {
    const lines = this.read('calls.txt').trim().split('\n');
    return lines.map((line) => line.split(' ').slice(1).map(Number));
  }
}

async function releasesOn(table: string): Promise<unknown[]> {
  const project = await Hospital.deploy({}, table);
  return project.finish(await project.startSite());
}

let madeReference: Promise<unknown[]> | undefined;
const releasesWithoutBoth = (): Promise<unknown[]> => (madeReference ??= releasesOn(without('p7', 'P07', 'p8')));

test("a running site's updates and metrics are those of a file without the erased and the lapsed patient", async () => {
  // The consent of p8 has lapsed by the site's own clock, though not on the scenario's day.
  const endOf = (line: string): string => (line.endsWith(',p8') ? '2001-01-01' : '2999-01-01');
  const lines = ward.split('\n').map((line, row) => `${line},${row === 0 ? 'consent_until' : endOf(line)}`);
  const dated = lines.join('\n');
  const project = await Hospital.deploy({ consent: { date: '2000-01-01' } }, dated);
  const site = await project.startSite();

  const answer = await project.output(`privacy delete p7 ${data}`);

  expect(answer).toContain(`The rows are still in ${project.path('site/ward.csv')}.`);
  expect(answer).toContain('differ only in spelling: "P07"');
  expect(project.read('site/ward.csv')).toBe(dated);
  const released = await project.finish(site);
  expect(released).toEqual(await releasesWithoutBoth());
  expect(released).not.toEqual(await releasesOn(without('p8')));
});

test('the statistics of a running site are those of a file without the erased patient', async () => {
  async function pool(table: string, erased?: string) {
    const project = await Hospital.deploy({ statistics: 'columns', model: undefined, rounds: undefined }, table, 2);
    project.write('other/ward.csv', visits(80));
    const site = await project.startSite();
    if (erased !== undefined) await project.output(`privacy delete ${erased} ${data}`);
    const nodes = [site, project.start('aggregator-00'), project.start('worker-01', ['--site', project.path('other')])];
    const read = () => JSON.parse(project.read(`${data}/statistics.json`));
    const statistics = await vi.waitFor(read, patiently);
    await Promise.all(nodes.map((node) => node.signal('SIGTERM')));
    return statistics.columns;
  }

  const columns = await pool(ward, 'p7');

  expect(JSON.stringify(columns)).toContain(':196');
  expect(columns).toEqual(await pool(without('p7', 'P07')));
});

test('erasures at the running and at the stopped node outlast a kill, a backup and a restore', async () => {
  const project = await Hospital.deploy({});
  const first = await project.startSite('worker-00', startOrrery);
  await project.output(`privacy delete p7 ${data}`);
  expect(await project.refusal(`privacy delete p99 ${data}`)).toContain('no folder knows p99');
  await first.signal('SIGKILL');

  expect(await project.output(`privacy revoke p8 ${data}`)).toContain(project.path('site/ward.csv'));
  expect(await project.output(`privacy delete p7 ${data}`)).toContain('was already erased');
  await project.output(`backup ${host}/worker-00/node.yaml --out monday`);
  rmSync(project.path(data), { recursive: true });
  await project.output(`restore monday ${host}/worker-00/node.yaml`);
  // Nobody was erased after the backup, so the owner has no erasure to repeat.
  rmSync(project.path(`${data}/restored-from.txt`));

  expect(await project.finish(await project.startSite())).toEqual(await releasesWithoutBoth());
});

test('a trainer that has the rows ends in mid-round, and no later one gets them', async () => {
  skipWithout('shell');
  const project = await Hospital.deploy({ trainer, model: undefined, sites: { ...tableSites.sites, heldOut: '0%' } });
  project.write('hold', '');
  const site = await project.startSite();
  const coordinator = project.start('aggregator-00');
  const calledTimes = (count: number) =>
    vi.waitFor(() => expect(project.calls()[count - 1]).toHaveLength(3), patiently);
  await calledTimes(1);

  await project.output(`privacy delete p7 ${data}`);
  expect(() => process.kill(project.calls()[0]![2]!, 0)).toThrow('ESRCH');
  await calledTimes(2);

  // The owner removes a patient from the file first, and the node still has the rows.
  project.write('site/ward.csv', without('p8'));
  expect((await project.orrery(`privacy delete p8 ${data}`)).stdout).toContain('has no rows of p8');
  await calledTimes(3);

  rmSync(project.path('hold'));
  await project.finish(site, coordinator);
  expect(project.calls().map(([, rows]) => rows)).toEqual([120, 116, 112, 112]);
});

test('a trainer that reads the files itself is not called while they hold the patient', async () => {
  skipWithout('shell');
  const project = await Hospital.deploy({ trainer, model: undefined, label: undefined, sites: undefined });
  project.write('hold', '');
  const site = await project.startSite();
  const coordinator = project.start('aggregator-00');
  await vi.waitFor(() => expect(project.calls()[0]).toHaveLength(3), patiently);

  expect(await project.output(`privacy delete p7 ${data}`)).toContain('The trainer reads those files itself');

  await site.says(({ message }) => message.includes('remove their rows from "ward.csv"'));
  await site.says(({ message }) => message === 'site-left');
  expect(() => process.kill(project.calls()[0]![2]!, 0)).toThrow('ESRCH');
  expect(project.calls()).toHaveLength(1);
  await Promise.all([site, coordinator].map((node) => node.signal('SIGTERM')));

  project.write('site/ward.csv', without('p7', 'P07'));
  expect(await project.output(`privacy delete p7 ${data}`)).toContain('no longer hold the rows');
  expect(JSON.stringify((await project.startSite()).lines)).not.toMatch(/is refused|is left out/u);
});

// A second asynchronous worker could fill every buffer before the first has sent anything.
test.for([
  { key: 'asynchronous', role: 'async-worker', other: 'parameter-server-00', words: { buffer: 1 } },
  { key: 'gossip-averaging', role: 'gossip-learner', other: 'gossip-learner-01', words: {} },
  { key: 'swarm', role: 'swarm-peer', other: 'swarm-peer-01', words: { minGroup: 2, slack: '2m' } },
])('$key: a running site trains without the patient', async ({ key, role, other, words }) => {
  const isAmongPeers = other.startsWith(role);
  const project = new Hospital();
  const sites = { ...tableSites.sites, heldOut: '0%' };
  await project.deployWords({
    nodes: isAmongPeers ? { [role]: 2 } : { [role]: 1, 'parameter-server': 1 },
    [key]: { ...tableSites, sites, dataset: 'sites', rounds: 2, localSteps: 2, awaitSites: '1h', ...words },
    expect: [{ eventually: 'every site has the model' }],
  });
  const folder = `${host}/${role}-00/data`;
  const site = await project.startSite(`${role}-00`);

  await project.output(`privacy delete p7 ${folder}`);

  const partner = isAmongPeers ? await project.startSite(other) : project.start(other);
  await site.says(({ message }) => message.includes('the finished model is in'));
  await Promise.all([site, partner].map((node) => node.signal('SIGTERM')));
  const updates = project.read(`${folder}/releases.jsonl`).match(/"what":"update".*/gu)!;
  expect(updates.at(-1)).toContain('"samples":116');
});

test('a site that waits for a training erases too', async () => {
  const training = { ...tableSites, dataset: 'sites', rounds: 1 };
  const nodes = { bootstrap: 1, aggregator: 1, worker: 1, client: 1 };
  const { at, deploy, done, start } = await network(
    JSON.stringify({ name: 'study', nodes, training, expect: [{ sometimes: 'round-closed' }] }),
  );
  const project = new PrivateProject(at('.'));
  project.write('site/ward.csv', ward.replaceAll(',p9\n', ',José 9\n'));
  project.write('site/policy.yaml', 'person: off\n');
  await done(`${deploy} --invite worker`);
  await start('live/127.0.0.1/client-00').says('listening on');
  await done(
    `node join live/invitations/worker-00.invitation --data held --site site --control 127.0.0.1:${await freePort()}`,
  );
  await start('.').says('listening on');

  expect(await project.refusal('privacy delete josé-9 held')).toContain('name the column of ids as person');
  project.write('site/policy.yaml', '{}');
  expect(await project.output('privacy delete josé-9 held')).toContain('"José 9"');
  expect(JSON.parse(readFileSync(at('held/erased-persons.json'), 'utf8')).ids).toEqual(['josé-9']);
});
