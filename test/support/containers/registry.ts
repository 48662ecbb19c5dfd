/** A registry for images on loopback, and the surroundings in which cosign may reach nothing else. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, vi, type TestContext } from 'vitest';
import { patiently } from '../patience.ts';
import { freePort } from '../ports.ts';
import { temporaryFolder } from '../temporary-folder.ts';

/** The registry's one account. */
export const account = { user: 'publisher', password: 'of-this-test' } as const;
const passwordBcrypt = '$2b$04$OrreryTestRegistrySalesqPjoMYAeSCvtespGnZLiT.O4j88Dgy';

/** A registry that runs until the end of the test. */
export interface Registry {
  /** Its host and port. */
  readonly host: string;
  /** With these variables, cosign keeps its files in a new folder, and a try at any other host fails the test. */
  readonly variables: Readonly<Record<string, string>>;
  /** The status with which it answers a request below /v2. */
  statusOf(path: string): Promise<number>;
  /** Replaces the image of a manifest below /v2 with one that differs in a single annotation. */
  changeImage(path: string): Promise<void>;
}

/** Starts a proxy that forwards nothing, and returns its address. Programs in Go use it for all hosts but loopback. */
async function startWatchingProxy(): Promise<string> {
  let connections = 0;
  const proxy = createServer((socket) => {
    connections += 1;
    socket.destroy();
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  onTestFinished(async () => {
    // This request is accepted after all earlier ones.
    await fetch(address).catch(() => {});
    proxy.close();
    expect(connections - 1, 'tries to reach another host than the registry').toBe(0);
  });
  return address;
}

/** Skips the test without cosign or Debian's docker-registry. */
export async function startRegistry({ skip }: TestContext): Promise<Registry> {
  for (const program of ['cosign', 'docker-registry']) {
    skip(spawnSync(program, ['--help']).error !== undefined, `needs ${program}`);
  }
  const [folder, host] = [temporaryFolder(), `127.0.0.1:${await freePort()}`];
  const settings = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: join(folder, 'images') } },
    http: { addr: host },
    auth: { htpasswd: { realm: 'test', path: join(folder, 'accounts') } },
  };
  writeFileSync(settings.auth.htpasswd.path, `${account.user}:${passwordBcrypt}\n`);
  writeFileSync(join(folder, 'registry.yml'), JSON.stringify(settings));
  const child = spawn('docker-registry', ['serve', join(folder, 'registry.yml')], { stdio: 'ignore' });
  const closed = once(child, 'close');
  onTestFinished(async () => void (child.kill(), await closed));

  const headers = {
    authorization: `Basic ${btoa(`${account.user}:${account.password}`)}`,
    accept: 'application/vnd.oci.image.manifest.v1+json',
  };
  const statusOf = async (path: string): Promise<number> =>
    (await fetch(`http://${host}/v2/${path}`, { method: 'HEAD', headers })).status;
  const changeImage = async (path: string): Promise<void> => {
    const address = `http://${host}/v2/${path}`;
    const manifest = (await (await fetch(address, { headers })).json()) as { readonly annotations?: object };
    const body = JSON.stringify({ ...manifest, annotations: { ...manifest.annotations, changed: 'yes' } });
    const answer = await fetch(address, {
      method: 'PUT',
      headers: { ...headers, 'content-type': headers.accept },
      body,
    });
    expect(answer.status, await answer.text()).toBe(201);
  };
  await vi.waitUntil(async () => child.exitCode !== null || (await statusOf('').catch(() => 0)) > 0, patiently);
  expect(child.exitCode).toBeNull();

  const proxy = await startWatchingProxy();
  const proxies = { HTTPS_PROXY: proxy, HTTP_PROXY: proxy, NO_PROXY: '', no_proxy: '' };
  return {
    host,
    statusOf,
    changeImage,
    variables: { ...proxies, HOME: folder, DOCKER_CONFIG: folder, COSIGN_PASSWORD: 'of-the-key' },
  };
}
