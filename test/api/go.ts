/** Runs Go programs that use the client of sdk/go. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { textIn } from '../../tools/contracts/descriptions.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { outputOf } from './python.ts';

export function needsGo({ skip }: Pick<TestContext, 'skip'>): void {
  const [, minor = 0] = /go1\.(\d+)/u.exec(String(spawnSync('go', ['version']).stdout)) ?? [];
  skip(Number(minor) < 27, 'Go 1.27 or later is not on the path');
}

export const goIn = (folder: string, ...words: string[]): Promise<string> => outputOf('go', '-C', folder, ...words);

/** Runs a program in a new module, which gets the client by the command of the manual. */
export async function runGo(program: string, orrery = repositoryRoot): Promise<string> {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(orrery, join(folder, 'node_modules', 'orrery'));
  writeFileSync(join(folder, 'main.go'), program);
  const [, adding] = /`go (mod edit [^`]+)`/u.exec(textIn('sdk/go/README.md'))!;
  await goIn(folder, 'mod', 'init', 'example');
  await goIn(folder, ...adding!.split(' '));
  return goIn(folder, 'run', '-mod=mod', '-trimpath', '.');
}
