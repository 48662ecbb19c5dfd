/** The code of a run is executed only if it is the user's own, or with permission. */
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import type { EventDetail } from '../../src/explorer/api.ts';
import { loadAgain } from '../../src/run/stored-scenario.ts';
import { ExplorerClient } from '../support/explorer/explorer-client.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { trustRuns } from '../support/trust-runs.ts';

const refusal = 'is not executed without permission: ORRERY_TRUST_RUN=1 allows';
const ping = readFileSync(new URL('../../examples/ping/ping.ts', import.meta.url), 'utf8');

/** Code that leaves the file `executed` in a folder. */
const leaveMark = (folder: string): string =>
  `(await import('node:fs')).writeFileSync(${JSON.stringify(join(folder, 'executed'))}, '');\n`;

/** A project with a failed run in its folder `run`. */
async function makeRun(): Promise<string> {
  const folder = temporaryFolder();
  const scenario = {
    name: 'ping',
    roles: { pinger: './ping.ts', ponger: './ping.ts' },
    nodes: { pinger: 1, ponger: 1 },
    expect: [{ eventually: 'answered' }],
    limits: { virtualTime: '50ms' },
  };
  writeFileSync(join(folder, 'ping.ts'), ping);
  writeFileSync(join(folder, 'ping.yaml'), JSON.stringify(scenario));
  const { stdout, stderr } = await orreryHere(['run', 'ping.yaml', '--out', 'run', '--no-report'], { folder });
  expect(stdout, stderr).toMatch(/verdict=(?!pass|invalid)/u);
  return folder;
}

async function expectReplay(folder: string, run: string): Promise<void> {
  expect((await orreryHere(['replay', run], { folder })).stderr).toContain('The replay agreed');
}

test('no command executes the code of a foreign run without permission', async () => {
  const client = new ExplorerClient();
  onTestFinished(() => client.close());
  const run = join(client.root, 'runs/ping/1');
  cpSync(join(await makeRun(), 'run'), run, { recursive: true });
  appendFileSync(join(run, 'roles/ping.ts'), leaveMark(client.root));

  const ofFolder = ['replay', 'why', 'shrink'].map((verb) => `${verb} runs/ping/1`);
  const ofFile = ['run', 'hunt --seeds 1..1'].map((verb) => `${verb} runs/ping/1/scenario.resolved.yaml`);
  for (const command of [...ofFolder, ...ofFile]) {
    const { exitCode, stderr } = await orreryHere(command.split(' '), { folder: client.root });
    expect([exitCode, stderr], command).toEqual([2, expect.stringContaining(refusal)]);
  }
  await client.serve();
  expect(await client.json('runs/ping%2F1')).toMatchObject({ scenario: 'ping' });
  expect(await client.json<EventDetail>('runs/ping%2F1/events/0')).toMatchObject({
    input: { type: 'start' },
    stateRefusal: expect.stringContaining(refusal),
  });
  expect(existsSync(join(client.root, 'executed'))).toBe(false);

  trustRuns();
  await expectReplay(client.root, 'runs/ping/1');
  expect(existsSync(join(client.root, 'executed'))).toBe(true);
});

test('a run needs no permission if its code is that of the project, or if it was made here', async () => {
  const folder = await makeRun();
  cpSync(join(folder, 'run'), join(folder, 'received'), { recursive: true });
  await expectReplay(folder, 'received');

  appendFileSync(join(folder, 'ping.ts'), '// Changed.\n');
  await expectReplay(folder, 'run');
  expect((await orreryHere(['replay', 'received'], { folder })).stderr).toContain(refusal);
});

/** A project whose role and program lie in `code`, and whose role imports a package. */
function makeCheckout(): string {
  const folder = temporaryFolder();
  const scenario = {
    name: 'ping',
    roles: { pinger: './code/ping.ts', ponger: './code/ping.ts', app: { program: './code/app.js' } },
    nodes: { pinger: 1, ponger: 1, app: 1 },
    expect: [{ eventually: 'answered' }],
    limits: { virtualTime: '50ms' },
  };
  mkdirSync(join(folder, 'code'));
  writeFileSync(join(folder, 'code/ping.ts'), `import 'helper/index.mjs';\n${ping}`);
  writeFileSync(join(folder, 'code/app.js'), 'setInterval(() => {}, 1_000);');
  writeFileSync(join(folder, 'ping.yaml'), JSON.stringify(scenario));
  installHelper(folder, '');
  return folder;
}

function installHelper(folder: string, code: string): void {
  mkdirSync(join(folder, 'node_modules/helper'), { recursive: true });
  writeFileSync(join(folder, 'node_modules/helper/index.mjs'), code);
}

test('a run from elsewhere executes the same files of the working folder, and never its own packages', async () => {
  const [remote, local, edited, run] = [makeCheckout(), makeCheckout(), makeCheckout(), join(temporaryFolder(), 'a/b')];
  await orreryHere(['run', 'ping.yaml', '--no-report'], { folder: remote });
  cpSync(join(remote, 'runs/ping/1'), run, { recursive: true });
  installHelper(run, leaveMark(run));
  await expectReplay(local, run);

  appendFileSync(join(local, 'code/app.js'), 'console.log(1);');
  expect((await orreryHere(['replay', run], { folder: local })).stderr).toContain(refusal);

  // Node has cached another version of the original, so only the copy could be imported.
  appendFileSync(join(edited, 'code/ping.ts'), '// Changed.\n');
  await orreryHere(['run', 'ping.yaml', '--no-report'], { folder: edited });
  cpSync(join(remote, 'code'), join(edited, 'code'), { recursive: true });
  expect((await orreryHere(['replay', run], { folder: edited })).stderr).toContain(refusal);
  expect(existsSync(join(run, 'executed'))).toBe(false);
});

const upgrade = { id: 'up', at: '1s', upgrade: { nodes: { worker: 1 }, to: '../code.ts' } };

test.each([
  ['a role', { roles: { own: '../code.ts' } }],
  ['a program', { roles: { own: { program: '../program.js' } } }],
  ['the properties of a program', { roles: { own: { program: '../program.js', properties: '../code.ts' } } }],
  ['properties', { properties: '../code.ts' }],
  ['an upgrade', { faults: [upgrade] }],
  ['a module', { training: { aggregate: '../code.ts' } }],
  ['an adversary', { wrap: { worker: { count: 1, as: '../code.ts' } } }],
])('a foreign run cannot name %s outside of the working folder', async (_, keys) => {
  const folder = temporaryFolder();
  const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
  const scenario = { name: 'named', nodes, expect: [{ sometimes: 'round-opened' }], ...keys };
  mkdirSync(join(folder, 'run'));
  writeFileSync(join(folder, 'run/scenario.resolved.yaml'), JSON.stringify(scenario));
  writeFileSync(join(folder, 'code.ts'), leaveMark(folder));
  writeFileSync(join(folder, 'program.js'), '');

  await expect(loadAgain({ path: join(folder, 'run') }, systems, undefined)).rejects.toThrow(refusal);
  expect(existsSync(join(folder, 'executed'))).toBe(false);
});
