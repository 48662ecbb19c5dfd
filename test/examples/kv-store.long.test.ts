/** The commands of the guide to the key-value store, with the packed package in an empty folder. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readCommands, readHead } from '../docs/examples.ts';
import { blocksOf, readCases } from '../docs/pages.ts';
import { prepareReaders, skipReport } from '../docs/reader.ts';
import { sharedInstallation } from '../end-to-end/deployed/packed-package.ts';
import { ended } from '../end-to-end/orrery-process.ts';
import { freeRange } from '../support/ports.ts';
import { randomBytes } from '../support/random.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const page = readFileSync('docs/guides/kv-store.md', 'utf8');
const blocks = blocksOf(page, 'sh');
const [serve, kill] = blocks.slice(-2);
const createReader = prepareReaders({ isWarm: true });

/** Runs a script until its first error, and ends the nodes that it leaves behind. */
function shell(script: string, cwd: string) {
  const preamble = `trap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT; npx() { node_modules/.bin/"$@"; }`;
  const child = spawn('bash', ['-ec', `${preamble}\n${script}`], { cwd, env: { ...process.env, no_proxy: '*' } });
  onTestFinished(() => void child.kill());
  return ended(child);
}

async function project(): Promise<string> {
  const folder = temporaryFolder();
  const [release, packages] = [join(sharedInstallation(), 'node_modules', 'orrery'), join(folder, 'node_modules')];
  mkdirSync(join(packages, '.bin'), { recursive: true });
  symlinkSync(release, join(packages, 'orrery'));
  symlinkSync(join(release, 'bin', 'orrery.mjs'), join(packages, '.bin', 'orrery'));
  writeFileSync(join(folder, 'package.json'), '{ "dependencies": { "orrery": "*" } }');
  expect(await shell(blocks[0]!, folder)).toMatchObject({ exitCode: 0 });
  return folder;
}

async function runOnReservedPorts(script: string, folder: string): Promise<void> {
  const first = await freeRange(6);
  const moved = script.replaceAll(/\b400(\d)\b/gu, (_, digit) => String(first + Number(digit) - 1));
  const { exitCode, stderr } = await shell(moved, folder);
  expect(exitCode, stderr).toBe(0);
}

const jsonIn = (folder: string, name: string) => JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));
const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');

test('the stale read is found, shrunk and drawn as the three guides say', async () => {
  const reader = createReader();
  const cases = readCases('kv-store');
  const commands = readCommands(page.slice(0, page.indexOf('## Serve it')) + cases);
  expect(commands.length).toBeGreaterThan(8);
  let said = '';
  for (const { line, shown } of commands) said += await reader.follow(skipReport(line), shown);
  expect(said).toContain(cases.match(/^.*[├╞].*\n/gmu)!.join(''));

  // These pages begin with the same hunt and the same shrink.
  for (const path of ['docs/guides/hunting.md', 'docs/guides/failures.md']) {
    const [repeated, ...further] = readHead(readFileSync(path, 'utf8')).commands;
    reader.recall(repeated!.line, repeated!.shown);
    for (const { line, shown } of further) await reader.follow(line, shown);
  }
});

test('three processes serve 1 MiB through a kill, and one catches up from 20 MiB or more and serves alone', async () => {
  const folder = await project();
  // A leader sends a snapshot only after it has made two, which takes forty writes.
  const values = Array.from({ length: 45 }, (_, n) =>
    Buffer.from(randomBytes(n < 20 ? 786_432 : 30)).toString('base64'),
  );
  for (const [n, value] of values.entries()) {
    writeFileSync(join(folder, `put-${n}.json`), JSON.stringify({ key: `ü/${n}`, value }));
  }
  const killLines = kill!.trimEnd().split('\n');
  const script = String.raw`${serve}
    ${killLines.slice(0, -1).join('\n')}
    kill -9 $!
    for n in {0..44}; do call 4004 put @put-$n.json; done
    start store-00
    call 4002 remove '{"member": "store-01"}'
    call 4002 remove '{"member": "store-02"}'
    kill -9 $(jobs -p); wait
    start store-00
    for n in {0..44}; do call 4002 get "{\"key\": \"ü/$n\"}" > got-$n.json; done
    ${killLines.at(-1)}`;
  await runOnReservedPorts(script, folder);

  const { value } = jsonIn(folder, 'put');
  expect(value).toHaveLength(1024 * 1024);
  for (const name of ['survivor', 'restarted']) expect(digestOf(jsonIn(folder, name).result)).toBe(digestOf(value));
  expect(readFileSync(join(folder, 'store-00.log'), 'utf8')).toContain('snapshot-installed');
  expect(values.map((_, n) => digestOf(jsonIn(folder, `got-${n}`).result))).toEqual(values.map(digestOf));
});
