/** The verbs that make simulated runs or explore models, and those that read the results. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { lineOf, pinnedLines } from '../../support/simulations/pinned-traces.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { beginStop } from './stop.ts';

test('run, replay, report, export: a stored run is repeated and shown', async () => {
  const shell = beginStop();
  const file = 'examples/counter/counting.yaml';
  const verdict = await shell.json<VerdictFile>(['run', join(repositoryRoot, file), '--no-report']);
  const { trace, events } = verdict;
  expect(lineOf(file, verdict)).toBe(pinnedLines().get(file)!.line);
  expect(await shell.json('replay runs/counting/1')).toMatchObject({ verdict: 'pass', trace, events });

  await shell.run('report runs/counting/1 --out report.html');
  expect(shell.read('report.html')).toMatch(/<title>counting, seed 1: pass<[^]*<svg/u);
  expect(shell.read('report.html')).toContain('each total is given once');

  await shell.run('export runs/counting/1 --format jsonl --out run.jsonl');
  const lines = shell
    .read('run.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { kind: string });
  expect(lines[0]).toMatchObject({ kind: 'run', scenario: 'counting', trace });
  expect(lines.filter(({ kind }) => kind === 'step')).toHaveLength(events);
});

test('init, list, hunt, shrink, why: the bug of a new project is found, reduced and explained', async () => {
  const shell = beginStop();
  const property = 'no id is granted twice';
  await shell.run('init . --with-bug');
  expect(await shell.json('list ids')).toMatchObject({
    scenarios: expect.arrayContaining([expect.objectContaining({ file: 'scenarios/ids.yaml', problem: null })]),
  });
  expect(await shell.json('hunt --seeds 2..3 --jobs 1 --run-seconds 600', 20)).toMatchObject({
    hunt: 'found',
    scenarios: [{ verdicts: { pass: 1, fail: 1 }, failures: [{ property, firstSeed: 3 }] }],
  });
  expect(await shell.json('shrink --out small.yaml --minutes 10')).toMatchObject({
    shrink: 'minimal',
    before: { faults: 5, nodes: 4 },
    after: { faults: 1, nodes: 3 },
  });
  expect(shell.read('small.yaml')).toContain('kill: { id: server-00 }');
  expect(await shell.json('why small.yaml')).toMatchObject({
    finding: { property, facts: [{ words: 'got id 2' }, { words: 'got id 2 again' }] },
    steps: expect.arrayContaining([expect.objectContaining({ node: 'server-00', event: 'Request', saves: ['last'] })]),
  });
});

test('study: each client of the template adds ten grants', async () => {
  const shell = beginStop();
  await shell.run('init .');
  shell.write(
    'sweep.yaml',
    `
name: sweep
about: Grants by the number of clients.
scenario: scenarios/ids.yaml
set: { chaos.kinds: [pause] }
axes: { clients: { path: nodes.client, values: [2, 3] } }
seeds: 1
measures: [{ measure: count, with: { of: granted }, as: grants }]
`,
  );
  expect(await shell.run('study sweep.yaml --jobs 1 --out sweep')).toContain('cells=2 runs=2 failed=0');
  const means = shell.read('sweep/table.csv').match(/^\d,grants,times,1,\d+/gmu);
  expect(means).toEqual(['2,grants,times,1,20', '3,grants,times,1,30']);
});

test('check: two-phase commit with three managers is safe in all its 288 states', async () => {
  const shell = beginStop();
  const safety = { name: 'no manager commits what another aborts', verdict: 'holds' };
  expect(await shell.json(['check', join(repositoryRoot, 'examples/two-phase-commit.ts')])).toMatchObject({
    check: 'pass',
    unique: 288,
    properties: expect.arrayContaining([expect.objectContaining(safety)]),
  });
});

// In a checkout, the explorer of runs takes seconds to build its page. The pages of a model need no build.
test('ui: a link of the page of a model leads to the next state', async () => {
  const shell = beginStop();
  const ui = shell.start(['ui', join(repositoryRoot, 'examples/two-phase-commit.ts'), '--port', '0']);
  const address = await ui.prints(/^ui=(\S+)/mu);
  const page = async (path: string): Promise<string> => (await fetch(new URL(path, address))).text();
  const reply = 'the coordinator: hear that manager 0 is prepared';
  const first = await page('/');
  expect(first).toContain('<a href="/0/1">manager 0: prepare</a>');
  expect(first).not.toContain(reply);
  expect(await page('/0/1')).toContain(reply);
  expect(await ui.stop()).toMatchObject({ exitCode: 0 });
});
