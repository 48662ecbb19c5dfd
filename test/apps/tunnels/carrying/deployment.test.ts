/** What `orrery deploy` writes for the real routes of tunnels. No route opens, so no address is dialled. */
import { X509Certificate } from 'node:crypto';
import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { makeCertificate } from '../../../../src/apps/tunnels/carriers/certificate.ts';
import { certificateKeyOf } from '../../../../src/apps/tunnels/carrying/real-routes.ts';
import { isKeyOf } from '../../../../src/apps/tunnels/key-files.ts';
import { seedOf } from '../../../../src/live/service/network/key-files.ts';
import { runNode } from '../../../../src/live/service/run-node.ts';
import { scenarioOf } from '../../../../src/testing/run-scenario.ts';
import { Project } from '../../../deploy/project.ts';
import { tunnelledTraining } from '../../../support/carriage/tunnelled-training.ts';
import { orreryHere } from '../../../support/orrery-here.ts';

function project() {
  const { folder } = new Project();
  return {
    path: (name: string) => join(folder, 'net', name),
    read: (name: string) => readFileSync(join(folder, 'net', name), 'utf8'),
    deploy(addresses: readonly string[], target = 'systemd', words = {}) {
      const routes = addresses.map((address, index) => ({ name: `r${index}`, address }));
      writeFileSync(join(folder, 'hidden.yaml'), JSON.stringify({ ...tunnelledTraining(routes), ...words }));
      return orreryHere(['deploy', 'hidden.yaml', '--target', target, '--out', 'net'], { folder });
    },
  };
}

const web = 'h2://a.example:8443/feed';

test("it makes a certificate with the server's key, keeps it, and makes another for a new host", async () => {
  const { deploy, read } = project();
  expect((await deploy([web])).stderr).toContain('TCP port 8443 of a.example to lead to tunnel-server-00');
  const first = read('tunnel.crt');
  expect(read('127.0.0.1/tunnel.crt')).toBe(first);
  expect(isKeyOf(new X509Certificate(first), certificateKeyOf(seedOf(read('keys/tunnel-server-00.pem'))))).toBe(true);
  await deploy([web, 'sse://a.example:8444/events']);
  expect(read('tunnel.crt')).toBe(first);
  expect((await deploy([web, 'websocket://192.0.2.1/chat'])).stderr).toContain('tunnel.crt is new');
  expect(new X509Certificate(read('127.0.0.1/tunnel.crt')).subjectAltName).toBe('DNS:a.example, IP Address:192.0.2.1');
});

test("it hands out the user's own certificate, and never replaces it", async () => {
  const { deploy, read, path } = project();
  await deploy([web]);
  const { cert } = await makeCertificate(['a.example']);
  writeFileSync(path('tunnel.crt'), cert);
  expect((await deploy([web])).stderr).toContain('Its private key must be tunnel-key.pem in the data folder');
  expect((await deploy(['h2://b.example/feed'])).stderr).toContain('tunnel.crt is not valid for b.example: replace it');
  expect([read('tunnel.crt'), read('127.0.0.1/tunnel.crt')]).toEqual([cert, cert]);
});

test('containers get the certificate, and pods the ports', async () => {
  const [compose, cluster] = [project(), project()];
  await compose.deploy([web], 'compose');
  expect(compose.read('compose.yaml')).toContain('/etc/orrery/tunnel.crt');
  await cluster.deploy([web, 'dns://a.example:5353/t.a.example'], 'kubernetes');
  expect(cluster.read('kustomization.yaml')).toContain('tunnel.crt');
  const policy = readFileSync(globSync(cluster.path('**/network-policy.yaml'))[0]!, 'utf8');
  expect(policy).toMatch(/TCP,?\s+port: 8443[^]*UDP,?\s+port: 5353/u);
});

test.each([
  [['wss://a.example/chat'], /hidden\.yaml:1:\d+: tunnels\.routes\.0\.address: .*begin it with one of/u],
  [['h2://a.example:0/feed'], /port 0 cannot be dialled/u],
  [[web, 'sse://b.example:8443/events'], /routes\.1\.address: the route "r0" has the port 8443 too/u],
])('%j is refused', async (addresses, words) => {
  const { deploy, path } = project();
  const { exitCode, stderr } = await deploy(addresses);
  expect([exitCode, existsSync(path('keys'))]).toEqual([2, false]);
  expect(stderr).toMatch(words);
});

test('an end that is itself a passenger has no real route', async () => {
  const nodes = { bootstrap: 1, aggregator: 1, client: 1, worker: 2, 'tunnel-client': 2, 'tunnel-server': 1, phone: 3 };
  const words = {
    nodes,
    mesh: { neighbours: 'line' },
    machines: [
      { worker: '0..1', 'tunnel-client': '0..1', phone: '0..1' },
      { bootstrap: 0, aggregator: 0, client: 0, 'tunnel-server': 0, phone: 2 },
    ],
    carry: [
      { nodes: 'worker', over: 'tunnels' },
      { nodes: { id: 'tunnel-client-01' }, over: 'mesh' },
    ],
  };
  const refusal = 'tunnel-client-01 is a passenger, so it cannot use a real route';
  expect((await project().deploy([web], 'systemd', words)).stderr).toContain(refusal);

  const notesWith = async (address: string) =>
    (await scenarioOf({ ...tunnelledTraining([{ name: 'r0', address }]), ...words })).notes.join();
  expect(await notesWith(web)).toContain(`${refusal}: carry a gateway instead. orrery deploy refuses this.`);
  expect(await notesWith('tunnel-server-00')).not.toContain(refusal);
});

test('it says where an onion route listens', async () => {
  expect((await project().deploy(['h2://a.onion/feed'], 'compose')).stderr).toContain('127.0.0.1 and is not published');
});

test.each([
  ['tunnel-client-00', 'all routes of tunnel-client-00 use UDP, which its proxy does not carry'],
  ['aggregator-00', 'tunnel-server-00 would accept connections around the proxy on the route r0'],
])('the machine of %s does not go around its proxy', async (first, words) => {
  const { deploy, path } = project();
  await deploy(['h3://a.example:8443/feed']);
  // Without the certificate, no route could open even if the proxy were overlooked.
  rmSync(path('127.0.0.1/tunnel.crt'));
  const settings = { proxy: 'socks5://127.0.0.1:1', control: 'off' };
  const config = path(`127.0.0.1/${first}/node.yaml`);
  writeFileSync(config, stringify({ ...parse(readFileSync(config, 'utf8')), announce: [], ...settings }));
  await expect(runNode({ config, environment: {}, write: () => {} })).rejects.toThrow(words);
});
