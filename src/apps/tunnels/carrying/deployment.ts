/** What `orrery deploy` adds for real routes: the certificate of the tunnel-server, which its clients pin. */
import { X509Certificate } from 'node:crypto';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { isOnion } from '../../../live/node/proxy/proxy.ts';
import type { DeploymentRequest, SystemDeployment } from '../../../live/service/live-services.ts';
import { whyNotDeployedAsPassenger, type TunnelOptions } from '../../../protocols/tunnels/tunnel/options.ts';
import { makeCertificate } from '../carriers/certificate.ts';
import { isKeyOf } from '../key-files.ts';
import {
  certificateFile,
  certificateKeyFile,
  certificateKeyOf,
  hostsOf,
  realRoutesOf,
  whyUnfit,
  type RealRoute,
} from './real-routes.ts';

/** Clients pin it, and a new one has to reach all of them at once. */
const validDays = 3_650;

export async function deployRoutes(request: DeploymentRequest): Promise<SystemDeployment> {
  const { scenario } = request;
  const routes = realRoutesOf(scenario);
  const server = makeNodeId('tunnel-server', scenario.nodes['tunnel-server']![0]!);
  const carriers = scenario.carry!.find(({ over }) => over === 'tunnels')!.carriers;
  const passenger = scenario.carry!.flatMap(({ nodes }) => nodes).find((node) => carriers.includes(node));
  const objection = passenger && whyNotDeployedAsPassenger(scenario.sections['tunnels'] as TunnelOptions, passenger);
  if (objection !== undefined) throw refusal(objection);

  const ends = { node: server, diallingRole: 'tunnel-client' };
  const ports = routes.map(({ host, protocol, port }) => ({ protocol, port, outside: { ...ends, host } }));
  const words = routes.map((route) => describeRoute(route, server));
  const hosts = hostsOf(routes);
  if (hosts.length === 0) return { files: new Map(), ports, words };
  const { pem, news } = await chooseCertificate(server, hosts, request);
  return { files: new Map([[certificateFile, pem]]), ports, words: [...words, ...news] };
}

function describeRoute({ name, host, protocol, port }: RealRoute, server: NodeId): string {
  const need = `The route ${name} needs ${protocol} port ${port} of ${host} to lead to ${server}.`;
  if (!isOnion(host)) return need;
  return `${need} It listens on 127.0.0.1 and is not published: run Tor in the network namespace of ${server}.`;
}

/**
 * Keeps the present certificate while it fits. A certificate with another key is the user's own, and is never replaced.
 */
async function chooseCertificate(
  server: NodeId,
  hosts: readonly string[],
  { secretOf, present }: DeploymentRequest,
): Promise<{ readonly pem: string; readonly news: readonly string[] }> {
  const secret = secretOf(server);
  const pem = present(certificateFile);
  const key = secret && certificateKeyOf(secret);
  const keyPlace = `${certificateKeyFile} in the data folder of ${server}`;
  if (pem !== undefined) {
    const found = certificateIn(pem);
    const unfit = found === undefined ? 'holds no certificate' : whyUnfit(found, hosts);
    const isMadeHere = found !== undefined && key !== undefined && isKeyOf(found, key);
    const news = isMadeHere ? [] : [`Kept your own ${certificateFile}. Its private key must be ${keyPlace}.`];
    if (unfit === undefined) return { pem, news };
    if (!isMadeHere) throw refusal(`${certificateFile} ${unfit}: replace it, or delete it to have one made`);
  }
  if (key === undefined) {
    const remedy = `put one for ${hosts.join(', ')} into ${certificateFile}, and its key into ${keyPlace}`;
    throw refusal(`a site keeps the key of ${server}, so no certificate can be made: ${remedy}`);
  }
  const news = pem === undefined ? [] : [`${certificateFile} is new: restart ${server} and all its clients with it.`];
  return { pem: (await makeCertificate(hosts, validDays, key)).cert, news };
}

const refusal = (message: string): SectionRefused => new SectionRefused(message, ['tunnels', 'routes']);

function certificateIn(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}
