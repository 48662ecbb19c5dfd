/**
 * Starts the services of a compose.yaml with runc, as an engine would. A setting that this file does not know fails the
 * test, so that none is ignored unnoticed.
 *
 * Each service has a network namespace of its own on a bridge that leads nowhere else, and finds the others in its
 * /etc/hosts. Fields as in the Compose Specification and in the OCI Runtime Specification 1.0.
 */
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { patiently } from '../patience.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { execute, type ImageStore } from './image-store.ts';

type Placed = { readonly source: string; readonly target: string };

interface Service {
  readonly image: string;
  readonly command: readonly string[];
  readonly user: string;
  readonly environment: Readonly<Record<string, string | null>>;
  readonly read_only: boolean;
  readonly tmpfs: readonly string[];
  readonly cap_drop: readonly string[];
  readonly security_opt: readonly string[];
  readonly mem_limit?: string;
  readonly volumes: readonly (string | Placed)[];
  readonly configs: readonly Placed[];
  readonly secrets: readonly Placed[];
  readonly healthcheck: { readonly test: readonly string[] };
}

const appliedKeys =
  'image command user environment read_only tmpfs cap_drop security_opt mem_limit volumes configs secrets healthcheck';
/** The test decides when a container starts and stops, and keeps its log. No port is published on this machine. */
const engineKeys = 'restart depends_on stop_grace_period logging labels ports';

const ip = (...words: readonly string[]): string => execute(['ip', ...words]);
const bind = (source: string, destination: string, access: 'ro' | 'rw'): object => ({
  type: 'bind',
  source,
  destination,
  options: ['rbind', access],
});
const kernelMount = (type: string, destination: string, ...options: readonly string[]): object => ({
  type,
  source: type,
  destination,
  options: ['nosuid', ...options],
});

/** One service. It keeps its root and its volumes from one start to the next. */
export class Container {
  /** What the container has printed since its last start. */
  log = '';
  readonly #bundle: string;
  readonly #service: Service;
  #exitCode: Promise<number> = Promise.resolve(0);
  #isRunning = false;

