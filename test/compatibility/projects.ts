/** Copies of users' projects in which `orrery` is a given checkout. */
import { cpSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const storedFolder = join(import.meta.dirname, 'stored');
/** The archive in a project that holds what the project's commit wrote. */
export const archiveName = 'written.tar.gz';

/** The entry points of a checkout, leading to its sources. */
function readExports(checkout: string): object {
  const { exports } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
  const sources = JSON.stringify(exports).replaceAll(/dist\/([^"]+)\.js"/gu, 'source/$1.ts"');
  return JSON.parse(sources);
}

/** Copies the packages that a manifest needs. A link would put the checkout's path into the image of a program. */
function copyDependencies(manifest: string, folder: string, checkout: string): void {
  const { dependencies = {} } = JSON.parse(readFileSync(manifest, 'utf8'));
  for (const name of Object.keys(dependencies)) {
    const copy = join(folder, 'node_modules', name);
    cpSync(join(checkout, 'node_modules', name), copy, { recursive: true });
    copyDependencies(join(copy, 'package.json'), folder, checkout);
  }
}

export function copyProject(project: string, folder: string, checkout: string): void {
  cpSync(project, folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "name": "project", "type": "module" }\n');
  const installed = join(folder, 'node_modules', 'orrery');
  mkdirSync(installed, { recursive: true });
  const exports = readExports(checkout);
  writeFileSync(join(installed, 'package.json'), JSON.stringify({ name: 'orrery', type: 'module', exports }));
  symlinkSync(join(checkout, 'src'), join(installed, 'source'), 'dir');
  for (const name of ['effect', 'fast-check']) {
    symlinkSync(join(checkout, 'node_modules', name), join(folder, 'node_modules', name), 'dir');
  }
  for (const manifest of globSync('*/package.json', { cwd: project })) {
    copyDependencies(join(project, manifest), folder, checkout);
  }
}
