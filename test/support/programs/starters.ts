/** The starter projects of NestJS and Fastify, as their own generators write them. They are cached between runs. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { readHead } from '../../docs/examples.ts';
import { findSection } from '../../docs/sections.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

/** npm takes the versions of this day, so that no later release changes a test. Change it with any line below. */
const versionsDate = '2026-12-31';

/** The section of the manual that tests a starter project. */
export const serviceGuide: string = findSection(
  readFileSync(join(repositoryRoot, 'docs/guides/programs.md'), 'utf8'),
  'A service with its database',
);
const [ofGuide] = readHead(serviceGuide).commands;
const [, guideWords, guidePackages] = /^npx fastify-cli (.+) && cd shop && npm install (.+)$/u.exec(ofGuide!.line)!;

const starters = {
  fastify: { generator: `fastify-cli@8.0.2 ${guideWords}`, added: guidePackages!.split(' ') },
  'fastify-esm': { generator: 'fastify-cli@8.0.2 generate shop --esm', added: [] },
  'fastify-ts': { generator: 'fastify-cli@8.0.2 generate shop --lang=ts', added: [] },
  'nest-11': {
    generator: '@nestjs/cli@11.0.24 new shop --skip-git --skip-install --package-manager npm',
    added: ['class-validator', 'class-transformer', '@swc/core', 'typeorm', 'better-sqlite3'],
  },
  // This one sends telemetry to an outside host, so no test starts it under real Node.
  nest: {
    generator: '@nestjs/cli@12.0.15 new shop --skip-git --skip-install --package-manager npm',
    added: ['pg', '@types/pg', 'class-validator', 'class-transformer'],
  },
};

/** The name of a framework. */
export type Starter = keyof typeof starters;

const cache = join(repositoryRoot, 'node_modules', '.cache', 'starters');
const npmFlags = ['--ignore-scripts', '--no-audit', '--prefer-offline', `--before=${versionsDate}T12:00Z`];

/** Two test files may do this at once, so each works in a draft. */
function generate(starter: Starter, target: string): void {
  const { generator, added } = starters[starter];
  mkdirSync(cache, { recursive: true });
  const draft = mkdtempSync(join(cache, 'draft-'));
  const project = join(draft, 'shop');
  const runNpm = (cwd: string, ...words: string[]): unknown =>
    execFileSync('npm', [...npmFlags, '--prefix', cwd, ...words], { cwd, stdio: 'pipe' });

  try {
    runNpm(draft, 'exec', '--yes', '--', ...generator.split(' '));
    runNpm(project, 'install', '--no-save', ...added);
    renameSync(project, target);
  } catch (error) {
    if (!existsSync(target)) throw error;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

function cachedFolderOf(starter: Starter): string {
  const cached = join(cache, `${starter}-${versionsDate}`);
  if (!existsSync(cached)) generate(starter, cached);
  return cached;
}

/** Copies the untouched project into a folder, with its packages and those that tests add, such as `pg`. */
export function copyStarter(starter: Starter, folder: string): void {
  cpSync(cachedFolderOf(starter), folder, { recursive: true, verbatimSymlinks: true });
}

/** Like `copyStarter`, for a test that installs nothing: node_modules is a link. */
export function linkStarter(starter: Starter, folder: string): void {
  const cached = cachedFolderOf(starter);
  const packages = join(cached, 'node_modules');
  cpSync(cached, folder, { recursive: true, filter: (path) => path !== packages });
  symlinkSync(packages, join(folder, 'node_modules'), 'junction');
}
