/** The commands that start other processes, or wait for the user, work on programs. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { ended, orrery, startOrrery, verdictIn } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patiently } from '../../support/patience.ts';
import { freePort } from '../../support/ports.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { Debugger } from '../../support/simulations/debugger.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { counterProject, edit, fixCounter, ledgerFiles } from './project.ts';

test('a hunt on two processes remembers its runs, until a package or the program is edited', async () => {
  const folder = counterProject();
  const words = ['hunt', 'counter.yaml', '--seeds', '1..2', '--jobs'];
  expect((await orreryHere([...words, '2'], { folder })).stdout).toMatch(/^hunt=found .* cached=0 /mu);
  // Another process has nothing but the ledger to remember them by.
  expect((await orrery([...words, '2'], { folder })).stdout).toMatch(/^hunt=found .* cached=2 /mu);
  edit(folder, 'node_modules/stride/index.js', '1', '0');
  const { stdout: text } = await orreryHere([...words, '1'], { folder });
  expect(text).toMatch(/ failed=0 distinct=0 cached=0 /u);
  expect(text).not.toMatch(/running on|\?program=/u);
});

test('a second command does not load the bundler', async () => {
  const folder = counterProject();
  const spy = `import { registerHooks } from 'node:module';
    registerHooks({ resolve: (name, context, next) => (/esbuild(?!.package)/.test(name) && console.error('BUNDLER'), next(name, context)) });`;
  writeFileSync(join(folder, 'spy.mjs'), spy);
  const environment = { NODE_COMPILE_CACHE: temporaryFolder(), NODE_OPTIONS: `--import ${join(folder, 'spy.mjs')}` };
  const run = () => orrery(['run', 'counter.yaml'], { folder, environment });
  expect((await run()).stderr).toContain('BUNDLER');
  expect((await run()).stderr).not.toContain('BUNDLER');
  fixCounter(folder);
  expect((await run()).stdout).toContain('verdict=pass');
});

test('a guided hunt finds a bug that needs two kills in narrow windows, and its file names the source', async () => {
  const folder = folderWith(ledgerFiles);
  const words = ['hunt', 'ledger.yaml', '--search', 'guided', '--first', '--jobs', '1', '--runs', '1000'];
  expect((await orreryHere(words, { folder })).stdout).toContain('uncaught Error: the balance is lost');
  const run = async () =>
    (await orreryHere(['run', 'hunts/ledger/found/crash-1.yaml', '--no-report'], { folder })).stdout;
  expect(await run()).toContain('verdict=crash');
  edit(folder, 'ledger.ts', "  rmSync('rotating');\n", '');
  expect(await run()).not.toContain('verdict=crash');
});

test('--twice, --pure, a warm start, export and a study work', async () => {
  const folder = counterProject();
  fixCounter(folder);
  const run = await orreryHere(['run', 'counter.yaml', '--twice', '--pure', '--out', 'run', '--no-report'], { folder });
  expect(run.stdout, run.stderr).toContain('verdict=pass');
  expect((await orreryHere(['export', 'run', '--format', 'jsonl', '--out', '-'], { folder })).stdout).toContain(
    'read 0 for',
  );
  const warm = ['--seeds', '1..3', '--jobs', '1', '--set', 'warm={ until: 500ms, seed: 1 }'];
  expect((await orreryHere(['hunt', 'counter.yaml', ...warm], { folder })).stdout).toContain(
    'runs=3 known=0 failed=0 distinct=0 cached=0',
  );
  const study =
    'name: pauses\nabout: Pauses.\nmeasures: [passed]\nscenario: ./counter.yaml\naxes:\n  pause: { path: roles.server.env.PAUSE_MS, values: [1, 5000] }\nseeds: 1..2\n';
  writeFileSync(join(folder, 'pauses.yaml'), study);
  const { stdout, stderr } = await orreryHere(['study', 'pauses.yaml', '--jobs', '1'], { folder });
  expect(stdout + stderr).toMatch(/pause=1: passed 1 .*\npause=5000: passed 0 /u);
});

test('--watch runs again after an edit of an imported file, also of one that could not be bundled', async () => {
  const folder = counterProject();
  const child = startOrrery(['run', 'counter.yaml', '--watch'], { folder });
  let text = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (piece) => (text += String(piece)));
  await expect.poll(() => text, patiently).toContain('an update is lost');
  edit(folder, 'pause.ts', 'done, ms', 'done ms');
  await expect.poll(() => text, patiently).toContain('cannot be bundled');
  edit(folder, 'pause.ts', 'setTimeout(done ms)', 'done(ms)');
  await expect.poll(() => text, patiently).toContain('verdict=pass');
});

test.each(['script', 'image'])("a replay of a %s stops in the program's own source file", async (form) => {
  const folder = counterProject();
  if (form === 'image') edit(folder, 'server.ts', /$/u, '\nif (process.env.PLUGIN) import(process.env.PLUGIN);');
  await orreryHere(['run', 'counter.yaml', '--out', 'run', '--no-report'], { folder });
  const [{ event }] = verdictIn(join(folder, 'run'))['findings'] as [{ event: number }];
  const port = await freePort();
  const child = startOrrery(['replay', 'run', '--break-at', String(event), '--inspect-port', String(port)], { folder });
  const result = ended(child);
  while (!String(await once(child.stderr!, 'data')).includes('Debugger listening'));
  const inspector = await Debugger.attach(port);
  await inspector.ask('Debugger.enable');
  await inspector.ask('Runtime.runIfWaitingForDebugger');
  const { location, callFrameId } = (await inspector.wait(({ method }) => method === 'Debugger.paused')).params!
    .callFrames[0]!;
  const script = inspector.heard.find(({ params }) => params?.scriptId === location.scriptId)!.params!;
  const map = JSON.parse(Buffer.from(script.sourceMapURL!.split(',')[1]!, 'base64').toString()) as SourceMapPayload;
  const address = pathToFileURL(join(folder, 'server.ts')).href;
  const entry = new SourceMap(map).findEntry(location.lineNumber, location.columnNumber!);
  expect(entry).toMatchObject({ originalSource: address, originalLine: 10 });
  expect(map.sourcesContent[map.sources.indexOf(address)]).toBe(readFileSync(join(folder, 'server.ts'), 'utf8'));
  const seen = await inspector.ask('Debugger.evaluateOnCallFrame', { callFrameId, expression: 'before < count' });
  expect(seen.result!.result!.value).toBe(true);
  await inspector.ask('Debugger.resume');
  inspector.close();
  expect((await result).stderr).toContain('The replay agreed with the stored run.');
});
