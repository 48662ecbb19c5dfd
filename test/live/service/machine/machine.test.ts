/** `orrery node` runs a machine: one process, folder, lock and control server. */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../../src/actors/systems.ts';
import { BackendUnavailable } from '../../../../src/kernel/node/tasks.ts';
import { NodeRefused } from '../../../../src/live/service/node-refused.ts';
import { runNode, type NodeEnd } from '../../../../src/live/service/run-node.ts';
import { NodeCompute } from '../../../../src/live/service/supervisor/node-compute.ts';
import { version } from '../../../../src/platform/version.ts';
import { keepsMachine } from '../../../../src/scenario/machines/carry.ts';
import { Project } from '../../../deploy/project.ts';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';

const roles = join(import.meta.dirname, '../../../support/machines/roles.ts');
const folder = 'net/127.0.0.1/left-00';

async function deployed(words: object = {}, changes = ''): Promise<Project> {
  const project = new Project();
  const shipped = `import { left, right as plain } from ${JSON.stringify(roles)};\n`;
  project.write('roles.ts', `${shipped}export { left };\nexport const right = { ...plain, ${changes} };`);
  const nodes = { left: 2, right: 1 };
  const scenario = {
    name: 'small',
    roles: { left: roles, right: changes === '' ? roles : './roles.ts' },
    nodes,
  };
  const machines = [['left-00', 'right-00']];
  project.write('small.yaml', JSON.stringify({ ...scenario, machines, expect: [{ sometimes: 'heard' }], ...words }));
  await project.deploy('systemd', `--port ${await freeRange(5)}`);
  return project;
}

/** Runs a process of the deployment here, and gives it once it is ready. */
async function started(project: Project, first = 'left-00', flags = {}) {
  const config = `net/127.0.0.1/${first}/node.yaml`;
  const [stop, lines] = [new AbortController(), [] as string[]];
  const write = (line: string): void => void lines.push(line);
  const ended: Promise<NodeEnd> = runNode({
    config: project.path(config),
    flags,
    environment: {},
    write,
    signal: stop.signal,
  });
  onTestFinished(async () => {
    stop.abort();
    await ended;
  });
  const address = `http://${parse(project.read(config)).control}`;
  const get = (path: string): Promise<Response> => fetch(address + path);
  const headers = {
    authorization: `Bearer ${project.read('net/keys/control.token')}`,
    'content-type': 'application/json',
  };
  const post = async (path: string) => {
    const answer = await fetch(address + path, { method: 'POST', headers, body: '{}' });
    return { status: answer.status, ...((await answer.json()) as object) };
  };
  await Promise.race([ended, vi.waitFor(async () => expect((await get('/readyz')).status).toBe(200), patiently)]);
  return { ended, stop, lines, address, get, post };
}

const jsonOf = async (answer: Promise<Response>) => JSON.parse(await (await answer).text());

