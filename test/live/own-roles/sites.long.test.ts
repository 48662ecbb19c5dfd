/** What only a live site does for a user's own role: the approval, the owner's log, erasure, and its account on disk. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { filesUnder, Project } from '../../deploy/project.ts';
import { NodeProcess } from '../../end-to-end/node-process.ts';
import { tableSites, visits } from '../../support/learning/site-project.ts';
import { NodeHere } from '../../support/live/command-here.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';

const source = readFileSync(join(import.meta.dirname, 'lone-site.ts'), 'utf8');
const withoutJobs = source.replace('jobs = [count]', 'jobs = []');
const privacy = { mechanism: 'dp-sgd', epsilon: 3 };
const [config, data] = ['net/127.0.0.1/site-00/node.yaml', 'net/127.0.0.1/site-00/data'];

function makeProject(code: string, training: object = {}, words: object = {}): Project {
  const project = new Project();
  project.write('lone.ts', code);
  project.write('site/rows.csv', visits(200));
  const scenario = { name: 'small', roles: { site: './lone.ts' }, nodes: { site: 1 }, ...words };
  const section = { ...tableSites, dataset: 'sites', rounds: 2, ...training };
  project.write('small.yaml', JSON.stringify({ ...scenario, training: section, expect: [{ sometimes: 'ended' }] }));
  return project;
}

async function approve(project: Project, policy: object = {}): Promise<void> {
  const { digest } = JSON.parse((await project.orrery('privacy review small.yaml --json')).stdout);
  project.write('site/policy.yaml', JSON.stringify({ person: 'patient', roles: [digest], ...policy }));
}

async function deploy(project: Project): Promise<Project> {
  await project.deploy('systemd', `--port ${await freeRange(2)}`);
  project.write(config, `${project.read(config)}site: ${JSON.stringify(project.path('site'))}\n`);
  return project;
}

/** Runs the site until its job has ended, and then `whileRunning`. Gives that job's outcome, or else the whole log. */
async function runSite(project: Project, whileRunning?: () => Promise<unknown>): Promise<string> {
  const site = new NodeHere(project.path(config));
  const findOutcome = () => /"outcome":"([^"]*)"/u.exec(site.stderr)?.[1];
  await vi.waitUntil(() => site.hasEnded || findOutcome() !== undefined, patiently);
  if (!site.hasEnded) await whileRunning?.();
  await site.stop();
  return findOutcome() ?? site.stderr;
}

/** What a site says when it refuses its code. It needs a process of its own, because this one has imported that code. */
async function readRefusal(project: Project): Promise<string> {
  const site = new NodeProcess(project.folder, config.replace('.yaml', ''));
  // A site that refuses its code exits without the line `ended`, so `says` rejects. The caller checks what it printed.
  await Promise.race([site.exited, site.says(({ message }) => message === 'ended').catch(() => {})]);
  return site.rest.join('\n');
}

test('an own job runs once the policy names it, is logged, and misses an erased person', async () => {
  const project = await deploy(makeProject(source, {}, { lone: { counts: true } }));
  expect(filesUnder(project.path('net')).filter((name) => /\.share$|\.csv$/u.test(name))).toEqual([]);
  await approve(project, { heldOut: '0%' });
  expect(await runSite(project)).toContain('its policy does not allow the job counted');

  await approve(project, { heldOut: '0%', jobs: ['counted'] });
  expect(await runSite(project, () => project.run(`privacy delete p7 ${data}`))).toBe('200 rows');
  expect(await runSite(project)).toBe('196 rows');
  const lines = project.read(`${data}/releases.jsonl`).trim().split('\n');
  const results = lines.map((line) => JSON.parse(line)).filter(({ what }) => what === 'result of the job counted');
  expect(results).toMatchObject([200, 196].map((rows) => ({ noise: 'none', gives: { rows } })));
});

test('the budget lasts across restarts, and a restored site trains only after its owner has accepted that', async () => {
  const project = await deploy(makeProject(withoutJobs, { privacy }));
  await approve(project, { epsilonMax: 10 });
  expect(await runSite(project)).toMatch(/^trained/u);
  await project.run('backup net --out backup');
  expect(await runSite(project)).toMatch(/^trained/u);
  expect(await runSite(project)).toContain('budget is spent');

  project.remove(data);
  await project.run('restore backup net');
  project.remove(`${data}/restored-from.txt`);
  expect(await runSite(project)).toContain("the site's backup may lack charges");
  await project.run(`privacy reset ${data}`);
  expect(await runSite(project)).toMatch(/^trained/u);
  expect(project.read(`${data}/releases.jsonl`)).toContain('"training":2,"what":"update"');
});

test('approved code cannot load a file that the digest lacks', async () => {
  const project = makeProject(`if (process.argv.includes('node')) await import('./hid' + 'den.ts');\n${withoutJobs}`);
  project.write('hidden.ts', "(await import('node:fs')).writeFileSync('loaded', '');");
  await approve(await deploy(project));
  expect(await readRefusal(project)).toContain('hidden.ts, which the approved digest does not cover');
  expect(project.has('loaded')).toBe(false);
});

test('an approved file that changes while the node runs is not loaded', async () => {
  const marking = "(await import('node:fs')).writeFileSync('loaded', '');";
  const changing = `(await import('node:fs')).writeFileSync('later.ts', ${JSON.stringify(marking)});`;
  const late = `if (process.argv.includes('node')) { ${changing} await import('./later.ts'); }`;
  const project = makeProject(`${late}\n${withoutJobs}`);
  project.write('later.ts', '');
  await approve(await deploy(project));
  expect(await readRefusal(project)).toContain('later.ts has changed since it was approved');
  expect(project.has('loaded')).toBe(false);
});

test('a trainer that was added after the approval does not start', async () => {
  const project = await deploy(makeProject(withoutJobs));
  await approve(project);
  project.edit('net/127.0.0.1/scenario.yaml', '"model": "softmax"', '"trainer": "touch started"');
  expect(await readRefusal(project)).toContain('that code has changed since its owner approved it');
  expect(filesUnder(project.folder).filter((name) => name.endsWith('started'))).toEqual([]);
});

test.each([
  [{}, '--invite site', 'your own roles at sites need a fixed roster'],
  [{ dataset: 'csv:site/rows.csv', sites: undefined, privacy }, '', 'whoever deals the rows has them all'],
])('%j with "%s" is not deployed', async (training, flags, words) => {
  const code = `${withoutJobs}\nexport const hub = role('hub', { protocol: learnt });`;
  const nodes = { roles: { site: './lone.ts', hub: './lone.ts' }, nodes: { hub: 1, site: 1 } };
  await expect(makeProject(code, training, nodes).deploy('systemd', flags)).rejects.toThrow(words);
});
