/**
 * With the packed package in an empty folder: every example and template runs and deploys, and drawn trainings agree.
 */
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseNodeId } from '../../../src/kernel/ids.ts';
import { needs, python } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { warmUpPackage } from '../journeys/user.ts';
import { shareProcessForNodes, shareProcessInFile } from '../warm-command-line.ts';
import { command, deployApart, startNode, trainBothWays, type Project } from './compare.ts';
import { drawTrainings } from './drawn-trainings.ts';
import { linkPackage } from './packed-package.ts';

const runInSharedProcess = shareProcessInFile();
const startInSharedProcess = shareProcessForNodes(warmUpPackage());

/** Each command is a process, as it is for a user. */
function projectWithLauncher(): Project {
  const folder = temporaryFolder();
  return { folder, release: linkPackage(folder) };
}

/** Only each node is a process. */
const projectWithNodeProcesses = (): Project => ({ ...projectWithLauncher(), run: runInSharedProcess });

/** The nodes share a process in which no other command has loaded anything. */
const emptyProject = (): Project => ({ ...projectWithNodeProcesses(), start: startInSharedProcess });

function projectWithExamples(project = emptyProject()): Project {
  writeFileSync(join(project.folder, 'package.json'), '{ "type": "module" }');
  cpSync(join(project.release!, 'dist', 'examples'), join(project.folder, 'examples'), { recursive: true });
  return project;
}

/**
 * Flags that shorten an example's training. test/scenarios.test.ts and test/examples/learning run those of
 * examples/learning in full, with the bounds on their models.
 */
function shortening({ folder }: Project, scenario: string): string[] {
  if (!scenario.includes('examples/learning/')) return [];
  const expectations: object[] = parse(readFileSync(join(folder, scenario), 'utf8')).expect;
  const withoutBounds = expectations.filter((expectation) => !('atEnd' in expectation));
  return ['--set', 'training.rounds=2', '--set', `expect=${JSON.stringify(withoutBounds)}`];
}

const simulate = (project: Project, scenario: string): Promise<void> =>
  command(project, 'run', scenario, '--quiet', '--no-report', ...shortening(project, scenario));

/** Beside an aggregator, these run none of an example's code. The drawn trainings start them. */
const bystanders = ['bootstrap-00', 'client-00'];

/** The examples with attackers, which `deploy` refuses without further flags. */
const flagsForAttackers: Readonly<Record<string, readonly string[]>> = {
  'hierarchical.yaml': ['--with-attackers'],
  'zeno.yaml': ['--with-attackers'],
  // These attackers overhear the honest workers, which only the simulator allows.
  'foolsgold.yaml': ['--set', 'wrap={}'],
};

/** Simulates a scenario, deploys it, and starts one node of each role. */
async function expectToRunAndDeploy(project: Project, scenario: string): Promise<void> {
  await simulate(project, scenario);
  const machines = await deployApart(project, scenario, ...(flagsForAttackers[basename(scenario)] ?? []));
  const aggregator = machines.get('aggregator-00');
  if (aggregator !== undefined) {
    for (const id of bystanders) machines.delete(id);
    // A deployment has no tables, so the user brings them to the node that deals the rows.
    const cwd = join(project.folder, dirname(scenario));
    for (const table of globSync('*.csv', { cwd })) cpSync(join(cwd, table), join(aggregator, table));
  }
  const firsts = [...machines].filter(([id]) => parseNodeId(id)?.index === 0);
  expect(firsts).not.toEqual([]);
  for (const [id, machine] of firsts) {
    const node = startNode(project, id, machine);
    await node.says(({ message }) => message.includes('life 0 begins'));
    expect(await node.signal('SIGTERM'), JSON.stringify(node.lines)).toBe(0);
  }
}

const shipped = (pattern: string): string[] => globSync(pattern, { cwd: repositoryRoot }).sort();
const isModel = (file: string): boolean => readFileSync(join(repositoryRoot, file), 'utf8').includes('export default ');

const examplesInPython = ['examples/learning/fedproto.yaml', 'examples/learning/newton.yaml'];

/** test/examples/settings.test.ts runs these. They include a study and the configurations of nodes. */
const isOfSettings = (file: string): boolean => file.startsWith(join('examples', 'settings'));

test.for(shipped('examples/**/*.yaml').filter((file) => !examplesInPython.includes(file) && !isOfSettings(file)))(
  '%s runs and deploys',
  (file) => expectToRunAndDeploy(projectWithExamples(), file),
);

test.for(examplesInPython)('%s runs and deploys (needs PyTorch and ORRERY_DATA)', async (example, context) => {
  needs(context, 'torch');
  const { ORRERY_DATA } = process.env;
  if (ORRERY_DATA === undefined) return context.skip();
  // A shared process would keep this variable for the later tests.
  const project = projectWithExamples({ ...projectWithLauncher(), environment: { ORRERY_DATA } });
  const file = join(project.folder, example);
  writeFileSync(file, readFileSync(file, 'utf8').replace('python3', python));
  await expectToRunAndDeploy(project, example);
});

test('an example that trains finds its table where it is installed', async () => {
  const scenario = 'node_modules/orrery/dist/examples/learning/ifca.yaml';
  await expect(simulate(projectWithLauncher(), scenario)).resolves.toBeUndefined();
});

test('an example runs and deploys where it is installed', () =>
  expectToRunAndDeploy(projectWithExamples(projectWithLauncher()), 'node_modules/orrery/dist/examples/ping/ping.yaml'));

const templatesOfRoles = shipped('assets/templates/*/scenarios/*.yaml').filter((file) => !file.includes('/program/'));

test.for(templatesOfRoles)('%s runs and deploys', async (file) => {
  const project = emptyProject();
  await command(project, 'init', '--template', basename(dirname(dirname(file))));
  await expectToRunAndDeploy(project, `scenarios/${basename(file)}`);
});

test('the template of a program runs, and a deployment of it points to plain Node', async () => {
  const project = emptyProject();
  await command(project, 'init', '--template', 'program');
  await command(project, 'run', 'scenarios/store.yaml', '--set', 'workload.clients=1', '--quiet', '--no-report');
  await expect(deployApart(project, 'scenarios/store.yaml')).rejects.toThrow('start it with plain Node');
});

test.for(shipped('examples/*.ts').filter(isModel))('the checker explores %s', async (file) => {
  const { stdout, stderr } = await runInSharedProcess(
    ['check', file, '--states', '20', '--quiet'],
    projectWithExamples(),
  );
  expect(Number(/\bstates=(\d+)/u.exec(stdout)?.[1]), stdout + stderr).toBeGreaterThan(1);
});

// The two have every feature between them.
const trainings = drawTrainings(2, 'from the package');

test.for(trainings)("a deployment gives the simulator's model: %j", async (training) => {
  const { simulated, deployed } = await trainBothWays(training, projectWithNodeProcesses());
  expect(deployed).toEqual(simulated);
});
