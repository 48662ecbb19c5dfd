/**
 * Warns of a project's dependencies that cannot work in a simulation, such as native addons or clients of absent
 * servers. Warnings change no trace.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, join, posix } from 'node:path';
import { runOutsideStep } from '../../host/tripwires.ts';
import { adviseOnAbsentServer } from '../../kernel/user-code/program-chart.ts';
import { programLimits } from '../limits.ts';
import { isImage, programFolder } from '../program.ts';
import { adviseOnAddon, refusals } from '../runtime/refusals.ts';
import { rootOfBundle } from './cache.ts';
import type { ProgramCode } from './find.ts';
import { findPackage, isFile, isModuleName, readManifest } from './image/project-files.ts';
import { isOfPackage } from './stamps.ts';

const clientPattern = /^(?:redis|ioredis|iovalkey|mysql2?|mariadb|mongodb|mongoose|kafkajs)$/u;
/** These have a stand-in, or do without their addon. */
const harmlessAddonPattern = /^(?:bcrypt|argon2|(?:better-)?sqlite3.*|bufferutil|utf-8-validate)$/u;

function hasAddon(project: string, name: string, others: readonly string[]): boolean {
  if (name === '@prisma/client') return !others.some((other) => other.startsWith('@prisma/adapter-'));
  if (/^(?:sharp|pg-native|libsql|@node-rs\/.*|@napi-rs\/.*)$/u.test(name)) return true;
  const folder = findPackage(project, name);
  return folder !== undefined && !harmlessAddonPattern.test(name) && existsSync(join(folder, 'binding.gyp'));
}

function adviseOnPackage(project: string, name: string, others: readonly string[]): string | undefined {
  if (clientPattern.test(name)) return adviseOnAbsentServer(name);
  if (/^(?:bull|bullmq|bee-queue)$/u.test(name)) return adviseOnAbsentServer('redis');
  if (/^(?:grpc|@grpc\/grpc-js)$/u.test(name)) return `it needs ${refusals.http2.join(': ')}`;
  if (/^(?:piscina|tinypool|workerpool|threads|bree)$/u.test(name)) return `it needs ${refusals.threads.join(': ')}`;
  if (/^(?:execa|shelljs|puppeteer|playwright)$/u.test(name)) return `it needs ${refusals.children.join(': ')}`;
  if (name === 'throng') return `it needs ${refusals.cluster.join(': ')}`;
  return hasAddon(project, name, others)
    ? `it needs a native addon: ${adviseOnAddon(`node_modules/${name}/`)}`
    : undefined;
}

/** The dependencies of the projects among `inputs` that cannot work in a simulation, as warnings with a remedy. */
export function listUnsimulated(inputs: ReadonlySet<string>): string[] {
  const manifests = [...inputs].filter((path) => basename(path) === 'package.json' && !isOfPackage(path));
  const lines = manifests.flatMap((path) => {
    const names = Object.keys(readManifest(dirname(path)).dependencies ?? {});
    return names.flatMap((name) => {
      const advice = adviseOnPackage(dirname(path), name, names);
      return advice === undefined ? [] : `fails if it uses its dependency ${name}: ${advice}`;
    });
  });
  return [...new Set(lines)].sort();
}

/** Makes `Program.onMissing`, which warns of data that the project has and `files` does not name. */
export function makeMissingFileReporter(
  { source, bundle, isCurrent }: ProgramCode,
  warn: (warning: string) => void,
): (path: string) => void {
  const root = isCurrent && bundle.postgres === undefined ? rootOfBundle(source, bundle) : undefined;
  const seen = new Set<string>();
  return (path) => {
    if (root === undefined || seen.has(path) || seen.size >= programLimits.missingPathsMax) return;
    seen.add(path);
    const name = posix.relative(programFolder, path);
    // The program may have removed what it was given.
    const place = posix.join(programFolder, name);
    const isGiven = (): boolean => Object.keys(bundle.files ?? {}).some((one) => `${one}/`.startsWith(`${place}/`));
    const isPackageOfScript = name.startsWith('node_modules/') && !isImage(bundle);
    if (name === '' || name.startsWith('..') || (isModuleName(name) && !isPackageOfScript)) return;
    runOutsideStep(() => {
      if (!existsSync(join(root, name)) || isGiven()) return;
      if (isPackageOfScript) return warn(`looks for ${name}: name the project's folder as \`program\``);
      const other = isFile(join(root, name)) ? 'its folder' : `begin \`start\` with "mkdir -p ${name}"`;
      warn(`looks for ${name}: add it to \`files\` of the role, or ${other}`);
    });
  };
}
