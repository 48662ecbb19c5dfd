/** A user's project that is deployed, and its image, made without a container engine. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, matchesGlob, posix, relative } from 'node:path';
import { expect } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { readNodeConfiguration } from '../../src/live/service/configuration/node-configuration.ts';
import type { LoadedNode } from '../../src/live/service/start/load-node.ts';
import type { Ended } from '../end-to-end/orrery-process.ts';
import { loadNode } from '../live/service/start/loading.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export const scenarioOf = (words: object): string =>
  JSON.stringify({
    name: 'small',
    nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
    expect: [{ sometimes: 'round-closed' }],
    ...words,
  });

export const filesUnder = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();

export class Project {
  readonly folder: string;

  constructor(folder: string = join(temporaryFolder(), 'project')) {
    this.folder = folder;
    this.write('package.json', '{"type":"module"}');
    this.write('package-lock.json', '{"packages":{}}');
    if (!this.has('small.yaml')) this.write('small.yaml', scenarioOf({ training: { model: 'bowl' } }));
  }

  readonly path = (name: string): string => join(this.folder, name);
  readonly has = (name: string): boolean => existsSync(this.path(name));
  readonly read = (name: string): string => readFileSync(this.path(name), 'utf8');
  readonly remove = (name: string): void => rmSync(this.path(name), { recursive: true });

  write(name: string, text: string): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), text);
  }

  edit(name: string, from: string | RegExp, to: string): void {
    const edited = this.read(name).replace(from, to);
    if (edited === this.read(name)) throw new Error(`${name} lacks ${from}`);
    this.write(name, edited);
  }

  contents(): Record<string, string> {
    return Object.fromEntries(filesUnder(this.folder).map((name) => [name, this.read(name)]));
  }

  orrery(command: string, interrupted?: AbortSignal): Promise<Ended> {
    return orreryHere(command.trim().split(' '), { folder: this.folder }, interrupted);
  }

  /** Runs a command that must succeed, and gives what it says. */
  async run(command: string): Promise<string> {
    const { exitCode, stderr } = await this.orrery(command);
    if (exitCode !== 0) throw new Error(`${command} ended with ${exitCode}: ${stderr}`);
    return stderr;
  }

  deploy(target: string, flags: string = ''): Promise<string> {
    return this.run(`deploy small.yaml --target ${target} --out net ${flags}`);
  }

  /** A node of the target systemd, as far as it gets before it listens, or why it does not start. */
  async load(id: string): Promise<LoadedNode | string> {
    const file = this.path(`net/127.0.0.1/${id}/node.yaml`);
    const read = await readNodeConfiguration({ file, flags: {}, environment: {}, hostname: '' });
    const loaded =
      read.kind === 'refused' ? read : await loadNode(read.configuration, { systems, dataFolders: undefined });
    return loaded.kind === 'loaded' ? loaded.node : loaded.problems.map(({ message }) => message).join('\n');
  }
}

/** Carries out the COPY lines of a deployment's Dockerfile, under its list of ignored paths. Gives the image's root. */
export function copyImage(context: string, deployment: string): string {
  const root = temporaryFolder();
  const rules = readFileSync(join(deployment, 'Dockerfile.dockerignore'), 'utf8').trim().split('\n');
  const hits = (path: string, rule: string): boolean =>
    path !== '.' && (rule === '*' || matchesGlob(path, rule.replace(/^!/u, '')) || hits(dirname(path), rule));
  const isSent = (path: string): boolean => rules.findLast((rule) => hits(path, rule))?.startsWith('!') ?? true;
  for (const [, from, list] of readFileSync(join(deployment, 'Dockerfile'), 'utf8').matchAll(
    /^COPY (--from=deployment )?(\[.*)/gmu,
  )) {
    const words = (JSON.parse(list!) as string[]).map((word) => word.replaceAll(/\\(.)/gu, '$1'));
    const target = join(root, posix.resolve('/srv/orrery', words.at(-1)!));
    const base = from === undefined ? context : deployment;
    for (const source of words.slice(0, -1).map((word) => word.replaceAll(/\[(.)\]/gu, '$1'))) {
      const path = join(base, source);
      expect(isSent(relative(base, path)), source).toBe(true);
      const isIntoFolder = words.at(-1)!.endsWith('/') && statSync(path).isFile();
      const filter = (copied: string): boolean => isSent(relative(base, copied));
      cpSync(path, isIntoFolder ? join(target, basename(path)) : target, { recursive: true, filter });
    }
  }
  return root;
}
