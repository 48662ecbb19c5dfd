/** With the packed package: `orrery deploy` and `orrery node` carry a training over real routes, and nothing around them. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { knownClientOf } from '../../../src/apps/tunnels/capture/known-clients.ts';
import { makeCertificate } from '../../../src/apps/tunnels/carriers/certificate.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { openSocketsOf } from '../../../src/platform/open-sockets.ts';
import { clientHelloOf } from '../../apps/tunnels/capture/client-hello.ts';
import { training, tunnelledTraining } from '../../support/carriage/tunnelled-training.ts';
import { freePort } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { SocksServer } from '../../support/tunnels/socks-server.ts';
import { warmUpPackage } from '../journeys/user.ts';
import { NodeProcess } from '../node-process.ts';
import { startOrrery } from '../orrery-process.ts';
import { shareProcessForNodes, shareProcessInFile } from '../warm-command-line.ts';
import { command, deployApart, type Project } from './compare.ts';
import { linkPackage } from './packed-package.ts';

const run = shareProcessInFile();
const startShared = shareProcessForNodes(warmUpPackage());
const tensorsIn = (...folder: string[]) => readSafetensors(readFileSync(join(...folder, 'model.safetensors'))).tensors;
const [server, first, second] = ['aggregator-00', 'tunnel-client-00', 'tunnel-client-01'];

async function deployed(scenario: object) {
  const folder = temporaryFolder();
  const release = linkPackage(folder);
  const project: Project = { folder, release, run };
  writeFileSync(join(project.folder, 'hidden.yaml'), JSON.stringify(scenario));
  const machines = await deployApart(project, 'hidden.yaml');
  const start = (id: string): NodeProcess => {
    // The tests look at the sockets and the certificates of the first worker's process.
    const launch = [first, 'worker-00'].includes(id) ? startOrrery : startShared;
    const machine = new NodeProcess(machines.get(id)!, `${id}/node`, [], {}, release, launch);
    onTestFailed(() =>
      console.error(
        id,
        machine.lines.slice(-20).map(({ message }) => message),
        machine.rest,
      ),
    );
    return machine;
  };
  const controlPortOf = (id: string): number =>
    Number(/^control: \S+:(\d+)/mu.exec(readFileSync(join(machines.get(id)!, id, 'node.yaml'), 'utf8'))![1]);
  /** The deployment's model, and that of a direct training in the simulator. */
  const models = async (host: NodeProcess, direct: object = training) => {
    await host.says(({ message }) => message === 'client-finished');
    expect(await host.signal('SIGTERM')).toBe(0);
    writeFileSync(join(project.folder, 'direct.yaml'), JSON.stringify(direct));
    await command(project, 'run', 'direct.yaml', '--out', 'simulated', '--quiet', '--no-report');
    return {
      live: tensorsIn(machines.get(server)!, server, 'data', server),
      simulated: tensorsIn(project.folder, 'simulated'),
    };
  };
  return { machines, start, controlPortOf, models };
}

/** The sockets of a worker that has reached the aggregator, and waits for the other one, except that of its control server. */
async function socketsOf(worker: NodeProcess, controlPort: number) {
  await worker.says(({ message }) => message === `connected to ${server}`);
  const sockets = openSocketsOf(worker.pid);
  expect(sockets).toContainEqual({ protocol: 'TCP', localPort: controlPort, remotePort: 0 });
  return sockets.filter(({ localPort }) => localPort !== controlPort);
}

const lacksProc = process.platform !== 'linux';

test.skipIf(lacksProc).for(['h2', 'websocket'])(
  'a worker has only the sockets of its route over %s (needs Linux)',
  async (carrier) => {
    const port = await freePort();
    const network = await deployed(
      tunnelledTraining([{ name: 'web', address: `${carrier}://127.0.0.1:${port}/feed` }]),
    );
    expect([...network.machines.keys()]).toEqual([server, first, second]);
    const [host, worker] = [network.start(server), network.start(first)];
    const sockets = await socketsOf(worker, network.controlPortOf(first));
    expect([...new Set(sockets.map(({ remotePort }) => remotePort))]).toEqual([port]);
    const other = network.start(second);
    const { live, simulated } = await network.models(host);
    expect(live).toEqual(simulated);
    expect(await Promise.all([worker.signal('SIGTERM'), other.signal('SIGTERM')])).toEqual([0, 0]);
  },
);

test.skipIf(lacksProc)('without carry, the same worker listens and has other connections (needs Linux)', async () => {
  const network = await deployed(training);
  const nodes = [server, 'bootstrap-00', 'client-00', 'worker-00'].map(network.start);
  const sockets = await socketsOf(nodes.at(-1)!, network.controlPortOf('worker-00'));
  expect(new Set(sockets.map(({ remotePort }) => remotePort === 0))).toEqual(new Set([true, false]));
});

