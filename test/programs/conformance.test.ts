/** Each program in conformance/ prints the same under real Node and simulated. */
import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, describe, expect, test } from 'vitest';
import { skipWithout } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const folder = join(import.meta.dirname, 'conformance');
const names = readdirSync(folder).filter((name) => /\.[cm]?[jt]s$/u.test(name));
/** The simulated machine is a Linux. These programs print what differs on other systems. */
const linuxOnly = /^(?:dgram|fetch|file-watching|files|http-connections|loading|net|net-addresses|process|sqlite)\./u;
const versions = [
  { version: 24, node: process.execPath },
  { version: 26, node: join(import.meta.dirname, '../../node_modules/node26/bin/node') },
];

async function outputOf(node: string, given: string[], cwd: string): Promise<string> {
  const env = { TZ: 'UTC', LC_ALL: 'en_US.UTF-8' };
  return (await promisify(execFile)(node, given, { cwd, env, maxBuffer: 2 ** 26 })).stdout;
}

describe.each(versions)('on Node $version', ({ node, version }) => {
  beforeEach(({ skip }) => skip(!existsSync(node), `needs Node ${version}`));

  let simulated: Promise<string> | undefined;

  test.each(names)('%s prints the same', async (name) => {
    if (linuxOnly.test(name)) skipWithout('linux');
    simulated ??= outputOf(node, [join(import.meta.dirname, 'alone.ts'), ...names], folder);
    const real = (await outputOf(node, [join(folder, name)], temporaryFolder())).trimEnd().split('\n');
    expect(real.length).toBeGreaterThan(1);
    expect(JSON.parse(await simulated)[name]).toEqual(real);
  });
});
