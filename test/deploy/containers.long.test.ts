/**
 * A user of the package deploys own roles with a trainer in Python, builds the image as README.txt says, and trains in
 * containers. The base image is a stand-in (support/containers/image-store.ts).
 */
import { hash } from 'node:crypto';
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { pinnedProject, readLock } from '../../tools/release/lock.ts';
import { writeJson } from '../../tools/release/sign.ts';
import { installPackage } from '../end-to-end/deployed/packed-package.ts';
import { writePatients } from '../end-to-end/journeys/patients.ts';
import { ComposeProject, startHealthy } from '../support/containers/compose-project.ts';
import { execute, ImageStore, needsContainers } from '../support/containers/image-store.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

/** Neither root nor the image's user 1000. */
const uid = 4321;

const scenario = {
  name: 'study',
  roles: { server: './patient-fedavg.ts', device: './patient-fedavg.ts' },
  nodes: { server: 1, device: 2 },
  training: { dataset: 'csv:patients.csv', label: 'stage', trainer: 'python3 least_squares.py', rounds: 5, rate: 0.3 },
  expect: [{ atEnd: { accuracy: '>= 0.7' } }],
};

/**
 * Makes the project of a user whose files nobody else may read, as with the umask 077. The tarball lies outside. npm
 * installs it only in the image, from the lock file that is written here.
 */
function createProject(home: string): string {
  const project = join(home, 'project');
  cpSync(join(import.meta.dirname, 'containers-project'), project, { recursive: true });
  installPackage(project);
  renameSync(join(project, 'orrery.tgz'), join(home, 'orrery.tgz'));
  const integrity = `sha512-${hash('sha512', readFileSync(join(home, 'orrery.tgz')), 'base64')}`;
  for (const [name, value] of Object.entries(pinnedProject(readLock(repositoryRoot), '../orrery.tgz', integrity))) {
    writeJson(join(project, name), value);
  }
  writeFileSync(join(project, 'study.yaml'), JSON.stringify(scenario));
  writeFileSync(join(project, 'patients.csv'), writePatients(0, 300));
  execute(['chmod', '-R', 'go-rwx', home]);
  return project;
}

/** Runs the installed command in a namespace in which this process is the user `uid`. */
function orrery(project: string, line: string): void {
  const env = { ...process.env, PATH: `${dirname(python)}:${process.env['PATH']}` };
  const script = `umask 077 && "$0" node_modules/orrery/bin/orrery.mjs ${line}`;
  execute(['unshare', `--map-user=${uid}`, `--map-group=${uid}`, 'sh', '-c', script, process.execPath], {
    cwd: project,
    env,
  });
}

test(
  'own roles train in containers, survive kills, and give the simulated model',
  { timeout: 1_800_000 },
  async (context) => {
    needsContainers(context, ['runc', 'ip']);
    needs(context, 'numpy');
    const store = new ImageStore(context);
    const home = temporaryFolder();
    const project = createProject(home);
    orrery(project, 'run study.yaml --out simulated --no-report');
    orrery(project, 'deploy study.yaml --target compose --out net');
    execute(['chown', '-hR', `${uid}:${uid}`, project]);
    const readme = readFileSync(join(project, 'net/README.txt'), 'utf8');
    store.build(/^ +docker build .*/mu.exec(readme)![0], project);

    const compose = new ComposeProject(join(project, 'net'), store);
    const { 'server-00': server, 'device-00': device, 'device-01': other } = compose.containers;
    const all = [server!, device!, other!];
    const hold = join(compose.volume('device-00'), 'hold');
    writeFileSync(hold, '');
    await startHealthy(all);
    await device!.waitUntil(() => existsSync(join(compose.volume('device-00'), 'held')));

    const seen = async (script: string): Promise<string> => (await device!.exec('sh', '-c', script)).output;
    expect(await seen('id -u')).toBe(String(uid));
    expect(await seen('touch /var/tmp/file')).toContain('Read-only file system');
    expect(await seen('ls /run/orrery/shares')).toBe('device-00.share');
    expect(await seen("find /srv/orrery -path '*/node_modules' -prune -o -type f -printf '%P\\n' | sort")).toBe(
      ['least_squares.py', 'package-lock.json', 'package.json', 'patient-fedavg.ts'].join('\n'),
    );

    for (const container of [server!, device!]) expect(await container.stop('KILL')).toBe(137);
    rmSync(hold);
    await startHealthy([server!, device!]);
    const model = join(compose.volume('server-00'), 'model.safetensors');
    await server!.waitUntil(() => existsSync(model));
    for (const container of all) expect(await container.stop('TERM'), container.log).toBe(0);
    // A server that had lost its volume would reach the same model, but would begin with round 1.
    expect(server!.log.match(/(?<="round-finished","data":\{"round":)\d/gu)).toEqual(['2', '3', '4', '5']);
    expect(readFileSync(model)).toEqual(readFileSync(join(project, 'simulated/model.safetensors')));
  },
);