  constructor(bundle: string, service: Service) {
    this.#bundle = bundle;
    this.#service = service;
    onTestFinished(async () => void (this.#isRunning && (await this.stop('KILL'))));
  }

  /** The name of a container is also that of its control group, so it differs from those of other tests. */
  #runc(verb: string, ...words: readonly string[]): string[] {
    const [folder, name] = [resolve(this.#bundle, '..'), basename(this.#bundle)];
    return ['--root', join(folder, '.state'), verb, `${basename(folder)}-${name}`, ...words];
  }

  start(): void {
    const child = spawn('runc', this.#runc('run'), { cwd: this.#bundle, stdio: ['ignore', 'pipe', 'pipe'] });
    [this.log, this.#isRunning] = ['', true];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (this.log += text));
    this.#exitCode = once(child, 'close').then(([code]) => {
      this.#isRunning = false;
      return code;
    });
  }

  /** Signals the container's first process, and returns its exit code. */
  stop(signal: 'TERM' | 'KILL'): Promise<number> {
    spawnSync('runc', this.#runc('kill', signal));
    return this.#exitCode;
  }

  /** Runs a command in the container, as its user. */
  async exec(...words: readonly string[]): Promise<{ readonly isSuccess: boolean; readonly output: string }> {
    const limit = { timeout: 60_000, killSignal: 'SIGKILL' } as const;
    const outcome = await promisify(execFile)('runc', this.#runc('exec', ...words), limit).catch((error) => error);
    return { isSuccess: !(outcome instanceof Error), output: `${outcome.stdout}${outcome.stderr}`.trim() };
  }

  /** Runs the service's health check once. */
  async isHealthy(): Promise<boolean> {
    const [form, ...words] = this.#service.healthcheck.test;
    assert.equal(form, 'CMD');
    return (await this.exec(...words)).isSuccess;
  }

  /** Waits for a condition, and fails with the log if the container ends before. */
  async waitUntil(condition: () => boolean | Promise<boolean>): Promise<void> {
    await vi.waitUntil(async () => !this.#isRunning || (await condition()), { ...patiently, interval: 1_000 });
    assert.ok(this.#isRunning, this.log);
  }
}

/** Starts containers, and waits until each has passed its health check. */
export async function startHealthy(containers: readonly Container[]): Promise<void> {
  for (const container of containers) container.start();
  for (const container of containers) await container.waitUntil(() => container.isHealthy());
}

/** The containers and volumes of the deployment in a folder. Nothing runs until a container is started. */
export class ComposeProject {
  readonly containers: Readonly<Record<string, Container>>;
  readonly #folder: string;
  readonly #store: ImageStore;
  readonly #work = temporaryFolder();
  readonly #files: Readonly<Record<'configs' | 'secrets', Record<string, { file: string }>>>;
  readonly #bridge: string;

  constructor(folder: string, store: ImageStore) {
    const { services, configs, secrets } = parse(readFileSync(join(folder, 'compose.yaml'), 'utf8'), { merge: true });
    [this.#folder, this.#store, this.#files] = [folder, store, { configs, secrets }];
    this.#bridge = this.#addNamespace('bridge');
    ip('-n', this.#bridge, 'link', 'add', 'bridge0', 'up', 'type', 'bridge');
    const names = Object.keys(services);
    const hosts = names.map((name, position) => `172.18.0.${position + 2} ${name}\n`);
    writeFileSync(join(this.#work, 'hosts'), `127.0.0.1 localhost\n${hosts.join('')}`);
    this.containers = Object.fromEntries(
      names.map((name, position) => [name, this.#create(name, services[name], position + 2)]),
    );
  }

  /** Where a named volume lies on this machine. */
  volume(name: string): string {
    return join(this.#work, '.volumes', name);
  }

  #addNamespace(name: string): string {
    const namespace = `${basename(this.#work)}-${name}`;
    ip('netns', 'add', namespace);
    onTestFinished(() => void ip('netns', 'del', namespace));
    ip('-n', namespace, 'link', 'set', 'lo', 'up');
    return namespace;
  }

  #connect(name: string, host: number): string {
    const namespace = this.#addNamespace(name);
    const wire = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace];
    ip('-n', this.#bridge, 'link', 'add', `veth${host}`, 'master', 'bridge0', 'up', ...wire);
    ip('-n', namespace, 'addr', 'add', `172.18.0.${host}/24`, 'dev', 'eth0');
    ip('-n', namespace, 'link', 'set', 'eth0', 'up');
    return `/run/netns/${namespace}`;
  }

  /** A new volume gets the permissions that its folder has in the image. */
  #mountVolume(volume: string | Placed, root: string): object {
    if (typeof volume !== 'string') return bind(resolve(this.#folder, volume.source), volume.target, 'ro');
    const [name, target] = volume.split(':') as [string, string];
    mkdirSync(this.volume(name), { recursive: true });
    chmodSync(this.volume(name), statSync(join(root, target)).mode);
    return bind(this.volume(name), target, 'rw');
  }

  #mounts(service: Service, root: string): object[] {
    // Compose mounts the files of configs and secrets as they are, with their owner and mode.
    const files = (['configs', 'secrets'] as const).flatMap((kind) =>
      service[kind].map(({ source, target }) =>
        bind(join(this.#folder, this.#files[kind][source]!.file), target, 'ro'),
      ),
    );
    return [
      kernelMount('proc', '/proc'),
      kernelMount('tmpfs', '/dev', 'mode=755'),
      kernelMount('tmpfs', '/dev/shm', 'noexec', 'mode=1777', 'size=64m'),
      kernelMount('sysfs', '/sys', 'ro'),
      kernelMount('cgroup', '/sys/fs/cgroup', 'ro'),
      bind(join(this.#work, 'hosts'), '/etc/hosts', 'ro'),
      bind('/dev/null', '/etc/resolv.conf', 'ro'),
      ...service.tmpfs.map((path) => kernelMount('tmpfs', path, 'noexec', 'nodev')),
      ...service.volumes.map((volume) => this.#mountVolume(volume, root)),
      ...files,
    ];
  }

  #create(name: string, service: Service, host: number): Container {
    const known = `${appliedKeys} ${engineKeys}`.split(' ');
    for (const key of Object.keys(service)) assert.ok(known.includes(key), `${name} has the unknown setting ${key}`);
    assert.deepEqual(service.cap_drop, ['ALL']);
    const root = this.#store.buildah(['mount', this.#store.buildah(['from', '--pull-never', service.image])]);
    const { config: image } = JSON.parse(this.#store.buildah(['inspect', '--type', 'image', service.image])).OCIv1;
    const [uid, gid] = service.user.split(':').map(Number);
    const variables = Object.entries(service.environment).filter(([, value]) => value !== null);
    const namespaces = ['pid', 'ipc', 'uts', 'mount'].map((type) => ({ type }));
    const specification = {
      ociVersion: '1.0.2',
      hostname: `container${host}`,
      root: { path: root, readonly: service.read_only },
      process: {
        args: [...image.Entrypoint, ...service.command],
        cwd: image.WorkingDir,
        env: [...image.Env, ...variables.map((pair) => pair.join('='))],
        user: { uid, gid },
        capabilities: {},
        noNewPrivileges: service.security_opt.includes('no-new-privileges:true'),
      },
      mounts: this.#mounts(service, root),
      linux: {
        namespaces: [...namespaces, { type: 'network', path: this.#connect(name, host) }],
        resources: service.mem_limit && {
          memory: { limit: Number(/^(\d+)m$/u.exec(service.mem_limit)![1]) * 2 ** 20 },
        },
      },
    };
    const bundle = join(this.#work, name);
    mkdirSync(bundle);
    writeFileSync(join(bundle, 'config.json'), JSON.stringify(specification));
    return new Container(bundle, service);
  }
}
