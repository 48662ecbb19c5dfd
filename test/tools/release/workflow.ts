/** The jobs that release a tag, and a runner of their shell steps on this machine. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { skipWithout } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

export type Step = { name?: string; run?: string; uses?: string; with?: Record<string, unknown>; env?: object };

export const workflowText = (name: string): string =>
  readFileSync(join(repositoryRoot, '.github', 'workflows', `${name}.yml`), 'utf8');

export const steps: Step[] = parse(workflowText('release')).jobs.release.steps;

/** The step that needs buildah. image.long.test.ts runs it. */
export const imageStep: Step = steps.find(({ run }) => run?.includes('build-image.ts'))!;

export const signingSteps: Step[] = parse(workflowText('release')).jobs['sign-image'].steps;

/** Copies the signer of images into a folder. It must run there without any other file. */
export function copySigner(folder: string): void {
  for (const path of ['tools/release/sign-image.ts', 'tools/release/image-folder.ts']) {
    cpSync(join(repositoryRoot, path), join(folder, path));
  }
}

/** Gives steps the variables of GitHub's runner, and those that earlier steps have written to `GITHUB_ENV`. */
export class Runner {
  readonly temporary: string;
  readonly #exported: string;
  readonly #workspace: string;
  readonly #tag: string;

  constructor(workspace: string, tag: string, temporary: string = temporaryFolder()) {
    this.temporary = temporary;
    this.#exported = join(temporary, 'exported');
    this.#workspace = workspace;
    this.#tag = tag;
    writeFileSync(this.#exported, '');
  }

  get variables(): Record<string, string> {
    const lines = readFileSync(this.#exported, 'utf8').split('\n').filter(Boolean);
    return Object.fromEntries(lines.map((line) => line.split('=')));
  }

  run(script: string, more: Readonly<Record<string, string>> = {}): SpawnSyncReturns<string> {
    skipWithout('shell');
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(?:npm_|GIT_|VITEST|NODE_(?!EXTRA))/u.test(name),
    );
    const env = {
      ...Object.fromEntries(inherited),
      npm_config_prefer_offline: 'true',
      npm_config_audit: 'false',
      GITHUB_ENV: this.#exported,
      GITHUB_REF_NAME: this.#tag,
      GITHUB_WORKSPACE: this.#workspace,
      RUNNER_TEMP: this.temporary,
      ...this.variables,
      ...more,
    };
    const flags = ['--noprofile', '--norc', '-eo', 'pipefail', '-c'];
    return spawnSync('bash', [...flags, script], { cwd: this.#workspace, env, encoding: 'utf8', maxBuffer: 2 ** 26 });
  }
}