test.skipIf(lacksProc)('the route dns needs no certificate (needs Linux)', async () => {
  // The reservation holds this UDP port of 127.0.0.1.
  const address = `dns://127.0.0.2:${await freePort()}/t.example`;
  const network = await deployed(tunnelledTraining([{ name: 'names', address }]));
  const [host] = [server, first, second].map(network.start);
  const { live, simulated } = await network.models(host!);
  expect(live).toEqual(simulated);
});

test("a worker that does not trust the real route's certificate says so, and takes the gateway", async () => {
  const address = `h2://127.0.0.1:${await freePort()}/feed`;
  const network = await deployed(tunnelledTraining([{ name: 'relay' }, { name: 'web', address }], 1));
  writeFileSync(join(network.machines.get(first)!, 'tunnel.crt'), (await makeCertificate(['127.0.0.1'])).cert);
  const [host, worker] = [server, first].map(network.start);
  await worker!.says(({ message }) => /^Route web: .* showed a certificate that is not trusted/u.test(message));
  for (const id of ['gateway-00', second]) network.start(id);
  const { live, simulated } = await network.models(host!);
  expect(live).toEqual(simulated);
});

test('running machines take a new certificate, and a redundant tunnel carries the training', async () => {
  const routes = [
    { name: 'web', address: `h2://127.0.0.1:${await freePort()}/feed` },
    { name: 'chat', address: `websocket://127.0.0.1:${await freePort()}/chat` },
  ];
  const scenario = tunnelledTraining(routes);
  const network = await deployed({ ...scenario, tunnels: { ...scenario.tunnels, redundant: true } });
  const [host, worker] = [server, first].map(network.start);
  await worker!.says(({ message }) => message === 'tunnel-redundancy');

  const { cert, key } = await makeCertificate(['127.0.0.1']);
  const keyFile = join(network.machines.get(server)!, server, 'data', 'tunnel-server-00', 'tunnel-key.pem');
  writeFileSync(keyFile, key, { mode: 0o600 });
  for (const machine of network.machines.values()) writeFileSync(join(machine, 'tunnel.crt'), cert);
  await host!.says(({ message }) => message.startsWith('New connections get the new certificate'));
  await worker!.says(({ message }) => message.startsWith('New links trust'));
  // This worker trusts only the new certificate.
  network.start(second);
  const { live, simulated } = await network.models(host!);
  expect(live).toEqual(simulated);
});

test('a machine without the certificate is told what to do', async () => {
  const network = await deployed(tunnelledTraining([{ name: 'web', address: `h2://127.0.0.1:${await freePort()}/` }]));
  rmSync(join(network.machines.get(first)!, 'tunnel.crt'));
  const worker = network.start(first);
  expect(await worker.exited).toBe(2);
  expect(JSON.stringify([worker.lines, worker.rest])).toContain('tunnel.crt is missing');
});

test('a worker behind a proxy looks like Chrome, and its route mimics page loads', async () => {
  const [port, socks] = [await freePort(), await SocksServer.start()];
  socks.routes.set(`127.0.0.1:${port}`, port);
  const route = { name: 'web', address: `h2://127.0.0.1:${port}/feed`, looksLike: 'chrome', shaping: 'mimic' };
  const small = { training: { ...training.training, dimensions: 10, rounds: 1 } };
  // A deployment has no gateway for this fault of a run.
  const faults = [{ id: 'censor', at: '1s', partition: [{ id: 'gateway-00' }, 'rest'] }];
  const network = await deployed({ ...tunnelledTraining([route]), ...small, faults });
  expect([...network.machines.keys()]).toEqual([server, first, second]);

  const config = join(network.machines.get(first)!, first, 'node.yaml');
  const { listen: _listen, announce: _announce, ...settings } = parse(readFileSync(config, 'utf8'));
  writeFileSync(config, stringify({ ...settings, proxy: socks.url }));
  const [host, worker] = [server, first, second].map(network.start);
  await worker!.says(({ message }) => message === 'tunnel-link-ready');
  const { live, simulated } = await network.models(host!, { ...training, ...small });
  expect(live).toEqual(simulated);

  const [busiest] = socks.relayed.toSorted((a, b) => b.socket.bytesWritten - a.socket.bytesWritten);
  expect(knownClientOf(clientHelloOf(busiest!.first)!)?.ja4).toBe('t13d1516h2_8daaf6152771_806a8c22fdea');
  // Without shaping, about as much goes up as down.
  expect(busiest!.socket.bytesWritten).toBeGreaterThan(3 * busiest!.socket.bytesRead);
});