test('one control server answers for the machine, and for each of its nodes', async () => {
  const project = await deployed();
  expect(readdirSync(project.path('net/127.0.0.1')).filter((name) => /-\d\d$/u.test(name))).toEqual([
    'left-00',
    'left-01',
  ]);
  const { get, post, address } = await started(project, 'left-00', { id: 'right-00' });
  await started(project, 'left-01');
  expect(await jsonOf(get('/v1/status'))).toMatchObject({
    node: 'left-00',
    members: [{ node: 'left-00' }, { node: 'right-00' }],
  });
  await expect
    .poll(() => jsonOf(get('/v1/nodes/right-00/v1/peers')), patiently)
    .toMatchObject({
      peers: [
        { id: 'left-00', connected: true },
        { id: 'left-01', connected: true },
      ],
    });
  expect((await jsonOf(get('/healthz'))).checks.map(({ name }: { name: string }) => name)).toContain(
    'right-00 journal',
  );

  const metrics = await (await get('/metrics')).text();
  expect(metrics.match(/^(?:# TYPE )?orrery_mailbox_inputs\S*/gmu)).toEqual([
    '# TYPE orrery_mailbox_inputs',
    'orrery_mailbox_inputs{member="left-00"}',
    'orrery_mailbox_inputs{member="right-00"}',
  ]);
  expect(metrics.match(/^process_resident_memory_bytes \d+$/gmu)).toHaveLength(1);

  expect(await post('/v1/operations/only.right')).toEqual({ status: 200, result: 'right-00' });
  expect(await post('/v1/nodes/left-00/v1/operations/name')).toEqual({ status: 200, result: 'left-00' });
  expect(await post('/v1/operations/name')).toEqual({ status: 404, message: expect.stringContaining('/v1/nodes/ID') });
  expect(await post('/v1/nodes/left-01/v1/operations/name')).toMatchObject({ status: 404 });
  const tokenless = await fetch(`${address}/v1/nodes/left-00/v1/operations/quit`, { method: 'POST' });
  expect(tokenless.status).toBe(401);
  const described = Object.keys((await jsonOf(get('/openapi.json'))).paths);
  expect(described).toEqual(
    expect.arrayContaining(['/v1/operations/only.left', '/v1/nodes/right-00/v1/operations/name']),
  );
  expect(described).not.toContain('/v1/operations/name');

  for (const [place, nodes] of [
    ['net', ['left-00', 'right-00', 'left-01']],
    [address, ['left-00', 'right-00']],
  ] as const) {
    expect((await project.orrery(`status ${place}`)).stdout.match(/^\S+/gmu)).toEqual(nodes);
  }
  const again = runNode({ config: project.path(`${folder}/node.yaml`), environment: {}, write: () => {} });
  await expect(again).rejects.toThrow(new RegExp(`${folder}/data is in use`, 'u'));
});

test('a node that finishes leaves the others running, and one that crashes ends them', async () => {
  const { get, post, ended } = await started(await deployed());
  await post('/v1/nodes/left-00/v1/operations/quit');
  await expect
    .poll(() => jsonOf(get('/v1/status')), patiently)
    .toMatchObject({ members: [{ phase: 'ended' }, { phase: 'living' }] });
  expect((await get('/readyz')).status).toBe(200);
  // Its role may not finish.
  await post('/v1/nodes/right-00/v1/operations/quit').catch(() => {});
  expect(await ended).toEqual({ how: 'crashed', words: expect.stringMatching(/^right-00: /u) });
});

function deployedWithCouriers(couriers = 2): Promise<Project> {
  const courier = join(import.meta.dirname, '../../../support/carriage/courier.ts');
  return deployed({
    roles: { left: roles, right: roles, courier },
    nodes: { left: couriers - 1, right: 1, courier: couriers },
    machines: [
      ['courier-00', 'left-00'],
      ['courier-01', 'right-00'],
      ...(couriers > 2 ? [['courier-02', 'left-01']] : []),
    ],
    carry: [{ nodes: 'left', over: 'couriers' }],
  });
}

test.each([
  ['write', ['left-00']],
  ['fsync', ['courier-00', 'left-00']],
])('with journal: %s, the nodes %j of a machine with a carrier keep one', async (journal, keepers) => {
  const project = await deployedWithCouriers();
  const config = 'net/127.0.0.1/courier-00/node.yaml';
  project.write(config, JSON.stringify({ ...parse(project.read(config)), journal }));
  const { stop, ended } = await started(project, 'courier-00');
  stop.abort();
  await ended;
  const kept = Object.entries(project.contents()).flatMap(([name, text]) =>
    text.includes('restored') ? (/([^/]+)\/journal\//u.exec(name)?.[1] ?? []) : [],
  );
  expect(kept.sort()).toEqual(keepers);
});

test('a machine ends when all but its carriers have finished', async () => {
  const { post, ended } = await started(await deployedWithCouriers(), 'courier-00');
  await post('/v1/operations/quit');
  expect(await ended).toEqual({ how: 'finished', words: '' });
});

test('a carrier that may relay between two other machines outlasts its passenger', async () => {
  const { post, get, lines } = await started(await deployedWithCouriers(3), 'courier-00');
  await post('/v1/operations/quit');

  await expect.poll(() => lines.join('\n'), patiently).toContain('has finished, and its machine goes on');
  expect(await jsonOf(get('/v1/status'))).toMatchObject({ members: [{ phase: 'living' }, { phase: 'ended' }] });
});

const builtIn = { roles: new Map(systems.flatMap((system) => system.roles).map((role) => [role.name, role])) };

/** Whether the first carrier keeps its machine, where each of these nodes has a carrier and workers are passengers. */
function keepsFirst(role: string, mates: readonly string[]): boolean {
  const carriers = mates.map((_, index) => `${role}-0${index}`);
  const machines = mates.map((mate, index) => [mate, carriers[index]!]);
  const carry = [{ nodes: mates.filter((mate) => mate.startsWith('worker')), over: 'any', carriers }];
  return keepsMachine(carriers[0]!, { machines, carry }, builtIn);
}

test.each([
  ['client-00', 'worker-00', 'worker-01'],
  ['worker-00', 'client-00', 'aggregator-00'],
])('the carrier beside %s does not stay for %s and %s', (...mates) => {
  expect(keepsFirst('tunnel-server', mates)).toBe(false);
});

test('a client that starts on demand refuses a bad accelerator at once', async () => {
  const accelerate = vi
    .spyOn(NodeCompute.prototype, 'accelerate')
    .mockRejectedValue(new BackendUnavailable('no device'));
  onTestFinished(() => accelerate.mockRestore());
  const project = new Project();
  await project.deploy('systemd', `--port ${await freeRange(10)}`);
  const config = 'net/127.0.0.1/client-00/node.yaml';
  project.write(config, JSON.stringify({ ...parse(project.read(config)), start: 'demand', accelerator: 'webgpu' }));
  await expect(runNode({ config: project.path(config), environment: {}, write: () => {} })).rejects.toThrow(
    'no device',
  );
});

test('each built-in carrier keeps its machine if, and only if, it relays', () => {
  const carriers = [...builtIn.roles.values()].filter(({ carrier }) => carrier !== undefined);
  const keeps = carriers.map(({ name }) => [name, keepsFirst(name, ['client-00', 'worker-00', 'aggregator-00'])]);

  const relays = { phone: true, 'tunnel-server': true, 'tunnel-client': false, 'mix-client': false };
  expect(Object.fromEntries(keeps)).toEqual(relays);
});

test('no node keeps a journal beside a confidential one', async () => {
  const project = await deployed({}, 'confidential: true');
  const { stop, ended, lines, get } = await started(project);
  await expect
    .poll(() => jsonOf(get('/v1/nodes/left-00/v1/status')), patiently)
    .toMatchObject({ peersConnected: 1, orrery: version() });
  stop.abort();
  expect(await ended).toEqual({ how: 'stopped', words: '' });
  const journals = Object.entries(project.contents()).filter(([name]) => name.includes('/journal/'));
  expect(journals).toHaveLength(2);
  expect(journals.filter(([, text]) => text.includes('began'))).toEqual([]);
  expect(lines.filter((line) => line.includes('began'))).toEqual([]);
});

test('a node of a machine is backed up, and restored into its own folder', async () => {
  const project = await deployed({}, "recovery: { about: 'goes on' }");
  const first = await started(project);
  expect(await project.run('backup net --out monday')).toContain('monday is intact: 1 node');
  first.stop.abort();
  await first.ended;
  project.remove(`${folder}/data/right-00`);
  await project.run('restore monday net --node right-00');
  const { members } = await jsonOf((await started(project)).get('/v1/status'));
  expect(members[0].life).toBe(1);
  expect(members[1].life).toBeGreaterThan(1);
});

test('the keys that a container mounts reach the folders of their nodes', async () => {
  const project = await deployed();
  for (const [position, id] of ['left-00', 'right-00'].entries()) {
    renameSync(
      project.path(`${folder}/data/${id}/identity.pem`),
      project.path(`${folder}/data/identity.pem.${position}`),
    );
    project.remove(`${folder}/data/${id}`);
  }
  await started(project);
  expect(existsSync(project.path(`${folder}/data/right-00/identity.pem`))).toBe(true);
});

test('a node that has run by itself does not start empty on a machine', async () => {
  const project = await deployed({ machines: [] });
  const { stop, ended } = await started(project);
  stop.abort();
  await ended;
  const set = 'machines=[[left-00,right-00]]';
  const together = runNode({
    config: project.path(`${folder}/node.yaml`),
    flags: { set },
    environment: {},
    write: () => {},
  });
  await expect(together).rejects.toThrow(NodeRefused);
  await expect(together).rejects.toThrow('move its files into');
  await expect(project.deploy('systemd', `--set ${set}`)).rejects.toThrow(`move its files to ${folder}/data/left-00`);
});
